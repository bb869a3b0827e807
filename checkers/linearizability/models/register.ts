/**
 * Sequential models of registers (read, write, compare-and-set), and of the key-value store, which has one register per
 * key.
 *
 * get is a synonym of read, and put of write. A compare-and-set takes [from, to]. The result false means that the
 * comparison failed and nothing changed; any other result means that it succeeded. An absent key holds null.
 *
 * The models can be specialized to one history. Values that no read returned and no cas compares with are
 * indistinguishable, so they become one state, UNSEEN. All writes of such values are then interchangeable, and the
 * search tries only one of them.
 */
import { type Operation, type PlainJson, show } from "../../history.ts";
import type { Model } from "../model.ts";
import { type Access, registerAnomaly } from "../register-anomalies.ts";
import { isSameValue, keyOfValue } from "../../values.ts";

export type RegisterOptions = {
  /** The register's value before the first write. Default: null. */
  readonly init?: PlainJson;
};

export function registerModel(options: RegisterOptions = {}): Model<PlainJson> {
  return makeRegister("register", ["read", "write", "get", "put"], options);
}

export function casRegisterModel(options: RegisterOptions = {}): Model<PlainJson> {
  return makeRegister("cas-register", ["read", "write", "cas", "get", "put"], options);
}

export function kvModel(options: RegisterOptions = {}): Model<PlainJson> {
  return makeRegister("kv", ["get", "put", "delete", "cas", "read", "write"], options);
}

/** Specializes a register model to one history, without changing verdicts. Pass all operations of all keys. */
export function refineRegister(model: Model<PlainJson>, operations: readonly Operation[]): Model<PlainJson> {
  // The set is built on first use, because it is large, and most histories are decided without a search.
  let seen: Set<string | number> | undefined;
  const blur = (value: PlainJson): PlainJson => {
    seen ??= new Set(
      operations
        .map(seenBy)
        .filter((each) => each !== undefined)
        .map(keyOfValue),
    );
    return seen.has(keyOfValue(value)) ? value : UNSEEN;
  };
  const isInitSeen = operations.some((each) => seenBy(each) !== undefined && isSameValue(seenBy(each)!, model.init));
  return {
    ...model,
    init: isInitSeen ? model.init : UNSEEN,
    step: (state, operation) => (state === UNSEEN ? stepUnseen(operation) : step(state, operation)).map(blur),
    hash: (state) => (state === UNSEEN ? "unseen" : keyOfValue(state)),
    describeState: (state) => (state === UNSEEN ? "some value that no operation read or compared with" : show(state)),
    classOf: (operation) => classOf(operation, blur),
  };
}

/** Returns the value that an operation has read or compared with, if any. */
function seenBy(operation: Operation): PlainJson | undefined {
  if (operation.f === "cas" && problemOf(operation) === undefined) return casArgument(operation)[0];
  return isRead(operation) && !operation.isPending ? operation.output : undefined;
}

/** The state that replaces every value that no read returned and no cas compared with. It is compared by identity. */
const UNSEEN: PlainJson = Object.freeze({});

function stepUnseen(operation: Operation): readonly PlainJson[] {
  if (isRead(operation)) return operation.isPending ? [UNSEEN] : [];
  if (isWrite(operation)) return [writtenBy(operation)];
  return !operation.isPending && operation.output === false ? [UNSEEN] : [];
}

/**
 * Gives one class name to writes of never-observed values, since they are interchangeable. Returns undefined, which
 * selects the default class, for other operations.
 */
function classOf(operation: Operation, blur: (value: PlainJson) => PlainJson): string | undefined {
  if (isRead(operation)) return undefined;
  const left = isWrite(operation) ? writtenBy(operation) : casArgument(operation)[1];
  if (blur(left) !== UNSEEN) return undefined;
  if (isWrite(operation)) return `hide ${operation.key ?? ""}`;
  const outcome = operation.isPending ? "?" : operation.output !== false;
  return `hide ${keyOfValue(casArgument(operation)[0])} ${outcome} ${operation.key ?? ""}`;
}

function problemOf(operation: Operation): string | undefined {
  const isFine = operation.f !== "cas" || (Array.isArray(operation.input) && operation.input.length === 2);
  return isFine ? undefined : "[from, to] as the value of a cas";
}

export function isRead(operation: Operation): boolean {
  return operation.f === "read" || operation.f === "get";
}

/** True for a write, put or delete. */
export function isWrite(operation: Operation): boolean {
  return operation.f === "write" || operation.f === "put" || operation.f === "delete";
}

/** Returns the value that a write stores, or null for a delete. */
export function writtenBy(operation: Operation): PlainJson {
  return operation.f === "delete" ? null : operation.input;
}

/** Returns the argument [from, to] of a compare-and-set. `problemWith` has already validated its shape. */
export function casArgument(operation: Operation): readonly [PlainJson, PlainJson] {
  return operation.input as readonly [PlainJson, PlainJson];
}

function makeRegister(name: string, functions: readonly string[], options: RegisterOptions): Model<PlainJson> {
  return {
    name,
    functions,
    init: options.init ?? null,
    problemWith: problemOf,
    step,
    hash: keyOfValue,
    keyOf: (operation) => operation.key ?? "",
    describe,
    describeState: show,
    anomalyIn: (operations, proof) => registerAnomaly(options.init ?? null, operations.map(accessOf), proof),
    isPure,
    isBlind: isWrite,
    elementOf,
  };
}

function step(state: PlainJson, operation: Operation): readonly PlainJson[] {
  if (isRead(operation)) return operation.isPending || isSameValue(state, operation.output) ? [state] : [];
  if (isWrite(operation)) return [writtenBy(operation)];
  const [from, to] = casArgument(operation);
  const isEqual = isSameValue(state, from);
  if (operation.isPending || operation.output !== false) return isEqual ? [to] : [];
  return isEqual ? [] : [state];
}

function accessOf(operation: Operation): Access {
  if (isRead(operation)) return operation.isPending ? { operation } : { operation, found: operation.output };
  if (isWrite(operation)) return { operation, wrote: writtenBy(operation) };
  const [from, to] = casArgument(operation);
  if (operation.isPending) return { operation, wrote: to };
  return operation.output === false ? { operation, missed: from } : { operation, found: from, wrote: to };
}

function isPure(operation: Operation): boolean {
  if (isRead(operation)) return true;
  if (operation.f !== "cas") return false;
  const [from, to] = casArgument(operation);
  return isSameValue(from, to) || (!operation.isPending && operation.output === false);
}

/**
 * Returns the value that a write or completed read concerns, so that the shrinker may delete all operations of one
 * value. A cas links two values, so it has none.
 */
function elementOf(operation: Operation): string | undefined {
  if (isWrite(operation)) return `${keyOfValue(writtenBy(operation))}`;
  return isRead(operation) && !operation.isPending ? `${keyOfValue(operation.output)}` : undefined;
}

function describe(operation: Operation): string {
  const at = operation.key === undefined ? "" : `${show(operation.key)}, `;
  if (isRead(operation))
    return `${operation.f}(${at.slice(0, -2)}) -> ${operation.isPending ? "?" : show(operation.output)}`;
  if (operation.f === "delete") return `delete(${at.slice(0, -2)})${operation.isPending ? " -> ?" : ""}`;
  if (isWrite(operation)) return `${operation.f}(${at}${show(operation.input)})${operation.isPending ? " -> ?" : ""}`;
  const [from, to] = casArgument(operation);
  const outcome = operation.isPending ? "?" : operation.output === false ? "unequal" : "ok";
  return `cas(${at}${show(from)} to ${show(to)}) -> ${outcome}`;
}
