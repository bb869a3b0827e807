/** A lesson: a lock whose leases expire by the wall clock has two holders at once under clock faults. */
import type { HistoryEvent } from "../../checkers/history.ts";
import { type Verdict, withDefaults } from "../../checkers/verdict.ts";
import { WALL_CLOCK_KINDS } from "../../nemesis/kinds/registry.ts";
import { wallClockLockClient, wallClockLockServer } from "../../systems/lessons/wall-clock-lock.ts";
import { invalidVerdict, validVerdict } from "../../run/checks.ts";
import { type Outcome, type PlannedOperation, type Scenario, scenario } from "../../run/scenario.ts";
import { listed } from "./index.ts";
import { floorsOf } from "../floors.ts";

export const lessonWallClockLock: Scenario = scenario({
  ...listed("lesson-wall-clock-lock"),
  settings: {
    nodes: { kind: "choice", of: [1], about: "lock servers" },
    clients: { kind: "integer", min: 2, max: 4, about: "client processes" },
    chaosUs: { kind: "integer", min: 2_000_000, max: 4_000_000, about: "length of the chaos phase" },
  },
  faults: { kinds: [...WALL_CLOCK_KINDS, "delay"], intensityPerMille: 6000 },
  node: () => wallClockLockServer(),
  client: (host, { nodes }) => {
    const lock = wallClockLockClient(host, nodes[0]!);
    return {
      invoke: async (operation): Promise<Outcome> => {
        const answer = operation.f === "acquire" ? await lock.acquire() : await lock.release();
        if (answer === null) return { type: "info", error: "no answer" };
        return answer === "granted" || answer === "released" ? { type: "ok" } : { type: "fail", error: answer };
      },
    };
  },
  operations: (random, { clients }) => {
    const operations: PlannedOperation[] = [];
    for (let i = 0; i < 150; i++) {
      const process = random.below(clients.length);
      operations.push({ process, afterUs: random.between(1_000, 60_000), f: "acquire", value: null });
      operations.push({ process, afterUs: random.between(20_000, 500_000), f: "release", value: null });
    }
    return operations;
  },
  checks: [{ name: "mutual-exclusion", check: ({ history }) => mutualExclusion(history) }],
  floors: floorsOf(4),
});

type Hold = { readonly process: number; readonly from: HistoryEvent; readonly to: HistoryEvent };

/**
 * Checks that no two processes hold the lock at once. A hold lasts from the "granted" response to the invocation of the
 * release, and counts only if that release did not fail.
 */
function mutualExclusion(history: readonly HistoryEvent[]): Verdict {
  const holds = certainHolds(history);
  holds.sort((x, y) => x.from.index - y.from.index);
  let latest: Hold | null = null;
  for (const hold of holds) {
    if (latest !== null && hold.from.index < latest.to.index) {
      const told = ({ process, from, to }: Hold): string =>
        `process ${process} held the lock from ${(from.timeUs / 1000).toFixed(3)} to ${(to.timeUs / 1000).toFixed(3)} ms`;
      const verdict = invalidVerdict("mutual-exclusion", history.length, [`${told(latest)},`, `and ${told(hold)}.`]);
      return withDefaults(verdict, { entry: hold.from.index });
    }
    if (latest === null || hold.to.index > latest.to.index) latest = hold;
  }
  return validVerdict("mutual-exclusion", history.length);
}

function certainHolds(history: readonly HistoryEvent[]): Hold[] {
  const granted = new Map<number, HistoryEvent>();
  const releasing = new Map<number, HistoryEvent>();
  const holds: Hold[] = [];
  for (const event of history) {
    const { process, f, type } = event;
    if (f === "acquire" && type === "ok") granted.set(process, event);
    if (f !== "release") continue;
    if (type === "invoke") releasing.set(process, event);
    else {
      const from = granted.get(process);
      // A release with an unknown outcome counts too, because its caller believed that it held the lock.
      if (from !== undefined && type !== "fail") holds.push({ process, from, to: releasing.get(process)! });
      granted.delete(process);
    }
  }
  return holds;
}
