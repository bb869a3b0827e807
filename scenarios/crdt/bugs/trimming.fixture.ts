/** Witnesses of the bugs in which a restart makes replicas trim too much or too little. */
import type { MoveOp, MoveTree, Replica } from "../../../systems/crdt/index.ts";
import { expectStep, load, type Verdict } from "../../witness.fixture.ts";

const MOVES = 5;

/** a makes moves, everybody trims them; a loses its disk, and moves again before it hears of b and c. */
export async function witnessTrim1(root: string): Promise<Verdict> {
  const { Control } = await load<typeof import("../../../sim/control.ts")>(root, "sim/control.ts");
  const { withNodeEngine } = await load<typeof import("../../../runtime/engine/engine.ts")>(
    root,
    "runtime/engine/engine.ts",
  );
  const library = await load<typeof import("../../../systems/crdt/index.ts")>(root, "systems/crdt/index.ts");
  const tree = library.moveTree(library.textCodec);
  const limits = { roundUs: 20_000, roundBytesMax: 1_000, deltaCountMax: 50, journalBytesMax: 10_000 };
  const trimming = { everyRounds: 1, catchUpPeers: 2 };
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "trimming", engine });
    const trees = new Map<string, Replica<MoveTree<string>, MoveOp<string>>>();
    const times: number[] = [];
    for (const name of ["a", "b", "c"]) {
      const peers = ["a", "b", "c"].filter((peer) => peer !== name);
      control.addHost({
        name,
        program: async (host) => {
          const replica = await library.Replica.start(host, { type: tree, peers, port: 7, trimming, ...limits });
          trees.set(name, replica);
          for (let i = 0; name === "a" && i < MOVES; i++) {
            await replica.update((state, actor) => {
              const move = tree.move(state, actor, { child: `t${i}`, parent: library.TREE_ROOT, meta: "" });
              times.push(move.time);
              return move;
            }, 0);
          }
        },
      });
      control.boot(name, true);
    }
    await control.run(1_000_000);
    const trimmedAt = tree.trimming!.trimmedAt(trees.get("b")!.state);
    expectStep(trimmedAt === MOVES, "the trimming of every move");
    control.powerLoss("a");
    control.wipe("a");
    control.boot("a");
    await control.run(2_000_000);
    expectStep(times.length === 2 * MOVES, "the moves of a after its disk was lost");
    const isLate = times[MOVES]! <= trimmedAt;
    return {
      violated: isLate ? ["trimmed-is-final"] : [],
      told: `a moves at time ${times[MOVES]} after its disk was lost; b had trimmed up to ${trimmedAt}`,
    };
  });
}

/** The peer b reports, restarts, and reports a later time. */
export async function witnessTrim3(root: string): Promise<Verdict> {
  const { Clock } = await load<typeof import("../../../systems/crdt/index.ts")>(root, "systems/crdt/index.ts");
  const { Stability } = await load<typeof import("../../../systems/crdt/replication/stability.ts")>(
    root,
    "systems/crdt/replication/stability.ts",
  );
  const reportOf = (boot: number) => ({
    seen: new Clock(),
    boots: Clock.of([{ actor: "b", counter: boot }]),
    time: boot,
  });
  const stability = new Stability(["b"]);
  for (const boot of [1, 2]) stability.accept("b", reportOf(boot));
  const time = stability.stableTime(reportOf(2));
  return { violated: time === 2 ? [] : ["trims"], told: `after the restart of b, the stable time is ${time}` };
}
