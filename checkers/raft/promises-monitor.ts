/**
 * Checks the promise that lease reads depend on (Raft thesis, section 6.4.1). After replying to a heartbeat, a member
 * neither votes nor campaigns in a later term for a fixed time, even if it restarts. A leadership transfer is the only
 * exception.
 *
 * A broken promise causes a stale read only if an election, a write and the read all happen within the lease. This
 * monitor detects the early vote directly.
 */
import type { Listeners, Monitor, Violation } from "../monitor.ts";
import type { RaftRecords, RaftStepRecord } from "./record.ts";

/** The protocol steps in which a member grants a vote or starts an election. */
const VOTING_STEPS: readonly string[] = ["grant-vote", "timeout", "polled-timeout"];

export class RaftPromisesMonitor implements Monitor<RaftRecords> {
  readonly name = "raft.keeps-promises";
  readonly listens: Listeners<RaftRecords> = {
    "raft.step": (record, { timeUs, isQuarantined }) => {
      // Skip a quarantined node. Its messages are dropped, and its damaged disk may have lost the stored term that
      // reminds it of its promise.
      if (!isQuarantined) this.observe(record, timeUs);
    },
    "raft.handed-over": ({ term }) => this.handedOver(term),
  };
  readonly violations: Violation[] = [];
  readonly #promiseUs: number;
  /** The time at which each member last received a heartbeat. */
  readonly #heardUs: Map<number, number> = new Map();
  /**
   * Each member's latest promise not to vote: the term and the arrival time of the last heartbeat that it replied to.
   */
  readonly #promises: Map<number, { readonly term: number; readonly fromUs: number }> = new Map();
  readonly #handedOver: Set<number> = new Set();
  #judged = 0;

  /**
   * `promiseUs` is how long a member must not vote after a heartbeat. It is in true time, for the member with the
   * fastest clock.
   */
  constructor(promiseUs: number) {
    this.#promiseUs = promiseUs;
  }

  judged(): number {
    return this.#judged;
  }

  idle(): string | null {
    return this.#promises.size === 0 ? "no node answered a heartbeat, so none made a promise" : null;
  }

  /**
   * Called when the leader of `term` asks another member to take over. Members may then vote in the next term at once.
   */
  handedOver(term: number): void {
    this.#handedOver.add(term);
  }

  /**
   * Checks one protocol step. Steps must be passed in execution order. `timeUs` is the simulator's true time, not the
   * node's clock.
   */
  observe({ host, node, name, term }: RaftStepRecord, timeUs: number): void {
    if (name === "receive-heartbeat") this.#heardUs.set(node, timeUs);
    const heardUs = this.#heardUs.get(node);
    if (name === "answer-round" && heardUs !== undefined) this.#promises.set(node, { term, fromUs: heardUs });
    const promise = VOTING_STEPS.includes(name) ? this.#promises.get(node) : undefined;
    if (promise === undefined || term <= promise.term || this.#handedOver.has(term - 1)) return;
    this.#judged += 1;
    const keptUs = timeUs - promise.fromUs;
    if (keptUs >= this.#promiseUs) return;
    const what = name === "grant-vote" ? "voted" : "campaigned";
    const heartbeat = `acknowledging a heartbeat of term ${promise.term}`;
    const message = `${host} ${what} in term ${term}, ${keptUs} us after ${heartbeat}; it had promised to wait ${this.#promiseUs} us.`;
    this.violations.push({ message, host, timeUs, about: ["role", `term ${promise.term}`] });
  }
}
