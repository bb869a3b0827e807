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
const SENDING_STEPS: readonly string[] = ["send-vote", "send-ack", "answer-round"];
const COUNTING_STEPS: readonly string[] = ["count-vote", "receive-ack", "count-round"];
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
  readonly #sent: Map<number, Map<number, number>> = new Map();

  /** Records a reply that a node sends, or checks one that it counts. Steps must be passed in execution order. */
  observe({ host, node, name, args, term }: RaftStepRecord): void {
    const other = args[0] ?? 0;
    const upTo = args[1] ?? 0;
    if (SENDING_STEPS.includes(name)) {
      const sent = this.#sentIn(term, SENDING_STEPS.indexOf(name));
      sent.set(node * IDS + other, Math.max(upTo, sent.get(node * IDS + other) ?? 0));
      return;
    }
    if (!COUNTING_STEPS.includes(name) || this.violations.length >= VIOLATIONS_MAX) return;
    const most = this.#sentIn(term, COUNTING_STEPS.indexOf(name)).get(other * IDS + node);
    if (most !== undefined && upTo <= most) return;
    const what = ["a vote", `an acknowledgement of entry ${upTo}`, `a reply to round ${upTo}`][
      COUNTING_STEPS.indexOf(name)
    ];
    const found = most === undefined ? "no such message" : `at most ${most}`;
    const message = `${host} counted ${what} from node ${other} in term ${term}, but that node had sent it ${found} in that term.`;
    this.violations.push({ message, about: ["role"] });
  }

  #sentIn(term: number, what: number): Map<number, number> {
    const key = term * SENDING_STEPS.length + what;
    if (!this.#sent.has(key)) this.#sent.set(key, new Map());
    return this.#sent.get(key)!;
  }
}
