/** What the rules about a node's inputs are given, and the lookups that they share. */
import type { Difference } from "../../differences.ts";
import type { RaftMessageRecord, RaftOptionsRecord, RaftStepRecord, RaftTurnRecord, RaftView } from "../record.ts";

export type TurnProperty =
  | "raft.elections"
  | "raft.responses"
  | "raft.replication"
  | "raft.leadership"
  | "raft.requests"
  | "raft.reads"
  | "raft.compaction"
  | "raft.reports";

export type MessageOf<Kind extends RaftMessageRecord["kind"]> = RaftMessageRecord & { readonly kind: Kind };

export type Turn = RaftTurnRecord & {
  readonly before: RaftView;
  readonly options: RaftOptionsRecord;
  /** The input, if it is a message for this node's protocol. */
  readonly message: RaftMessageRecord | null;
  /** The steps that the input caused. */
  readonly steps: readonly RaftStepRecord[];
  /** The terms of the log before the input, by index. Use termAt. */
  readonly terms: readonly number[];
  /** The process has just resumed from a pause or a blocking call, so its timers may be overdue. */
  readonly isResuming: boolean;
  readonly hasSlack: boolean;
  readonly hasAddedObligations: boolean;
  /** Reports a departure from the design. `what` continues a sentence that begins with the host's name. */
  readonly report: (property: TurnProperty, what: string, differences?: readonly Difference[]) => void;
  /** Reports a broken obligation. Its rule may rely only on inputs and outputs, as it goes on after a departure. */
  readonly breach: (property: TurnProperty, what: string) => void;
};

/** How late a timer of a running process may be. It covers rounding and the order of simultaneous events. */
export const TIMER_SLACK_US: number = 1_000;

/** The most election timeouts that any design may wait before it retries or gives up. */
export const PATIENCE_TIMEOUTS: number = 5;

export function patienceUsMax({ options }: Turn): number {
  return PATIENCE_TIMEOUTS * options.electionTimeoutUsMax;
}

export function isOverdue({ nowUs, isResuming }: Turn, dueUs: number): boolean {
  return !isResuming && nowUs > dueUs + TIMER_SLACK_US;
}

/** In the log before the input; -1 outside of it. */
export function termAt({ before, terms }: Turn, index: number): number {
  if (index === before.baseIndex) return before.baseTerm;
  return index < before.baseIndex || index > before.lastIndex ? -1 : terms[index]!;
}

/** The last index up to `index` at which the log could agree with one that has `term` there (paper, section 5.3). */
export function lastAgreement(turn: Turn, index: number, term: number): number {
  let at = Math.min(index, turn.before.lastIndex);
  while (termAt(turn, at) > term) at -= 1;
  return at;
}

/** A message or other input, without its payload. */
export function describe(input: { readonly kind: string }): string {
  const fields = Object.entries(input).filter(([name, value]) => name !== "kind" && typeof value !== "object");
  const text = fields.map(([name, value]) => `${name}=${value}`).join(" ");
  return text === "" ? input.kind : `${input.kind} (${text})`;
}
