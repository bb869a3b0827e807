/**
 * Detects that a command threw on one member and not on another, by exchanging the digests of throws.ts.
 *
 * Two hashes are compared only for the same number of commands, so lag, restarts and snapshots cause no false alarm. A
 * member sends its digest only if a command has thrown in its state's history, or if it knows of a difference. A group
 * in which nothing throws therefore sends nothing.
 */
import type { Host } from "../../../sim/host.ts";
import type { LimitedLog } from "../../kit/limited-log.ts";
import type { NodeId } from "../message.ts";
import type { Machine } from "./machine.ts";
import type { Settings } from "./options.ts";
import type { Port, ThrowsNote } from "./port.ts";
import type { ThrowDigest } from "./throws.ts";
import { textOf } from "./versions.ts";

type Owner = {
  readonly machine: Pick<Machine<unknown, unknown>, "id" | "roster" | "throws">;
  readonly group: { readonly port: Pick<Port, "sendNote"> };
  readonly log: LimitedLog;
};

/**
 * Number of election timeouts after which a member resends its unchanged digest of the commands that threw, for peers
 * that have missed it.
 */
const REPEAT_TIMEOUTS = 2;
const REMEDY = "Run the same apply on all members, and replace each member whose state is wrong.";

export class Divergence {
  /** The text of `status().divergence`, or null while no difference is known. */
  message: string | null = null;
  readonly #host: Host;
  readonly #settings: Settings;
  readonly #owner: Owner;
  /**
   * For each peer, a received digest of the commands that threw. It cannot be compared until this member has applied as
   * many commands as the digest covers.
   */
  readonly #pending: Map<NodeId, ThrowDigest> = new Map();
  /**
   * For each peer that disagrees about which commands threw, the lowest command count at which its hash differed from
   * this member's.
   */
  readonly #differences: Map<NodeId, number> = new Map();
  /** The hash that was last sent to all members, or null if the digest should be sent again soon. */
  #sentHash: number | null = 0;
  #sentUs = -Infinity;

  constructor(host: Host, settings: Settings, owner: Owner) {
    this.#host = host;
    this.#settings = settings;
    this.#owner = owner;
  }

  onNote(note: ThrowsNote): void {
    const { roster, throws } = this.#owner.machine;
    if (!roster.seats.some(({ id, name }) => id === note.id && name === note.name)) return;
    if (note.wantsReply) this.#send(note.name, false);
    // A digest that is ahead of this member waits in `#pending`. Keep the older of two such digests, because a member
    // that always lags would never reach the newest.
    if (note.count <= throws.count) this.#compare(note.id, note);
    else if (!this.#pending.has(note.id)) this.#pending.set(note.id, note);
  }

  /**
   * Compares the peers' digests of the commands that threw, once this member has applied the commands that they cover.
   * Also sends this member's own digest if it is due. Call it after each input of the Raft node.
   */
  follow(): void {
    const { throws, roster } = this.#owner.machine;
    if (throws.hash === 0 && this.#pending.size === 0 && this.message === null) return;
    for (const [id, digest] of this.#pending) {
      if (digest.count > throws.count) continue;
      this.#pending.delete(id);
      this.#compare(id, digest);
    }
    const { heartbeatUs, electionTimeoutUsMax } = this.#settings.raft;
    const nowUs = this.#host.clock.monotonicUs();
    const pauseUs = throws.hash === this.#sentHash ? REPEAT_TIMEOUTS * electionTimeoutUsMax : heartbeatUs;
    if (nowUs < this.#sentUs + pauseUs) return;
    this.#sentHash = throws.hash;
    this.#sentUs = nowUs;
    for (const { id, name, isLeaving } of roster.seats) if (!isLeaving) this.#send(name, this.#differences.has(id));
    this.#report();
  }

  #send(to: string, wantsReply: boolean): void {
    const { id, throws } = this.#owner.machine;
    const { count, hash } = throws;
    this.#owner.group.port.sendNote(to, { kind: "throws", name: this.#host.name, id, count, hash, wantsReply });
  }

  #compare(id: NodeId, { count, hash }: ThrowDigest): void {
    const own = this.#owner.machine.throws.hashAt(count);
    const knownAt = this.#differences.get(id) ?? Infinity;
    if (own === undefined) return;
    // Send this member's digest soon after a new mismatch. The peer may not know of the mismatch, because a member on
    // which nothing threw has sent no digest.
    if (own !== hash && knownAt === Infinity) this.#sentHash = null;
    if (own !== hash) this.#differences.set(id, Math.min(knownAt, count));
    // Clear a mismatch only if the hashes are equal at or after its position. A peer that replays its log also sends
    // hashes from before that position, and those prove nothing.
    else if (count >= knownAt) this.#differences.delete(id);
    this.#report();
  }

  #report(): void {
    const { log, machine } = this.#owner;
    const seats = machine.roster.seats.filter(({ id, isLeaving }) => !isLeaving && this.#differences.has(id));
    const names = seats.map(({ name }) => name).join(", ");
    const finding = `This member's state may differ from that of ${names}: a command threw on one side only.`;
    const message = seats.length === 0 ? null : `${finding} ${REMEDY}`;
    if (message === this.message) return;
    this.message = message;
    const { last } = machine.throws;
    const hint = last === null ? "" : ` Here, apply last threw at index ${last.index}: ${textOf(last.error)}`;
    if (message === null) log.write("divergence", "info", "This member no longer differs from any other member.");
    else log.write("divergence", "error", `${message}${hint}`);
  }
}
