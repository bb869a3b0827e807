/**
 * Detects that a command threw on one member and not on another. Members exchange a digest (throws.ts): the number of
 * commands that they have applied, and a hash of which of those threw.
 *
 * Two hashes are compared only for the same number of commands, so lag, restarts and snapshots cause no false alarm. A
 * member sends its digest only if a command has thrown in its state's history, or if it knows of a difference. A group
 * in which nothing throws therefore sends nothing.
 *
 * A member that knows of a difference serves only once a quorum is known to agree with it. It halts if a quorum
 * differs.
 */
import type { Host } from "../../../sim/host.ts";
import type { LimitedLog } from "../../kit/limited-log.ts";
import { isQuorum } from "../configuration.ts";
import type { NodeId } from "../message.ts";
import type { RaftNode } from "../node.ts";
import type { Machine } from "./machine.ts";
import type { Settings } from "./options.ts";
import type { Port, ThrowsNote } from "./port.ts";
import type { Seat } from "./roster.ts";
import type { ThrowDigest } from "./throws.ts";
import { textOf } from "./versions.ts";

type Owner = {
  readonly node: RaftNode | null;
  readonly machine: Pick<Machine<unknown, unknown>, "id" | "roster" | "throws" | "halt" | "isHalted">;
  readonly group: { readonly port: Pick<Port, "sendNote"> };
  readonly log: LimitedLog;
};

/**
 * Number of election timeouts after which a member resends its unchanged digest of the commands that threw, for peers
 * that have missed it.
 */
const REPEAT_TIMEOUTS = 2;
const REMEDY = "Run the same apply on all members, and replace each member whose state is wrong.";
const NO_AGREEMENT = `This member serves no calls, because no quorum is known to share its state. ${REMEDY}`;
const OUTVOTED =
  "Its state differs from that of a quorum, because a command threw on one side only. Restart it with their apply. " +
  "If it still differs, move its folder away, and call replaceMember.";

export class Divergence {
  /** The text of `status().divergence`, or null while no difference is known. */
  message: string | null = null;
  /**
   * The number of applied commands at which a peer's hash differed from this member's. It is 0 if there was no
   * difference, or once a quorum agrees with this member.
   */
  doubtedAt = 0;
  /** The time at which `doubtedAt` was set. */
  #doubtedUs = 0;
  /**
   * The `doubtedAt` that this member found on its disk when it started, or 0 once a quorum agrees with it. A restart
   * forgets which peer differed, and that peer may be down now. Without this number, the member would see no difference,
   * and serve a state that may be wrong.
   */
  #earlierDoubtAt = 0;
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
  /** For each peer, the highest command count at which its hash was equal to this member's. */
  readonly #agreements: Map<NodeId, number> = new Map();
  /** The hash that was last sent to all members, or null if the digest should be sent again soon. */
  #sentHash: number | null = 0;
  #sentUs = -Infinity;

  constructor(host: Host, settings: Settings, owner: Owner) {
    this.#host = host;
    this.#settings = settings;
    this.#owner = owner;
  }

  /** The reason to refuse calls, once a mismatch with a peer has lasted an election timeout. Otherwise null. */
  get objection(): string | null {
    if (this.doubtedAt === 0) return null;
    const isLasting = this.#host.clock.monotonicUs() - this.#doubtedUs >= this.#settings.raft.electionTimeoutUsMax;
    return isLasting ? NO_AGREEMENT : null;
  }

  /** Forgets all comparisons with peers, and restores `doubtedAt` to the value that was stored on disk. */
  reset(doubtedAt: number): void {
    for (const map of [this.#pending, this.#differences, this.#agreements]) map.clear();
    this.message = null;
    this.doubtedAt = doubtedAt;
    this.#earlierDoubtAt = doubtedAt;
    this.#doubtedUs = this.#host.clock.monotonicUs();
  }

  onNote(note: ThrowsNote): void {
    const { roster, throws, isHalted } = this.#owner.machine;
    if (isHalted || !roster.seats.some(({ id, name }) => id === note.id && name === note.name)) return;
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
    const { throws } = this.#owner.machine;
    if (throws.hash === 0 && this.#pending.size === 0 && this.message === null && this.doubtedAt === 0) return;
    for (const [id, digest] of this.#pending) {
      if (digest.count > throws.count) continue;
      this.#pending.delete(id);
      this.#compare(id, digest);
    }
    const { heartbeatUs, electionTimeoutUsMax } = this.#settings.raft;
    const nowUs = this.#host.clock.monotonicUs();
    const isUrgent = throws.hash !== this.#sentHash || this.doubtedAt > 0;
    const pauseUs = isUrgent ? heartbeatUs : REPEAT_TIMEOUTS * electionTimeoutUsMax;
    if (nowUs < this.#sentUs + pauseUs) return;
    this.#sentHash = throws.hash;
    this.#sentUs = nowUs;
    this.#broadcast();
    this.#review();
  }

  #broadcast(): void {
    for (const { id, name, isLeaving } of this.#owner.machine.roster.seats)
      if (!isLeaving) this.#send(name, this.doubtedAt > 0 || this.#differences.has(id));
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
    if (own === hash) this.#agreements.set(id, Math.max(count, this.#agreements.get(id) ?? 0));
    this.#review();
  }

  #review(): void {
    const { node, machine } = this.#owner;
    if (node === null || machine.isHalted) return;
    const seats = machine.roster.seats.filter(({ id, isLeaving }) => !isLeaving && this.#differences.has(id));
    this.#report(seats);
    const count = Math.max(this.#earlierDoubtAt, ...seats.map(({ id }) => this.#differences.get(id)!));
    const differs = (id: NodeId): boolean => seats.some((seat) => seat.id === id);
    const agrees = (id: NodeId): boolean =>
      id === node.id || (!differs(id) && (this.#agreements.get(id) ?? 0) >= count);
    const { appliedConfiguration } = node;
    const wasInDoubt = this.doubtedAt > 0;
    this.doubtedAt = isQuorum(appliedConfiguration, agrees) ? 0 : count;
    if (this.doubtedAt === 0) this.#earlierDoubtAt = 0;
    else if (!wasInDoubt) {
      this.#doubtedUs = this.#host.clock.monotonicUs();
      this.#broadcast();
    }
    if (this.doubtedAt > 0 && isQuorum(appliedConfiguration, differs)) machine.halt(OUTVOTED);
  }

  #report(seats: readonly Seat[]): void {
    const { log, machine } = this.#owner;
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
