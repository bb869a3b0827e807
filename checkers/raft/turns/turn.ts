/** What the obligations of a node are given, and the bound that they share. */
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
  /** The input, if it is a message for this node's protocol. */
  readonly message: RaftMessageRecord | null;
  /** The steps that the input caused. */
  readonly steps: readonly RaftStepRecord[];
  /** The process has just resumed from a pause or a blocking call, so its timers may be overdue. */
  readonly isResuming: boolean;
  /** When the process last resumed, or booted. */
  readonly resumedUs: number;
  /** When the node last resumed or waited for its disk. No bound applies to the speed of a disk. */
  readonly waitedForDiskUs: number;
  /** Reports a broken obligation. `what` continues a sentence that begins with the host's name. */
  readonly breach: (property: TurnProperty, what: string) => void;
};

/** The most election timeouts that any design may wait before it retries or gives up. */
export const PATIENCE_TIMEOUTS: number = 5;

/** A node may ignore single requests, so a streak counts only from this length on. */
export const STREAK_MIN: number = 3;

export function patienceUsMax({ options }: Turn): number {
  return PATIENCE_TIMEOUTS * options.electionTimeoutUsMax;
}

/** The occasions in a row on which a node has not done what it should. */
export class Streak {
  #count = 0;
  #sinceUs = 0;

  end(): void {
    this.#count = 0;
  }

  /** Adds this turn, and returns true if the streak has outlasted the bound. Turns before `excusedUs` do not count. */
  extend(turn: Turn, excusedUs: number): boolean {
    if (this.#sinceUs < excusedUs) this.end();
    if (this.#count === 0) this.#sinceUs = turn.nowUs;
    this.#count += 1;
    return this.#count >= STREAK_MIN && turn.nowUs - this.#sinceUs > patienceUsMax(turn);
  }
}

export function isFromLeader({ kind }: RaftMessageRecord): boolean {
  return kind === "append" || kind === "heartbeat" || kind === "snapshot-chunk";
}

/** A message or other input, without its payload. */
export function describe(input: { readonly kind: string }): string {
  const fields = Object.entries(input).filter(([name, value]) => name !== "kind" && typeof value !== "object");
  const text = fields.map(([name, value]) => `${name}=${value}`).join(" ");
  return text === "" ? input.kind : `${input.kind} (${text})`;
}
