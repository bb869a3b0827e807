/**
 * Partial-order reduction: the races that equal one which has been checked. It goes by what the requests have sent from
 * the very state of the race, and never by what they did elsewhere in the flow.
 */
import { unmatched } from "../../checkers/states/change.ts";
import { endsTransaction } from "../../servers/kit/statement.ts";
import { type Execution, messagesOf } from "./execution.ts";
import { conflicts, footprintOf, isAmong, isFiles } from "./footprints.ts";
import type { EpisodeValue } from "./plan.ts";
import type { Profile } from "./profile.ts";
import type { Message } from "./tap.ts";

/** Whether the messages of A alone and B alone show all that they may share. If not, nothing is skipped. */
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

/** Neither changes what the other uses, so each sends the same messages in every interleaving. */
export function areIndependent(a: Execution, b: Execution): boolean {
  const others = messagesOf(b);
  return !messagesOf(a).some((one) => others.some((other) => conflicts(one, other)));
}

/** What B may have sent in a race. The tap attributes its work after the response to A. */
export function rivalsIn(race: Execution, solo: Execution): Message[] {
  const of = (wanted: string): Message[] => messagesOf(race).filter(({ who }) => who === wanted);
  return [...of("B"), ...unmatched(of("A"), messagesOf(solo), footprintOf)[0]];
}

/** Whether holding A at this message equals holding it at the one before, where B has sent `rivals` without waiting. */
export function equalsPreviousHold(messages: readonly Message[], holdAt: number, rivals: readonly Message[]): boolean {
  const before = messages[holdAt - 1]!;
  if (!isAwaited(messages, holdAt - 1) || !isAwaited(messages, holdAt) || before.embedded?.isSynchronous) return false;
  if (endsTransaction(before.statement) || before.error !== undefined) return false;
  // The first query of a transaction may take a snapshot of all tables.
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

/** Whether A sends nothing more until this message has its reply. Concurrent messages overtake one that is held. */
export function isAwaited(messages: readonly Message[], at: number): boolean {
  const { answeredAt } = messages[at]!;
  const next = messages[at + 1];
  return next === undefined || (answeredAt !== undefined && answeredAt < next.sentAt);
}

/** A step that sends the same statements as one which has been tested is only raced with itself, in its own state. */
export function repeatsTestedStep({ step, like, with: other }: EpisodeValue, profiles: readonly Profile[]): boolean {
  const shapeOf = (i: number): string | undefined => profiles[i]?.messages.map(footprintOf).join();
  return like !== undefined && other !== step && shapeOf(step) === shapeOf(like);
}
