/** Lists the Jepsen-style checkers, under the names that `--model` accepts. */
import type { NamedChecker } from "../named-checker.ts";
import { adyaG2 } from "./adya.ts";
import { availability } from "./availability.ts";
import { bank } from "./bank.ts";
import { causal, comments, sequential } from "./causal.ts";
import { convergence } from "./convergence.ts";
import { counterBounds } from "./counter-bounds.ts";
import { lossyLock } from "./lossy-lock.ts";
import { perKey } from "./independent.ts";
import { kafka } from "./kafka.ts";
import { longFork } from "./long-fork.ts";
import { DEQUEUES, ENQUEUES, totalQueue, unorderedQueue } from "./queues.ts";
import { monotonic, sessionCheckers } from "./sessions.ts";
import { finalSet, setFull } from "./sets.ts";
import { stats } from "./stats.ts";
import { needingReads } from "./support.ts";
import { uniqueIds } from "./unique-ids.ts";

const ALL: readonly NamedChecker[] = [
  perKey(finalSet),
  perKey(setFull),
  needingReads(perKey(unorderedQueue), [...DEQUEUES, "drain"], ENQUEUES),
  perKey(totalQueue),
  needingReads(perKey(counterBounds), ["read"], ["add", "inc"]),
  bank,
  longFork,
  perKey(causal),
  perKey(comments),
  sequential,
  monotonic,
  ...sessionCheckers,
  uniqueIds,
  kafka,
  adyaG2,
  stats,
  availability,
  convergence,
  perKey(lossyLock),
];

export const jepsenCheckers: ReadonlyMap<string, NamedChecker> = new Map(ALL.map((checker) => [checker.name, checker]));
