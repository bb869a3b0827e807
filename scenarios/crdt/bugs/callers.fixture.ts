/** The witness of the bugs that only a careless caller meets. */
import type { Host } from "../../../sim/host.ts";
import { load, type Verdict } from "../../witness.fixture.ts";

/** Two replicas on a host that is among their peers. The other peer never runs. */
export async function witnessCaller(root: string): Promise<Verdict> {
  const { Control } = await load<typeof import("../../../sim/control.ts")>(root, "sim/control.ts");
  const { withNodeEngine } = await load<typeof import("../../../runtime/engine/engine.ts")>(
    root,
    "runtime/engine/engine.ts",
  );
  const crdt = await load<typeof import("../../../systems/crdt/index.ts")>(root, "systems/crdt/index.ts");
  const type = crdt.gSet(crdt.textCodec);
  const [violated, reads] = [new Set<string>(), [] as string[]];
  if (type.validateOp(type.create(), { add: 80 as never }) === null) violated.add("refused");
  const program = async (host: Host): Promise<void> => {
    for (const port of [1, 2]) {
      const replica = await crdt.Replica.start(host, { type, peers: ["a", "b"], port, folder: `/${port}` });
      if (host.boot.incarnation > 1) reads.push(type.values(replica.state).join());
      else void replica.update(() => ({ add: `v${port}` }), 1).then(() => violated.add("acknowledged-durable"));
    }
  };
  await withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "callers", engine });
    for (const name of ["a", "b"]) control.addHost({ name, program });
    for (const untilUs of [1_000_000, 2_000_000]) {
      control.boot("a");
      await control.run(untilUs);
      control.kill("a");
    }
  });
  if (reads.join(" and ") !== "v1 and v2") violated.add("lost-update");
  return { violated: [...violated], told: `after a restart the replicas hold ${reads.join(" and ")}` };
}
