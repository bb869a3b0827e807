/**
 * The congestion control of one member's commands. It decides when a command may be proposed or forwarded, and when a
 * forwarded command counts as lost.
 *
 * The window limits the bytes that the member has sent and not yet applied. It is the member's share of what the group
 * commits within a target delay, at the rate that the member has measured during its latest command. By Little's law, a
 * command then takes about that delay, whether a link, a disk or a processor limits the throughput. While commands take
 * less time, the window doubles with each round trip. Every member sees all applied commands, so the members divide the
 * throughput without any message.
 */
import type { Host } from "../../../sim/host.ts";
import type { Knob } from "../../kit/knob.ts";
import type { NodeId } from "../message.ts";
import type { Settings } from "./options.ts";

/** The size of a command, and how it is sent. A leader proposes a command, and another member forwards it. */
type Command = { readonly bytes: number; readonly term: number; readonly isForwarded: boolean };

/** A command that was sent and has not been applied. It occupies the window even after its call has timed out. */
type Flight = Command & {
  readonly firstSentUs: number;
  /** The value of `#appliedBytes` at `firstSentUs`. */
  readonly appliedBytes: number;
  /**
   * The time that it took to send the commands in flight up to this one, from `#spanStartUs` to `firstSentUs`. The
   * throughput is measured over at least this interval.
   */
  readonly spanUs: number;
  lastSentUs: number;
  /** The factor for the wait before the command is forwarded again. Each repeat doubles it. */
  backoff: number;
};

/**
 * The minimum size of the window, and its size until the throughput is measured. A command that is larger than the
 * window is sent when no other command is in flight.
 */
export const WINDOW_BYTES_MIN: Knob = { value: 2_048 };
/**
 * The time that a command should take, as a fraction of its call's timeout. This target delay is raised to at least
 * twice the time that a command takes without queueing.
 */
const DELAY_PER_TIMEOUT = 1 / 8;
/**
 * The factor by which a follower's target delay exceeds the leader's. A forwarded command may wait in the leader's
 * outgoing queue twice: first as an entry, and then as the message that reports its commit.
 */
const FOLLOWER_FACTOR = 1.5;
/**
 * Pacing: a follower forwards at most this many windows of commands per round trip. A whole window at once would delay
 * the follower's acknowledgements, which share the link, and the leader may need them for its quorum.
 */
const PACE_FACTOR = 1.25;
/** With more than this many bytes in flight, a command waits at least an election timeout before it is resent. */
export const CHEAP_REPEAT_BYTES: Knob = { value: 65_536 };

export class SendWindow {
  readonly #clock: Host["clock"];
  readonly #settings: Settings;
  /** The commands in flight, by the numbers of their calls. */
  readonly #flights: Map<number, Flight> = new Map();
  // Invariant: `#bytes` is the total size of the commands in `#flights`.
  #bytes = 0;
  /** The total size of the commands that the group has applied. */
  #appliedBytes = 0;
  /**
   * The bytes that the group applied while this member's latest applied command was in flight. `#bytesPerUs` is the
   * throughput that was computed from them.
   */
  #deliveredBytes = 0;
  #bytesPerUs = 0;
  /** When the latest applied command of this member was first sent, or when sending resumed after an idle period. */
  #spanStartUs = 0;
  /** The time that a command takes if it meets no queue, or 0 while that is unknown. */
  #baseDelayUs = 0;
  /** The delay of the latest command that met no queue, and the time at which it was applied. */
  #unqueued = { delayUs: 0, atUs: 0 };
  /** The size of the window when it was last computed. */
  #windowBytes = WINDOW_BYTES_MIN.value;
  /** The time before which pacing allows no further command to be forwarded. */
  #pacedUs = 0;
  /** For each member that has recently submitted commands, when its latest command was applied. */
  readonly #senders: Map<NodeId, number> = new Map();
  /** When the latest applied command of this member was first sent, and when it was applied. */
  #latestSentUs = 0;
  #latestAppliedUs = 0;

  constructor(host: Host, settings: Settings) {
    this.#clock = host.clock;
    this.#settings = settings;
  }

  /** A generous estimate of the time from sending a command to applying it. */
  get roundTripUs(): number {
    return 2 * (this.#latestAppliedUs - this.#latestSentUs);
  }

  /** Returns true if a command may be sent now. A shorter `timeoutUs` lowers the target delay, and so the window. */
  hasRoom({ bytes, isForwarded }: Command, timeoutUs: number): boolean {
    if (this.#bytes === 0 || this.#bytes + bytes <= WINDOW_BYTES_MIN.value) return true;
    // Cap the target delay at an election timeout, because heartbeats and reads queue behind the commands.
    const queueUs = Math.min(timeoutUs * DELAY_PER_TIMEOUT, this.#settings.raft.electionTimeoutUsMax);
    const delayUs = Math.max(queueUs * (isForwarded ? FOLLOWER_FACTOR : 1), 2 * this.#baseDelayUs);
    const share = (this.#bytesPerUs * Math.min(delayUs, timeoutUs / 2)) / Math.max(1, this.#senders.size);
    this.#windowBytes = WINDOW_BYTES_MIN.value + Math.min(share, 2 * this.#deliveredBytes);
    return this.#bytes + bytes <= this.#windowBytes && (!isForwarded || this.#clock.monotonicUs() >= this.#pacedUs);
  }

  /** Records that the command of the call `number` is sent for the first time in its term. */
  add(number: number, { bytes, term, isForwarded }: Command): void {
    const nowUs = this.#clock.monotonicUs();
    this.remove(number);
    if (this.#bytes === 0) this.#spanStartUs = nowUs;
    this.#flights.set(number, {
      bytes,
      term,
      isForwarded,
      firstSentUs: nowUs,
      appliedBytes: this.#appliedBytes,
      spanUs: nowUs - this.#spanStartUs,
      lastSentUs: nowUs,
      backoff: 1,
    });
    this.#bytes += bytes;
    if (!isForwarded) return;
    // Compute when pacing allows the next command. Unused time of up to one heartbeat interval carries over, because
    // the waiting commands may be checked only that often.
    const fromUs = Math.max(this.#pacedUs, nowUs - this.#settings.raft.heartbeatUs);
    const delayUs = this.#latestAppliedUs - this.#latestSentUs;
    this.#pacedUs = fromUs + (delayUs * Math.min(1, bytes / this.#windowBytes)) / PACE_FACTOR;
  }

  remove(number: number): void {
    this.#bytes -= this.#flights.get(number)?.bytes ?? 0;
    this.#flights.delete(number);
  }

  clear(): void {
    this.#flights.clear();
    this.#bytes = 0;
  }

  /**
   * Removes the commands that are lost: those sent in a term before `appliedTerm`, and those that were forwarded more
   * than a timeout ago and whose call is no longer `pending`.
   */
  removeLost(appliedTerm: number, pending: ReadonlyMap<number, unknown>): void {
    const expiredUs = this.#clock.monotonicUs() - this.#settings.timeoutUs;
    for (const [number, { term, isForwarded, firstSentUs }] of this.#flights)
      if (term < appliedTerm || (isForwarded && firstSentUs <= expiredUs && !pending.has(number))) this.remove(number);
  }

  /** Counts an applied command of any member. `number` identifies the call if this member sent it, and is else null. */
  countApplied(from: NodeId, bytes: number, number: number | null): void {
    if (this.#bytes === 0) return;
    const nowUs = this.#clock.monotonicUs();
    this.#appliedBytes += bytes;
    this.#senders.set(from, nowUs);
    const flight = number === null ? undefined : this.#flights.get(number);
    if (flight === undefined) return;
    this.remove(number!);
    this.#measure(flight, nowUs);
  }

  #measure({ bytes, firstSentUs, appliedBytes, spanUs }: Flight, nowUs: number): void {
    const delayUs = Math.max(1, nowUs - firstSentUs);
    const deliveredBytes = this.#appliedBytes - appliedBytes;
    const senders = this.#senders;
    if (senders.size > 1) for (const [id, atUs] of senders) if (atUs < firstSentUs - delayUs) senders.delete(id);
    const metNoQueue = deliveredBytes <= bytes + senders.size * WINDOW_BYTES_MIN.value;
    // Take the base delay as the smaller of the last two samples without queueing. A single slow sample must not raise
    // it, because a pause or an election may have caused that sample.
    if (metNoQueue && firstSentUs >= this.#unqueued.atUs) {
      this.#baseDelayUs = this.#unqueued.delayUs;
      this.#unqueued = { delayUs, atUs: nowUs };
    }
    this.#baseDelayUs = Math.min(this.#baseDelayUs, delayUs);
    this.#deliveredBytes = deliveredBytes;
    // Divide by at least the time that sending the commands took. One late acknowledgement can commit many commands at
    // once, which would overstate the throughput.
    this.#bytesPerUs = deliveredBytes / Math.max(delayUs, spanUs);
    this.#spanStartUs = firstSentUs;
    this.#pacedUs = Math.min(this.#pacedUs, nowUs + delayUs);
    this.#latestSentUs = firstSentUs;
    this.#latestAppliedUs = nowUs;
  }

  /**
   * Returns true if the forwarded command of the call `number` seems lost, and records that it is sent again. As in
   * TCP, that is so if a later command has overtaken it, or if no command of this member has been applied for longer
   * than a round trip. Repeating a command that only waits in a queue would make that queue longer.
   */
  takeRepeat(number: number): boolean {
    const flight = this.#flights.get(number);
    if (flight === undefined) return false;
    const { raft, timeoutUs } = this.#settings;
    const nowUs = this.#clock.monotonicUs();
    const pauseUsMin = this.#bytes > CHEAP_REPEAT_BYTES.value ? raft.electionTimeoutUsMax : raft.heartbeatUs;
    const pauseUs = flight.backoff * Math.max(pauseUsMin, Math.min(this.roundTripUs, timeoutUs / 2));
    const isOvertaken = flight.lastSentUs < this.#latestSentUs;
    if (!isOvertaken && nowUs < Math.max(flight.lastSentUs, this.#latestAppliedUs) + pauseUs) return false;
    flight.lastSentUs = nowUs;
    if (!isOvertaken && pauseUs < timeoutUs / 4) flight.backoff *= 2;
    return true;
  }
}
