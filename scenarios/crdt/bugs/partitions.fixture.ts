/** Witnesses of the bugs that need one replica to be cut off from another, while a third hears both. */
import type { Control } from "../../../sim/control.ts";
import type { MoveOp, MoveTree, Replica } from "../../../systems/crdt/index.ts";
import { expectStep, load, type Verdict } from "../../witness.fixture.ts";

const HOSTS = ["a", "b", "c"];
const LIMITS = { port: 7, roundUs: 20_000, roundBytesMax: 1_000, journalBytesMax: 10_000 };

type Stage = {
  readonly control: Control;
  replica(host: string): Replica<MoveTree<string>, MoveOp<string>>;
  move(host: string): void;
  /** Blocks or holds one direction of a link. Returns the function that heals it. */
  cut(from: string, to: string, how: "block" | "hold"): () => void;
  runFor(us: number): Promise<unknown>;
};

/** Three replicas of a tree that know each other. */
async function onTrees(root: string, mode: string, script: (stage: Stage) => Promise<Verdict>): Promise<Verdict> {
  const sim = await load<typeof import("../../../sim/control.ts")>(root, "sim/control.ts");
  const { withNodeEngine } = await load<typeof import("../../../runtime/engine/engine.ts")>(
    root,
    "runtime/engine/engine.ts",
  );
  const library = await load<typeof import("../../../systems/crdt/index.ts")>(root, "systems/crdt/index.ts");
  const type = library.moveTree(library.textCodec);
  return withNodeEngine({}, async (engine) => {
    const control = new sim.Control({ seed: "partitions", engine });
    const replicas = new Map<string, ReturnType<Stage["replica"]>>();
    const moves = new Map(HOSTS.map((name) => [name, 0]));
    for (const name of HOSTS) {
      const common = { type, peers: HOSTS.filter((peer) => peer !== name), ...LIMITS };
      const trimming = { everyRounds: 1, catchUpPeers: 1 };
      control.addHost({
        name,
        program: async (host) => {
          const replica = await (mode === "deltas"
            ? library.Replica.start(host, { ...common, trimming, deltaCountMax: 50 })
            : library.OpReplica.start(host, { ...common, operationCountMax: 50, holdBackCountMax: 50 }));
          replicas.set(name, replica);
          const move = { child: name, parent: library.TREE_ROOT, meta: "" };
          for (;;) {
            await host.timers.sleep(5_000);
            if (moves.get(name) === 0) continue;
            moves.set(name, moves.get(name)! - 1);
            await replica.update((state, actor) => type.move(state, actor, move));
          }
        },
      });
    }
    for (const name of HOSTS) control.boot(name, true);
    await control.run(300_000);
    return script({
      control,
      replica: (host) => replicas.get(host)!,
      move: (host) => void moves.set(host, moves.get(host)! + 1),
      cut: (from, to, how) => control.network.addRule({ from: [from], to: [to], props: { [how]: true }, fault: null }),
      runFor: (us) => control.run(control.nowUs + us),
    });
  });
}

/** a makes a move that it cannot send to c. */
export function witnessRelay1(root: string): Promise<Verdict> {
  return onTrees(root, "operations", async ({ replica, move, cut, runFor }) => {
    cut("a", "c", "block");
    move("a");
    await runFor(2_000_000);
    expectStep(replica("b").seen.has("a#1", 1), "the delivery at b");
    const isRelayed = replica("c").seen.has("a#1", 1);
    return {
      violated: isRelayed ? [] : ["relayed"],
      told: `c ${isRelayed ? "has" : "lacks"} the move of a, which b has held for 100 rounds`,
    };
  });
}

/** The only copy of a's move is on its way to b when a loses its disk. Only c hears of a's next boot. */
export function witnessTrim2(root: string): Promise<Verdict> {
  return onTrees(root, "deltas", async ({ control, replica, move, cut, runFor }) => {
    const [release, unblock] = [cut("a", "b", "hold"), cut("a", "c", "block")];
    move("a");
    await runFor(100_000);
    control.wipe("a");
    control.boot("a");
    unblock();
    move("c");
    move("c");
    await runFor(1_000_000);
    const { trimmedAt } = replica("c").state;
    expectStep(!replica("c").seen.has("a#1", 1), "the loss of the move at all replicas");
    release();
    await runFor(100_000);
    expectStep(replica("b").seen.has("a#1", 1), "the late arrival of the move at b");
    return {
      violated: trimmedAt > 0 ? ["trimmed-is-final"] : [],
      told: `a move of time 1 first appears at b when c has trimmed up to ${trimmedAt}`,
    };
  });
}
