/** The witness of the bug between a store and its client: the client boots again. */
import type { StoreAnswer } from "../../../systems/crdt-store/client.ts";
import { expectStep, load, type Verdict } from "../../witness.fixture.ts";

const PORTS = { replicaPort: 7, storePort: 8, clientPort: 9 };
const LIMITS = {
  roundUs: 20_000,
  roundBytesMax: 1_000,
  journalBytesMax: 10_000,
  logCountMax: 50,
  holdBackCountMax: 10,
};

/** Each boot of c adds its number to the set at s. */
export async function witnessReq1(root: string): Promise<Verdict> {
  const { Control } = await load<typeof import("../../../sim/control.ts")>(root, "sim/control.ts");
  const { withNodeEngine } = await load<typeof import("../../../runtime/engine/engine.ts")>(
    root,
    "runtime/engine/engine.ts",
  );
  const { SET_KINDS } = await load<typeof import("../../../systems/crdt-store/sets.ts")>(
    root,
    "systems/crdt-store/sets.ts",
  );
  const { StoreClient } = await load<typeof import("../../../systems/crdt-store/client.ts")>(
    root,
    "systems/crdt-store/client.ts",
  );
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "requests", engine });
    const answers: StoreAnswer["kind"][] = [];
    const options = {
      ...LIMITS,
      ...PORTS,
      clientPort: PORTS.storePort,
      peers: [],
      mode: "deltas",
      trimming: null,
    } as const;
    control.addHost({ name: "s", program: (host) => SET_KINDS["g-set"]!.start(host, options) });
    control.addHost({
      name: "c",
      program: async (host) => {
        const client = new StoreClient(host, { ...PORTS, stores: ["s"], timeoutUs: 100_000 });
        const call = { f: "add", key: String(host.boot.incarnation), value: null };
        answers.push((await client.update("s", call, 0)).kind);
      },
    });
    control.boot("s", true);
    await control.run(50_000);
    control.boot("c", true);
    await control.run(250_000);
    control.kill("c");
    control.boot("c");
    await control.run(500_000);
    expectStep(answers.length === 2 && answers[0] === "answer", "an answer to the first boot of the client");
    const isAnswered = answers[1] === "answer";
    return {
      violated: isAnswered ? [] : ["request-answered"],
      told: `the second boot of the client got ${isAnswered ? "an answer" : "none"}`,
    };
  });
}
