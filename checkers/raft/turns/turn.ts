/**
 * Defines the turn, which is one input of a Raft node with its effects, and the time limit that all checks of turns
 * share.
 */
import type { RaftMessageRecord, RaftOptionsRecord, RaftStepRecord, RaftTurnRecord, RaftView } from "../record.ts";

export type TurnProperty =
  | "raft.elections"
  | "raft.responses"
  | "raft.replication"
  | "raft.leadership"
  | "raft.requests"
  | "raft.reads"
  | "raft.reports";

export type Turn = RaftTurnRecord & {
  readonly before: RaftView;
  readonly options: RaftOptionsRecord;
  /**
   * The input if it is a Raft message addressed to this node, and otherwise null. A repair request does not count as
   * such a message.
   */
  readonly message: RaftMessageRecord | null;
  /** The protocol steps that the input caused. */
  readonly steps: readonly RaftStepRecord[];
  /** True if the process has just resumed from a pause or a blocking call, so that its timers may be overdue. */
  readonly isResuming: boolean;
  /** The time at which the process last resumed from a pause, or booted. */
  readonly resumedUs: number;
  /**
   * The last time at which the node resumed or was waiting for its disk. Time limits restart then, because a disk may
   * be arbitrarily slow.
   */
  readonly waitedForDiskUs: number;
  /** Reports a broken obligation. `what` continues a sentence that begins with the host's name. */
  readonly violate: (property: TurnProperty, what: string) => void;
};

/** Maximum number of election timeouts that a correct implementation may wait before it retries or gives up. */
export const ELECTION_TIMEOUTS_MAX: number = 5;

/** Minimum number of consecutive ignored requests that can be a violation. A node may ignore single requests. */
export const STREAK_MIN: number = 3;

export function timeLimitUs({ options }: Turn): number {
  return ELECTION_TIMEOUTS_MAX * options.electionTimeoutUsMax;
}

/** Counts the consecutive occasions on which a node has failed to meet an obligation, and records when they began. */
export class Streak {
  #count = 0;
  #sinceUs = 0;

  end(): void {
    this.#count = 0;
  }

  /**
   * Counts one more failure. Returns true if the streak now has at least `STREAK_MIN` failures and has lasted longer
   * than the time limit. A streak that began before `excusedUs` starts again.
   */
  extend(turn: Turn, excusedUs: number): boolean {
    if (this.#sinceUs < excusedUs) this.end();
    if (this.#count === 0) this.#sinceUs = turn.nowUs;
    this.#count += 1;
    return this.#count >= STREAK_MIN && turn.nowUs - this.#sinceUs > timeLimitUs(turn);
  }
}

export function isFromLeader({ kind }: RaftMessageRecord): boolean {
  return kind === "append" || kind === "heartbeat" || kind === "snapshot-chunk";
}

/** Formats a message or other input for an error message, without its payload. */
export function describe(input: { readonly kind: string }): string {
  const fields = Object.entries(input).filter(([name, value]) => name !== "kind" && typeof value !== "object");
  const text = fields.map(([name, value]) => `${name}=${value}`).join(" ");
  return text === "" ? input.kind : `${input.kind} (${text})`;
}
