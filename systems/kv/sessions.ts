/**
 * The table of client sessions, which ensures that a retried command takes effect only once (Raft thesis, section 6.3).
 *
 * A client has one command outstanding at a time, so one cached result per session is enough. Sessions expire by log
 * time, a clock that is derived from the log's entries and thus equal on all replicas. A command with an unknown
 * session is refused, and never creates a session.
 */
import type { ByteReader, ByteWriter } from "../kit/bytes.ts";

export type SessionLimits = {
  /**
   * A session expires after this much log time without a command. Log time is derived from the timestamps of log
   * entries.
   */
  readonly sessionTtlUs: number;
  /** Maximum advance of the log time per entry, so that one leader's wrong clock cannot expire all sessions. */
  readonly logTimeAdvanceUsMax: number;
  /** Maximum number of sessions. Opening another evicts the session that has been idle longest. */
  readonly sessionsMax: number;
};

export type Session = {
  lastSequence: number;
  /** The cached result of the command `lastSequence`. It is false only for a cas that did not write. */
  lastResult: boolean;
  activeUs: number;
};

export class SessionTable {
  readonly #limits: SessionLimits;
  // The sessions by id, least recently active first, which is the order in which they expire.
  readonly #sessions: Map<number, Session> = new Map();
  // The replicated clock by which sessions expire. Invariant: it never decreases.
  #logTimeUs = 0;
  // A lower bound on `activeUs` of all sessions, so that most entries need no search for expired sessions.
  #activeUsMin = 0;

  constructor(limits: SessionLimits) {
    this.#limits = limits;
  }

  get logTimeUs(): number {
    return this.#logTimeUs;
  }

  get size(): number {
    return this.#sessions.size;
  }

  /**
   * Advances the log time towards the timestamp of an entry, never backwards and by at most `logTimeAdvanceUsMax`.
   * Removes expired sessions, and returns their number.
   */
  advance(proposedUs: number): number {
    const limitUs = this.#logTimeUs + this.#limits.logTimeAdvanceUsMax;
    // The first entry in the log sets the time without a limit.
    const reachedUs = this.#logTimeUs === 0 ? proposedUs : Math.min(proposedUs, limitUs);
    this.#logTimeUs = Math.max(this.#logTimeUs, reachedUs);
    if (this.#logTimeUs - this.#activeUsMin < this.#limits.sessionTtlUs) return 0;
    let dropped = 0;
    for (const [id, session] of this.#sessions) {
      this.#activeUsMin = session.activeUs;
      if (this.#logTimeUs - session.activeUs < this.#limits.sessionTtlUs) break;
      this.#sessions.delete(id);
      dropped += 1;
    }
    return dropped;
  }

  register(id: number): void {
    if (this.#sessions.size >= this.#limits.sessionsMax) {
      for (const oldest of this.#sessions.keys()) {
        this.#sessions.delete(oldest);
        break;
      }
    }
    this.#sessions.set(id, { lastSequence: 0, lastResult: false, activeUs: this.#logTimeUs });
  }

  /** Marks a session as active now, and returns it. Returns undefined if the session is unknown. */
  touch(id: number): Session | undefined {
    const session = this.#sessions.get(id);
    if (session === undefined) return undefined;
    this.#sessions.delete(id);
    this.#sessions.set(id, session);
    session.activeUs = this.#logTimeUs;
    return session;
  }

  get encodedBytes(): number {
    return 12 + 21 * this.#sessions.size;
  }

  encode(writer: ByteWriter): void {
    writer.u64(this.#logTimeUs);
    writer.u32(this.#sessions.size);
    for (const [id, session] of this.#sessions) {
      writer.u48(id);
      writer.u48(session.lastSequence);
      writer.byte(session.lastResult ? 1 : 0);
      writer.u64(session.activeUs);
    }
  }

  decode(reader: ByteReader): void {
    this.#sessions.clear();
    this.#activeUsMin = 0;
    this.#logTimeUs = reader.u64();
    const count = reader.u32();
    for (let i = 0; i < count; i += 1) {
      const id = reader.u48();
      const lastSequence = reader.u48();
      const lastResult = reader.byte() === 1;
      this.#sessions.set(id, { lastSequence, lastResult, activeUs: reader.u64() });
    }
  }
}
