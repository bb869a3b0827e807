/**
 * Partial-order reduction: recognizes races that are equivalent to one that was already checked. It relies only on the
 * messages that the requests sent from the race's own starting state, never on what they did elsewhere in the flow.
 */
import { unmatched } from "../../checkers/states/change.ts";
import { endsTransaction } from "../../servers/kit/statement.ts";
import { type Execution, messagesOf } from "./execution.ts";
import { conflicts, footprintOf, isAmong, isFiles } from "./footprints.ts";
import type { EpisodeValue } from "./plan.ts";
import type { Profile } from "./profile.ts";
import type { Message } from "./tap.ts";

/**
 * True if the messages of two requests, each run alone, show all the data that they may share. If not, no race is
 * skipped.
 */
export function areTransparent(a: Execution, b: Execution): boolean {
  const isExplained = (execution: Execution): boolean =>
    execution.change.changed.every(
      ({ collection }) =>
        !isFiles(collection) &&
        (collection.isExpiring === true ||
          messagesOf(execution).some(({ statement }) => statement.isUnknown || isAmong(statement.writes, collection))),
    );
  const isDecoded = (one: Execution, other: Execution): boolean =>
    [...one.undecoded].every(([host, why]) => why === "unknown" && !other.undecoded.has(host));
  return isExplained(a) && isExplained(b) && isDecoded(a, b) && isDecoded(b, a);
}

/**
 * True if neither request changes data that the other uses, so that each sends the same messages in every interleaving.
 */
export function areIndependent(a: Execution, b: Execution): boolean {
  const others = messagesOf(b);
  return !messagesOf(a).some((one) => others.some((other) => conflicts(one, other)));
}

/**
 * Returns the messages that request B may have sent in a race. That includes unexpected messages of A, because the tap
 * attributes B's work after its response to A.
 */
export function rivalsIn(race: Execution, solo: Execution): Message[] {
  const of = (wanted: string): Message[] => messagesOf(race).filter(({ who }) => who === wanted);
  return [...of("B"), ...unmatched(of("A"), messagesOf(solo), footprintOf)[0]];
}

/**
 * True if suspending request A at message `holdAt` is equivalent to suspending it at the previous message. `rivals` are
 * the messages that request B sent during that previous suspension.
 */
export function equalsPreviousHold(messages: readonly Message[], holdAt: number, rivals: readonly Message[]): boolean {
  const before = messages[holdAt - 1]!;
  if (!isAwaited(messages, holdAt - 1) || !isAwaited(messages, holdAt) || before.embedded?.isSynchronous) return false;
  if (endsTransaction(before.statement) || before.error !== undefined) return false;
  // The first query of a transaction may take a snapshot of all tables, so it can conflict with any write.
  const earlier = messages.slice(0, holdAt - 1).filter(({ connection }) => connection === before.connection);
  const start = earlier.findLastIndex(
    ({ isInTransaction, statement }) => !isInTransaction || endsTransaction(statement),
  );
  const hasSnapshot = earlier
    .slice(start + 1)
    .some(({ statement: { reads, writes, locks } }) => reads.length > 0 && writes.length === 0 && !locks);
  const mayTakeSnapshot = before.isInTransaction === true && before.statement.names !== undefined && !hasSnapshot;
  return !mayTakeSnapshot && !rivals.some((each) => conflicts(before, each));
}

/**
 * True if the request sends nothing more until message `at` has its reply. Otherwise later messages would overtake it
 * while it is suspended.
 */
export function isAwaited(messages: readonly Message[], at: number): boolean {
  const { repliedAt } = messages[at]!;
  const next = messages[at + 1];
  return next === undefined || (repliedAt !== undefined && repliedAt < next.sentAt);
}

/**
 * True if an episode can be skipped, because its step sends the same statements as one that was already tested. Such a
 * step is only raced with itself, from its own state.
 */
export function repeatsTestedStep({ step, like, with: other }: EpisodeValue, profiles: readonly Profile[]): boolean {
  const shapeOf = (i: number): string | undefined => profiles[i]?.messages.map(footprintOf).join();
  return like !== undefined && other !== step && shapeOf(step) === shapeOf(like);
}
