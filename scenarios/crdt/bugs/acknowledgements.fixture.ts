/** The witness of the bug in which an update waits forever for copies that are there. */
import { UPDATE_KIND } from "../../../systems/crdt/replication/observation.ts";
import { expectStep, load, type Verdict } from "../../witness.fixture.ts";

const HOSTS = ["a", "b", "c"];
const LIMITS = { roundUs: 10_000, roundBytesMax: 1_000, journalBytesMax: 10_000 };

/** a waits for two copies while c is cut off; b has acknowledged, and boots again; then c is back. */
export async function witnessAck1(root: string): Promise<Verdict> {
  const { Control } = await load<typeof import("../../../sim/control.ts")>(root, "sim/control.ts");
  const { withNodeEngine } = await load<typeof import("../../../runtime/engine/engine.ts")>(
    root,
    "runtime/engine/engine.ts",
  );
  const library = await load<typeof import("../../../systems/crdt/index.ts")>(root, "systems/crdt/index.ts");
  const set = library.orSet(library.textCodec);
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "copies", engine });
    let [copies, isAcknowledged] = [0, false];
    for (const name of HOSTS) {
      const peers = HOSTS.filter((peer) => peer !== name);
      control.addHost({
        name,
        program: async (host) => {
          const replica = await library.KeyedReplica.start(host, { type: set, peers, port: 7, ...LIMITS });
          if (name !== "a") return;
          await replica.update("k", (state, actor) => set.add(state.seen, actor, "x"), 2);
          isAcknowledged = true;
        },
      });
    }
    control.world.onObservation(UPDATE_KIND, (_host, _incarnation, data) => {
      copies = (data as { readonly copies: number }).copies;
    });
    const setCut = (isCut: boolean): void => {
      for (const [from, to] of [
        ["a", "c"],
        ["c", "a"],
      ] as const)
        control.network.setLink(from, to, { lossPerMillion: isCut ? 1_000_000 : 0 });
    };
    setCut(true);
    for (const name of HOSTS) control.boot(name, true);
    await control.run(300_000);
    expectStep(copies === 1 && !isAcknowledged, "the acknowledgement of b alone");
    control.kill("b");
    control.boot("b");
    await control.run(600_000);
    setCut(false);
    await control.run(3_000_000);
    return {
      violated: isAcknowledged ? [] : ["acknowledged"],
      told: `the update ${isAcknowledged ? "was" : "was never"} acknowledged, with all replicas up and equal`,
    };
  });
}
