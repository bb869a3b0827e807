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

export type ContentsOptions<S, O> = {
  /** The type of the replicated object. */
  readonly type: CrdtType<S, O>;
  /** The journal is replaced by a snapshot when it is larger, and larger than the snapshot before. */
  readonly journalBytesMax: number;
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

  /** Equal for equal contents that are trimmed equally. */
  get digest(): Uint8Array {
    this.#digest ??= sha256(this.encode());
    return this.#digest;
  }

  /** All of it as one record. */
  encode(): Uint8Array {
    return encodeRecord(stateRecord(this.type, this.state, this.seen));
  }

  /** An own update, which was applied already. It still has to be written. */
  add(record: StoreRecord): void {
    raise(this.seen, record);
    this.#digest = null;
  }

  /** Brings in what a peer sent; false when it is refused. It still has to be written. */
  letIn(peer: string, record: StoreRecord): boolean {
    const { type, state } = this;
    try {
      if (record.kind === "operation") applyValidated(type, state, decodeOp(type, record.bytes));
      else mergeValidated(type, state, decodeState(type, record.bytes));
    } catch (error) {
      if (!(error instanceof CrdtError || error instanceof DecodeError)) throw error;
      if (this.#mode === "deltas" && error instanceof CrdtError && error.code === "insufficient-rights") {
        // Not a lie: what gave the rights has not arrived here. The state of somebody who has both will bring it.
        this.#host.mark("crdt.early-delta");
      } else this.#refusedCount += 1;
      this.#host.log(`refused an update: ${error.message}`, () => ({ peer, kind: record.kind }));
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
  const { type, journalBytesMax } = options;
  const state = type.create();
  const seen = new Clock();
  const operations: OperationRecord[] = [];
  const journal = await Journal.open(host, {
    ...JOURNAL,
    bytesMax: journalBytesMax,
    absorb: (bytes) => {
      const record = decodeRecord(bytes);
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
