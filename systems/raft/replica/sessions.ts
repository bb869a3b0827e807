/**
 * The replicated records of the commands that carry a client id, so that a repeated command is not applied again (Raft
 * thesis, section 6.3). Clients choose their own ids, and need not register.
 *
 * Each client has a floor: the highest sequence number whose record may have expired. A command without a record is
 * applied only if its number is above that floor. The floor of an evicted client is merged into a bucket that the hash
 * of its id selects. A repeat is therefore never applied, at the price of refusing some new clients that start with a
 * low number.
 *
 * All members must expire the same records, so the limits are a part of the format and not options. The size of an
 * outcome decides only whether that outcome is kept, because an error's message may differ between members.
 */
import { crc32 } from "../../kit/checksum.ts";
import type { Knob } from "../../kit/knob.ts";
import { withVersion } from "../../kit/sealed.ts";
import { decode, encode, TEXT } from "../../kit/shape.ts";
import { ReplicaError } from "./calls.ts";
import type { Part } from "./envelope.ts";
import type { Outcome } from "./outcome.ts";
import { loadOutcome, storeOutcome } from "./stored-outcome.ts";

/**
 * The deduplication record of an applied command. `outcome` is its encoded result or error, or "" once that has been
 * dropped to save space. `fingerprint` is a hash of the command, which records of release 0.11.0 lack.
 */
type CommandRecord = [sequence: number, outcome: string, fingerprint?: number];
/**
 * The deduplication state of one client. `floor` is the highest sequence number whose record may have expired, or -1.
 * `records` has the client's recent commands, oldest first.
 */
type Session = [floor: number, records: CommandRecord[]];
type Stored = [sessions: [string, Session][], buckets: [number, number][]];

/** Maximum number of deduplication records, and also of clients, that remain after old ones have been expired. */
export const COUNT_KEPT: Knob = { value: 100_000 };
/** Total length of the stored outcomes that remain after an expiry, in characters. */
export const LENGTH_KEPT: Knob = { value: 8_388_608 };
/** Factor by which a limit is exceeded before an expiry. Expiring in batches avoids a scan for each command. */
export const SLACK: number = 1.125;
const BUCKETS = 65_536;
/** The encoding of the sessions in a snapshot: a format version, followed by a `Stored` value as JSON text. */
const STORED = withVersion(1, TEXT);

export class Sessions implements Part {
  readonly name: string = "sessions";
  /** The highest sequence number of any client so far. A new client that starts above it is never refused. */
  highest = 0;
  readonly #recordsPerClient: number;
  /** The sessions by client id. The client whose latest command is the oldest comes first. */
  #sessions: Map<string, Session> = new Map();
  /**
   * For each hash bucket of client ids, the highest sequence number of the clients that were evicted from it. A client
   * without a session must use a higher number.
   */
  #buckets: Map<number, number> = new Map();
  #recordCount = 0;
  /** The total length of the stored outcomes. */
  #length = 0;

  constructor(recordsPerClient: number) {
    this.#recordsPerClient = recordsPerClient;
  }

  /**
   * Returns the outcome for a command that must not be applied: that of its first application, an "indeterminate" error
   * if its record may have expired, or a "refused" error if another command had its number. Returns null for a new
   * command.
   */
  recall(client: string, sequence: number, fingerprint: number): Outcome | null {
    const [floor, records] = this.#sessionOf(client);
    const record = records.find(([recorded]) => recorded === sequence);
    if (record === undefined && sequence > floor) return null;
    if ((record?.[2] ?? fingerprint) !== fingerprint) return { error: reuseError(client, sequence) };
    if (record !== undefined && record[1] !== "") return loadOutcome(record[1]);
    const doubt = `may have been applied earlier. Records up to the sequence number ${floor} may have expired`;
    const reason =
      record === undefined
        ? `${doubt}, so a new command of this client needs a higher number`
        : "was applied earlier, but its result has expired";
    return { error: new ReplicaError("indeterminate", `The command ${reason}.`) };
  }

  /** Records the outcome of a command for which `recall` has returned null. */
  record(client: string, sequence: number, outcome: Outcome, fingerprint?: number): void {
    const session = this.#sessionOf(client);
    const text = storeOutcome(outcome);
    this.#sessions.delete(client);
    this.#sessions.set(client, session);
    this.#recordCount += 1;
    this.#length += text.length;
    this.highest = Math.max(this.highest, sequence);
    session[1].push(fingerprint === undefined ? [sequence, text] : [sequence, text, fingerprint]);
    if (session[1].length > this.#recordsPerClient) this.#expireOldest(session);
    if (Math.max(this.#recordCount, this.#sessions.size) > SLACK * COUNT_KEPT.value) this.#expireIdle();
    if (this.#length > SLACK * LENGTH_KEPT.value) this.#dropOutcomes();
  }

  /** Imports a session from an older log format. `sequence` and `outcome` are those of the client's last command. */
  adopt(client: string, sequence: number, outcome: Outcome): void {
    this.record(client, sequence, outcome);
    this.#sessionOf(client)[0] = sequence;
  }

  #sessionOf(client: string): Session {
    return this.#sessions.get(client) ?? [this.#buckets.get(bucketOf(client)) ?? -1, []];
  }

  #expireOldest(session: Session): void {
    const [sequence, text] = session[1].shift()!;
    session[0] = Math.max(session[0], sequence);
    this.#recordCount -= 1;
    this.#length -= text.length;
  }

  /**
   * Expires the deduplication records of the clients that have been idle longest, and evicts such clients while there
   * are more than `COUNT_KEPT`.
   */
  #expireIdle(): void {
    for (const [client, session] of this.#sessions) {
      const isForgotten = this.#sessions.size > COUNT_KEPT.value;
      if (!isForgotten && this.#recordCount <= COUNT_KEPT.value) return;
      while (session[1].length > 0) this.#expireOldest(session);
      if (!isForgotten) continue;
      this.#sessions.delete(client);
      const bucket = bucketOf(client);
      this.#buckets.set(bucket, Math.max(this.#buckets.get(bucket) ?? -1, session[0]));
    }
  }

  /** Drops the stored outcomes of the clients that have been idle longest, but keeps their records. */
  #dropOutcomes(): void {
    for (const [, records] of this.#sessions.values()) {
      for (const record of records) {
        if (this.#length <= LENGTH_KEPT.value) return;
        this.#length -= record[1].length;
        record[1] = "";
      }
    }
  }

  save(): Uint8Array | null {
    if (this.#sessions.size === 0) return null;
    return encode(STORED, JSON.stringify([[...this.#sessions], [...this.#buckets]] satisfies Stored));
  }

  load(bytes: Uint8Array | null): void {
    const [sessions, buckets]: Stored = bytes === null ? [[], []] : JSON.parse(decode(STORED, bytes));
    this.#sessions = new Map();
    this.#buckets = new Map(buckets);
    this.#recordCount = 0;
    this.#length = 0;
    this.highest = buckets.reduce((highest, [, floor]) => Math.max(highest, floor), 0);
    // Make one pass without temporary arrays, because there may be 100,000 sessions.
    for (const entry of sessions) {
      const session = entry[1];
      this.#sessions.set(entry[0], session);
      this.#recordCount += session[1].length;
      this.highest = Math.max(this.highest, session[0]);
      for (const record of session[1]) {
        this.highest = Math.max(this.highest, record[0]);
        this.#length += record[1].length;
      }
    }
  }
}

function reuseError(client: string, sequence: number): ReplicaError {
  const finding = `The client ${JSON.stringify(client)} has used the sequence number ${sequence} for another command`;
  const remedy = "Give each new command a higher number, also after a restart, and repeat a command unchanged.";
  return new ReplicaError("refused", `${finding}, so this one was not applied. ${remedy}`);
}

function bucketOf(client: string): number {
  return (crc32(new TextEncoder().encode(client)) >>> 0) % BUCKETS;
}
