/**
 * Checks the replies that Raft nodes count towards a quorum: votes, acknowledgements of entries, and replies to the
 * heartbeat rounds that confirm reads.
 *
 * A node may count only replies that were sent to it in the current term. A miscounted reply has no visible effect
 * until several coincide, but this monitor detects the first.
 */

import type { Listeners, Monitor, Violation } from "../monitor.ts";
import type { RaftRecords, RaftStepRecord } from "./record.ts";

/** The protocol steps that send a reply. The step that counts each reply has the same position in the next array. */
const SAID: readonly string[] = ["send-vote", "send-ack", "answer-round"];
const COUNTED: readonly string[] = ["count-vote", "receive-ack", "count-round"];
/** Number of possible member ids. Messages store an id in two bytes. */
const IDS = 65_536;
const VIOLATIONS_MAX = 50;

export class RaftCountsMonitor implements Monitor<RaftRecords> {
  readonly name = "raft.counts-what-was-said";
  readonly listens: Listeners<RaftRecords> = { "raft.step": (record) => this.observe(record) };
  readonly violations: Violation[] = [];
  /**
   * The highest log index or heartbeat round that was sent in a reply. The outer key combines the term and the kind of
   * reply, and the inner key the sender and the receiver.
   */
  readonly #said: Map<number, Map<number, number>> = new Map();

  /** Records a reply that a node sends, or checks one that it counts. Steps must be passed in execution order. */
  observe({ host, node, name, args, term }: RaftStepRecord): void {
    const other = args[0] ?? 0;
    const upTo = args[1] ?? 0;
    if (SAID.includes(name)) {
      const said = this.#saidIn(term, SAID.indexOf(name));
      said.set(node * IDS + other, Math.max(upTo, said.get(node * IDS + other) ?? 0));
      return;
    }
    if (!COUNTED.includes(name) || this.violations.length >= VIOLATIONS_MAX) return;
    const most = this.#saidIn(term, COUNTED.indexOf(name)).get(other * IDS + node);
    if (most !== undefined && upTo <= most) return;
    const what = ["a vote", `an acknowledgement of entry ${upTo}`, `a reply to round ${upTo}`][COUNTED.indexOf(name)];
    const found = most === undefined ? "no such message" : `at most ${most}`;
    const message = `${host} counted ${what} from node ${other} in term ${term}, but that node had sent it ${found} in that term.`;
    this.violations.push({ message, about: ["role"] });
  }

  #saidIn(term: number, what: number): Map<number, number> {
    const key = term * SAID.length + what;
    if (!this.#said.has(key)) this.#said.set(key, new Map());
    return this.#said.get(key)!;
  }
}
