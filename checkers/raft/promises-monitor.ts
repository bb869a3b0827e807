/**
 * Watches the promises on which reads by a lease rest (thesis, section 6.4.1): a member that has answered a heartbeat
 * neither votes nor stands in a later term for a while, through boots too, unless a leader hands over.
 *
 * A broken promise makes a read stale only if an election, a write and that read all fit into the lease; the vote
 * itself can be seen at once.
 */
import type { Listeners, Monitor, Violation } from "../monitor.ts";
import type { RaftRecords, RaftStepRecord } from "./record.ts";

/** Steps by which a member helps somebody into office, itself included. */
const HELPING: readonly string[] = ["grant-vote", "timeout", "polled-timeout"];

export class RaftPromisesMonitor implements Monitor<RaftRecords> {
  readonly name = "raft.keeps-promises";
  readonly listens: Listeners<RaftRecords> = {
    "raft.step": (record, { timeUs, isQuarantined }) => {
      // Nobody hears it, and its disk may have lost the term by which it knows of its promise.
      if (!isQuarantined) this.observe(record, timeUs);
    },
    "raft.handed-over": ({ term }) => this.handedOver(term),
  };
  readonly violations: Violation[] = [];
  readonly #promiseUs: number;
  /** When each member has last heard a heartbeat. */
  readonly #heardUs: Map<number, number> = new Map();
  /** The same as of its last answer, and the term of that. */
  readonly #promises: Map<number, { readonly term: number; readonly fromUs: number }> = new Map();
  readonly #handedOver: Set<number> = new Set();
  #judged = 0;

  /** `promiseUs`: how long a promise lasts in true time, on the fastest clock. */
  constructor(promiseUs: number) {
    this.#promiseUs = promiseUs;
  }

  judged(): number {
    return this.#judged;
  }

  idle(): string | null {
    return this.#promises.size === 0 ? "no node answered a heartbeat, so none made a promise" : null;
  }

  /** The leader of this term has asked another member to take over. */
  handedOver(term: number): void {
    this.#handedOver.add(term);
  }

  /** In the order of the steps; `timeUs` is true time. */
  observe({ host, node, name, term }: RaftStepRecord, timeUs: number): void {
    if (name === "receive-heartbeat") this.#heardUs.set(node, timeUs);
    const heardUs = this.#heardUs.get(node);
    if (name === "answer-round" && heardUs !== undefined) this.#promises.set(node, { term, fromUs: heardUs });
    const promise = HELPING.includes(name) ? this.#promises.get(node) : undefined;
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
