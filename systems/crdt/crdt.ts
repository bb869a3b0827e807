/**
 * The interface that every CRDT type implements, and the versioned encoding of states and operations.
 *
 * A type is a record of functions over a mutable state. A state can be replicated in three ways, which give the same
 * result:
 * - operations: a mutator prepares an operation, and `apply` applies it (idempotent; deliver in causal order);
 * - states: `merge` joins another whole state (commutative, associative and idempotent; any order);
 * - deltas: `deltaOf` turns an operation into the smallest state that carries it, to be merged in any order.
 *
 * See Shapiro et al. 2011, "Conflict-free replicated data types", and Almeida, Shoker, Baquero 2018, "Delta state
 * replicated data types".
 *
 * `validateOp` and `validateMerge` return null, or the reason to reject the input. `apply` and `merge` never throw on
 * well-formed input. They do not modify the operation or the other state, and keep no mutable part of it.
 */
import { ByteReader, ByteWriter, equalBytes } from "../kit/bytes.ts";
import type { Actor } from "./causal/clock.ts";
import { validateAndDecode } from "./op-validation.ts";
import { CrdtError, type Violation } from "./violation.ts";

/** The interface of every CRDT type. `S` is the state, which is changed in place, and `O` is an operation. */
export type CrdtType<S, O> = {
  /** The type's name, as it appears in error messages. */
  readonly name: string;
  /** Bytes that identify this type, its value codecs and its nested types in the header of an encoding. */
  readonly signature: readonly number[];
  /** Returns an empty state. */
  create(): S;
  /** Returns why `other` cannot be merged, or null. It changes nothing. */
  validateMerge(state: S, other: S): Violation | null;
  /** Merges `other` into `state`. `other` is not modified. */
  merge(state: S, other: S): void;
  /** Returns why the operation cannot be applied now, or null. It changes nothing. */
  validateOp(state: S, op: O): Violation | null;
  /** Applies an operation without validating it. */
  apply(state: S, op: O): void;
  /**
   * Returns a delta that has the effect of `op` when merged. `state` is the state on which `op` was prepared, before it
   * was applied.
   */
  deltaOf(state: S, op: O): S;
  /**
   * True if `deltaOf` ignores its state, and `apply` always equals merging the delta, even when dependencies are
   * missing.
   */
  readonly isDeltaOp?: true;
  /** Encodes a state, without the header that `encodeState` adds. */
  writeState(writer: ByteWriter, state: S): void;
  /** Decodes a state that `writeState` encoded. */
  readState(reader: ByteReader): S;
  /** Encodes an operation, without the header that `encodeOp` adds. */
  writeOp(writer: ByteWriter, op: O): void;
  /** Decodes an operation that `writeOp` encoded. */
  readOp(reader: ByteReader): O;
  /** Functions to discard history that all replicas have. Absent if the type keeps no such history. */
  readonly trimming?: Trimming<S>;
  /**
   * Returns the operations that transfer resources, such as the unspent rights of a bounded counter, to `heir` from all
   * actors for which `hasEnded` is true. The state must have all updates of those actors. A replica calls this to take
   * over from the earlier boots of its host. Types without per-actor resources omit this method.
   */
  inherit?(state: S, heir: Actor, hasEnded: (actor: Actor) => boolean): O[];
};

/**
 * Discards stable history. Each update has a logical time greater than that of every update it was prepared on.
 * Trimming at T requires that the state contains every update with a time <= T that any replica has or will ever have;
 * replication/stability.ts establishes this. Trimming never changes reads. Merging two trimmed states keeps the later
 * trim point.
 */
export type Trimming<S> = {
  /**
   * Returns the greatest time of any update in the state, or 0 if there is none. The next update gets a greater time.
   */
  timeOf(state: S): number;
  /** Returns the time up to which history was trimmed, or 0 if it never was. */
  trimmedAt(state: S): number;
  /** Discards the history needed only to order updates with times up to `time`. */
  trim(state: S, time: number): void;
};

/** The first byte of each type's signature. The numbers are part of the encoding and never change. */
export const TYPE_TAG = {
  clock: 1,
  dvvSet: 2,
  gCounter: 3,
  pnCounter: 4,
  boundedCounter: 5,
  gSet: 6,
  twoPhaseSet: 7,
  orSet: 8,
  lwwRegister: 9,
  mvRegister: 10,
  enableWinsFlag: 11,
  disableWinsFlag: 12,
  maxRegister: 13,
  minRegister: 14,
  map: 15,
  counter: 16,
  fugueList: 17,
  rgaList: 18,
  identifierList: 19,
  growList: 20,
  moveTree: 21,
  merkleRegister: 22,
  context: 23,
  record: 24,
  table: 25,
  movableList: 26,
} as const;

const MAGIC = 0xc7;
const VERSION = 1;
const KIND_STATE = 1;
const KIND_OP = 2;
/**
 * The initial size in bytes of the buffer for encoding a state. A smaller buffer would have to grow repeatedly for all
 * but tiny states.
 */
const STATE_LENGTH_FIRST = 1024;

function writeHeader(writer: ByteWriter, kind: number, signature: readonly number[]): void {
  writer.byte(MAGIC);
  writer.byte(VERSION);
  writer.byte(kind);
  for (const byte of signature) writer.byte(byte);
}

function readHeader<S, O>(reader: ByteReader, kind: number, type: CrdtType<S, O>): void {
  const magic = reader.byte("the magic byte");
  if (magic !== MAGIC) reader.failBefore(`this is not a CRDT encoding: it begins with ${magic}, expected ${MAGIC}.`);
  const version = reader.byte("the version");
  if (version !== VERSION)
    reader.failBefore(`the encoding has version ${version}; this library reads version ${VERSION}.`);
  const found = reader.byte("the kind");
  if (found !== kind) {
    const words = ["", "a state", "an operation"];
    reader.failBefore(`this is ${words[found] ?? `of unknown kind ${found}`}, expected ${words[kind]}.`);
  }
  for (const expected of type.signature) {
    const byte = reader.byte("the type signature");
    if (byte !== expected)
      reader.failBefore(`the type signature is not that of ${type.name}: ${byte}, expected ${expected}.`);
  }
}

/** Returns the canonical encoding: equal states have equal bytes. */
export function encodeState<S, O>(type: CrdtType<S, O>, state: S): Uint8Array {
  const writer = new ByteWriter(STATE_LENGTH_FIRST);
  writeHeader(writer, KIND_STATE, type.signature);
  type.writeState(writer, state);
  return writer.finish();
}

/**
 * Decodes a state that `encodeState` encoded.
 *
 * @throws {DecodeError} For any bytes that `encodeState` would not produce for this type.
 */
export function decodeState<S, O>(type: CrdtType<S, O>, bytes: Uint8Array): S {
  const reader = new ByteReader(bytes);
  readHeader(reader, KIND_STATE, type);
  const state = type.readState(reader);
  reader.end();
  return state;
}

/** Returns the canonical encoding of an operation. */
export function encodeOp<S, O>(type: CrdtType<S, O>, op: O): Uint8Array {
  const writer = new ByteWriter();
  writeHeader(writer, KIND_OP, type.signature);
  type.writeOp(writer, op);
  return writer.finish();
}

/** Decodes an operation. Throws DecodeError for any bytes that `encodeOp` would not produce for this type. */
export function decodeOp<S, O>(type: CrdtType<S, O>, bytes: Uint8Array): O {
  const reader = new ByteReader(bytes);
  readHeader(reader, KIND_OP, type);
  const op = type.readOp(reader);
  reader.end();
  return op;
}

/** True if the two states are equal, which means that their canonical encodings are identical. */
export function equalStates<S, O>(type: CrdtType<S, O>, a: S, b: S): boolean {
  return equalBytes(encodeState(type, a), encodeState(type, b));
}

/** Returns an independent copy of a state. */
export function copyState<S, O>(type: CrdtType<S, O>, state: S): S {
  const copy = type.create();
  type.merge(copy, state);
  return copy;
}

/**
 * Adds an operation to an accumulated delta. Equivalent to `merge(delta, deltaOf(state, op))`, but faster for some
 * types. `state` is the state on which `op` was prepared, before it was applied.
 */
export function addToDelta<S, O>(type: CrdtType<S, O>, delta: S, state: S, op: O): void {
  if (type.isDeltaOp === true) type.apply(delta, op);
  else type.merge(delta, type.deltaOf(state, op));
}

/**
 * Validates an operation, and applies it to the state. A null operation is a no-op.
 *
 * @throws {CrdtError} If the operation is invalid, and the state is then unchanged. After the code "missing-dots",
 * retry the operation once its dependencies have arrived.
 * @example
 * ```ts
 * import { applyValidated, pnCounter, pnCounterAdd, pnCounterValue } from "seedbed/crdt";
 *
 * const here = pnCounter.create();
 * const there = pnCounter.create();
 * const op = pnCounterAdd(here, "alice", 3); // Prepares the operation, and changes nothing.
 * applyValidated(pnCounter, here, op);
 * applyValidated(pnCounter, there, op);
 * console.log(pnCounterValue(there)); // 3
 * ```
 */
export function applyValidated<S, O>(type: CrdtType<S, O>, state: S, op: O | null): void {
  if (op === null) return;
  const found = type.validateOp(state, op);
  if (found !== null) throw new CrdtError(found);
  type.apply(state, op);
}

/**
 * Validates a replica's own operation before it is applied. Throws CrdtError if it cannot be encoded and decoded, which
 * would make the journal unreadable, or contradicts the state. With `isCausal`, also throws if it depends on updates
 * that the state lacks, because no peer could deliver it.
 */
export function demandFit<S, O>(type: CrdtType<S, O>, state: S, op: O, isCausal: boolean): void {
  validateAndDecode(type, state, op, isCausal);
}

/**
 * Validates `other`, and merges it into `state`. `other` is not modified.
 *
 * @throws {CrdtError} If the two states cannot be merged. `state` is then unchanged.
 * @example
 * ```ts
 * import * as crdt from "seedbed/crdt";
 *
 * const type = crdt.pnCounter;
 * const alice = type.create();
 * const bob = type.create();
 * crdt.applyValidated(type, alice, crdt.pnCounterAdd(alice, "alice", 3));
 * crdt.applyValidated(type, bob, crdt.pnCounterAdd(bob, "bob", -1));
 *
 * const bytes = crdt.encodeState(type, bob); // Bob sends these bytes to Alice.
 * crdt.mergeValidated(type, alice, crdt.decodeState(type, bytes));
 * console.log(crdt.pnCounterValue(alice)); // 2
 * ```
 */
export function mergeValidated<S, O>(type: CrdtType<S, O>, state: S, other: S): void {
  const found = type.validateMerge(state, other);
  if (found !== null) throw new CrdtError(found);
  type.merge(state, other);
}
