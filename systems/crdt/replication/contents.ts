/**
 * What a replica of one object holds: the state, the updates that it is made of, and those of them that are on the
 * disk.
 *
 * Whatever changes the state is written to the journal at once, so `durable` follows `seen`. What kit/journal.ts says
 * of a full or failing disk holds here. What fails validation is refused and counted: it comes from an actor that broke
 * the contract.
 */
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
import { checkTrimmable, Trimmer, type TrimmingOptions } from "./trimmer.ts";
import type { BaseOptions } from "./options.ts";
import { ByteWriter } from "../../kit/bytes.ts";

export type ContentsOptions<S, O> = BaseOptions<S, O> & {
  /** Discards history that all replicas have. A type without `trimming` causes a RangeError. Default: never. */
  readonly trimming?: TrimmingOptions;
};

export type ModeName = "deltas" | "operations";

/** What the disk gave back. */
export type LoadedContents<S> = {
  readonly journal: Journal;
  readonly state: S;
  readonly seen: Clock;
  /** Those of the journal, which peers may lack. */
  readonly operations: readonly OperationRecord[];
};

/** Larger contents are hashed only after they have stayed the same for `QUIET_SUMMARIES` summaries. */
const HASHED_BYTES_MAX = 16_384;
const QUIET_SUMMARIES = 100;
/** Its length tells a digest of the updates from one of the contents. */
const BRIEF_BYTES = 16;

export class Contents<S, O> {
  readonly type: CrdtType<S, O>;
  readonly state: S;
  // Invariant: the state is what exactly these updates make of it; `durable` is covered by `seen`.
  readonly seen: Clock;
  readonly durable: Clock;
  readonly trimmer: Trimmer<S> | null;
  readonly #host: Host;
  readonly #mode: ModeName;
  readonly #journal: Journal;
  /** Null: the contents have changed since it was computed. */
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

  /** How many updates or states were refused because they contradict the state. */
  get refusedCount(): number {
    return this.#refusedCount;
  }

  /** The digest for the next summary. While large contents keep changing, it covers only which updates they have. */
  nextDigest(): Uint8Array {
    const isBusy = this.#quietSummaries++ < QUIET_SUMMARIES;
    return isBusy && this.#hashedBytes > HASHED_BYTES_MAX ? this.#briefDigest() : this.digest;
  }

  /** The digest to compare with a peer's. */
  digestLike(theirs: Uint8Array): Uint8Array {
    return theirs.length === BRIEF_BYTES ? this.#briefDigest() : this.digest;
  }

  #briefDigest(): Uint8Array {
    const writer = new ByteWriter();
    this.seen.write(writer);
    writer.float(this.type.trimming?.trimmedAt(this.state) ?? 0);
    return sha256(writer.finish()).slice(0, BRIEF_BYTES);
  }

  /** Equal for equal contents that are trimmed equally. */
  get digest(): Uint8Array {
    if (this.#digest !== null) return this.#digest;
    const bytes = this.encode();
    this.#hashedBytes = bytes.length;
    return (this.#digest = sha256(bytes));
  }

  /** All of it as one record. */
  encode(): Uint8Array {
    return encodeRecord(stateRecord(this.type, this.state, this.seen));
  }

  /** An own update, which was applied already. It still has to be written. */
  add(record: StoreRecord): void {
    raise(this.seen, record);
    this.#digest = null;
    this.#quietSummaries = 0;
  }

  /** Brings in what a peer sent; false when it is refused. It still has to be written. */
  letIn(peer: string, record: StoreRecord): boolean {
    const { type, state } = this;
    try {
      if (record.kind === "operation") applyValidated(type, state, decodeOp(type, record.bytes));
      else mergeValidated(type, state, decodeState(type, record.bytes));
    } catch (error) {
      if (!(error instanceof CrdtError || error instanceof DecodeError)) throw error;
      const isEarly = this.#mode === "deltas" && error instanceof CrdtError && error.code === "insufficient-rights";
      if (isEarly) {
        // Not a lie: what gave the rights has not arrived here. The state of somebody who has both will bring it.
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

  /** Resolves once the record, which was added or let in, is durable. */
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

/** Loads the disk. Throws RangeError for a type without history that should be trimmed. */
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
    absorb: (bytes) => {
      const record = decodeRecord(bytes);
      if ("key" in record && record.key !== "") throw new RangeError(`${folder} belongs to a KeyedReplica.`);
      if (isGap(record, seen)) return false;
      if (record.kind !== "operation") type.merge(state, decodeState(type, record.bytes));
      else if (record.sequence > seen.get(record.actor)) {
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
