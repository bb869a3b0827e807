/**
 * The contents of a replica of one object: its state, the updates that the state contains (`seen`), and those of them
 * that are on disk (`durable`).
 *
 * Every update is appended to the journal immediately, so `durable` trails `seen` closely. kit/journal.ts describes the
 * behaviour on a full or failing disk. An update that fails validation is refused and counted, because it comes from an
 * actor that broke the type's contract.
 */
import type { Knob } from "../../kit/knob.ts";
import type { Host } from "../../../sim/host.ts";
import { DecodeError } from "../../kit/decode-error.ts";
import { Journal } from "../../kit/journal.ts";
import { Clock } from "../causal/clock.ts";
import { applyValidated, type CrdtType, decodeOp, decodeState, encodeState, mergeValidated } from "../crdt.ts";
import { sha256 } from "../types/sha256.ts";
import { CrdtError } from "../violation.ts";
import { isGap } from "./hold-back.ts";
import { observeReplica, type ReplicaRecord } from "./observation.ts";
import type { Peers } from "./peers.ts";
import { decodeRecord, encodeRecord, JOURNAL, type OperationRecord, raise, type StoreRecord } from "./record.ts";
import { mergeStored } from "./succession.ts";
import { checkTrimmable, Trimmer, type TrimmingOptions } from "./trimmer.ts";
import { type BaseOptions, protectionOf } from "./options.ts";
import { ByteWriter } from "../../kit/bytes.ts";

export type ContentsOptions<S, O> = BaseOptions<S, O> & {
  /**
   * If set, the replica discards history that all replicas have. Starting fails with RangeError if the type does not
   * support `trimming`. Default: history is kept.
   */
  readonly trimming?: TrimmingOptions;
};

export type ModeName = "deltas" | "operations";

/** A replica's state and updates as recovered from disk, with its open journal. */
export type LoadedContents<S> = {
  readonly journal: Journal;
  readonly state: S;
  readonly seen: Clock;
  /** The operations replayed from the journal. They are buffered again, because peers may still lack them. */
  readonly operations: readonly OperationRecord[];
};

/**
 * Size in bytes above which hashing the whole state for every summary is too expensive. A larger state is hashed only
 * after it has been unchanged for `QUIET_SUMMARIES` summaries.
 */
export const HASHED_BYTES_MAX: Knob = { value: 16_384 };
export const QUIET_SUMMARIES: Knob = { value: 100 };
/**
 * Length in bytes of the short digest, which covers only the version vector and trim time. The length distinguishes it
 * from the 32-byte digest of the whole state.
 */
const BRIEF_BYTES = 16;

export class Contents<S, O> {
  readonly type: CrdtType<S, O>;
  readonly state: S;
  // The version vector of the state. Invariant: the state is the result of exactly these updates, and they include all
  // of `durable`.
  readonly seen: Clock;
  readonly durable: Clock;
  readonly trimmer: Trimmer<S> | null;
  readonly #host: Host;
  readonly #mode: ModeName;
  readonly #journal: Journal;
  /** The cached digest of the whole state. Null if the state has changed since it was computed. */
  #digest: Uint8Array | null = null;
  #hashedBytes = 0;
  #quietSummaries = 0;
  #refusedCount = 0;

  constructor(
    host: Host,
    options: ContentsOptions<S, O>,
    parts: { readonly mode: ModeName; readonly peers: Peers; readonly loaded: LoadedContents<S> },
  ) {
    const { mode, peers, loaded } = parts;
    this.type = options.type;
    this.state = loaded.state;
    this.seen = loaded.seen;
    this.durable = loaded.seen.copy();
    this.trimmer = Trimmer.create(host, options, peers, loaded.state);
    this.#host = host;
    this.#mode = mode;
    this.#journal = loaded.journal;
  }

  /**
   * The number of updates or states from peers that were refused because they were undecodable or contradicted the
   * state.
   */
  get refusedCount(): number {
    return this.#refusedCount;
  }

  /**
   * Returns the digest to send in the next summary. While a large state keeps changing, this is the short digest, which
   * covers its version vector but not its data.
   */
  nextDigest(): Uint8Array {
    const isBusy = this.#quietSummaries++ < QUIET_SUMMARIES.value;
    return isBusy && this.#hashedBytes > HASHED_BYTES_MAX.value ? this.#briefDigest() : this.digest;
  }

  /** Returns the local digest of the same kind (short or full) as a peer's digest, so that the two can be compared. */
  digestLike(theirs: Uint8Array): Uint8Array {
    return theirs.length === BRIEF_BYTES ? this.#briefDigest() : this.digest;
  }

  #briefDigest(): Uint8Array {
    const writer = new ByteWriter();
    this.seen.write(writer);
    writer.float(this.type.trimming?.trimmedAt(this.state) ?? 0);
    return sha256(writer.finish()).slice(0, BRIEF_BYTES);
  }

  /**
   * The SHA-256 hash of the state and its version vector. It is equal on replicas with the same updates and the same
   * trim time.
   */
  get digest(): Uint8Array {
    if (this.#digest !== null) return this.#digest;
    const bytes = this.encode();
    this.#hashedBytes = bytes.length;
    return (this.#digest = sha256(bytes));
  }

  /** Encodes the whole state and its version vector as one "state" record. */
  encode(): Uint8Array {
    return encodeRecord(stateRecord(this.type, this.state, this.seen));
  }

  /**
   * Adds a record's updates to `seen`, after they were applied to the state. The caller must still `write` the record.
   */
  add(record: StoreRecord): void {
    raise(this.seen, record);
    this.#digest = null;
    this.#quietSummaries = 0;
  }

  /**
   * Validates a peer's record, and applies it to the state. Returns false if it is refused. Otherwise the caller must
   * still `write` the record.
   */
  letIn(peer: string, record: StoreRecord): boolean {
    const { type, state } = this;
    try {
      if (record.kind === "operation") applyValidated(type, state, decodeOp(type, record.bytes));
      else mergeValidated(type, state, decodeState(type, record.bytes));
    } catch (error) {
      if (!(error instanceof CrdtError || error instanceof DecodeError)) throw error;
      const isEarly = this.#mode === "deltas" && error instanceof CrdtError && error.code === "insufficient-rights";
      if (isEarly) {
        // The delta is valid, but arrived before the update that granted its rights. A later state transfer from a peer
        // with both will deliver it.
        this.#host.mark("crdt.early-delta");
      } else this.#refusedCount += 1;
      const level = isEarly ? "info" : "warn";
      this.#host.log(`refused an update: ${error.message}`, () => ({ peer, kind: record.kind }), level);
      return false;
    }
    this.add(record);
    this.observe("merge");
    return true;
  }

  /** Appends a record that was already applied to the journal. Resolves once it is synced and counted in `durable`. */
  async write(record: StoreRecord): Promise<void> {
    const time = this.trimmer?.timeOf(this.state) ?? 0;
    await this.#journal.append(encodeRecord(record));
    raise(this.durable, record);
    this.observe("durable");
    this.trimmer?.advance(this.durable, time);
  }

  trim(): void {
    if (this.trimmer?.trim(this.state, this.durable) !== true) return;
    this.#digest = null;
    this.observe("trim");
  }

  observe(cause: ReplicaRecord["cause"]): void {
    const { type, state, seen, durable } = this;
    observeReplica(this.#host, { mode: this.#mode, key: "", cause }, () => ({
      seen,
      durable,
      trimmed: String(type.trimming?.trimmedAt(state) || ""),
      encoded: encodeState(type, state),
      decode: (bytes) => decodeState(type, bytes),
    }));
  }
}

/**
 * Recovers a replica's state from its journal. Throws RangeError if trimming is requested for a type that does not
 * support it.
 */
export async function loadContents<S, O>(host: Host, options: ContentsOptions<S, O>): Promise<LoadedContents<S>> {
  checkTrimmable(options);
  const { type, folder = JOURNAL.folder, journalBytesMax } = options;
  const state = type.create();
  const seen = new Clock();
  const operations: OperationRecord[] = [];
  const journal = await Journal.open(host, {
    name: JOURNAL.name,
    folder,
    bytesMax: journalBytesMax,
    protection: protectionOf(options),
    absorb: (bytes) => {
      const record = decodeRecord(bytes);
      if ("key" in record && record.key !== "") throw new RangeError(`${folder} belongs to a KeyedReplica.`);
      if (isGap(record, seen)) return false;
      if (record.kind !== "operation" && !mergeStored(type, state, record)) return false;
      if (record.kind === "operation" && record.sequence > seen.get(record.actor)) {
        type.apply(state, decodeOp(type, record.bytes));
        operations.push(record);
      }
      raise(seen, record);
      return true;
    },
    snapshot: () => [encodeRecord(stateRecord(type, state, seen))],
  });
  return { journal, state, seen, operations };
}

function stateRecord<S, O>(type: CrdtType<S, O>, state: S, seen: Clock): StoreRecord {
  return { kind: "state", key: "", seen, bytes: encodeState(type, state) };
}
