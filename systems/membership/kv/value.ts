/**
 * The value of a key in the replicated map: a CRDT map of fields. This file translates callers' updates into CRDT
 * operations, and CRDT states into plain data.
 */
import type { Actor } from "../../crdt/causal/clock.ts";
import { type CrdtMap, crdtMap, type MapOp, type MapType } from "../../crdt/types/or-map.ts";
import { counter, enableWinsFlag, putOver } from "../../crdt/types/registers.ts";
import { textCodec } from "../../crdt/value-codec.ts";
import { CrdtError, violation } from "../../crdt/violation.ts";
import { mismatch } from "../../kit/demands.ts";
import type { KvFieldKind, KvUpdate, KvValue } from "../membership.ts";
import { type Field, type FieldOp, fieldStore, REGISTER, SET } from "./field.ts";

export type KvState = CrdtMap<string, Field>;
type Op = MapOp<string, FieldOp>;
type MembersUpdate = Extract<KvUpdate, { readonly members: readonly string[] }>;

export const kvMap: MapType<string, Field, FieldOp> = crdtMap(textCodec, fieldStore);

const LETTERS: { readonly [kind in KvFieldKind]: string } = { set: "s", register: "r", flag: "f", counter: "c" };

/** Returns a field's key in the CRDT map: a letter for its kind, followed by its name. */
function fieldKey(kind: KvFieldKind, field: string): string {
  return `${LETTERS[kind]}${field}`;
}

/** Applies the updates to `state` in order. Throws CrdtError "out-of-range" for an update that could not be stored. */
export function applyUpdates(state: KvState, actor: Actor, updates: readonly KvUpdate[]): void {
  for (const update of listIn("updates", updates)) {
    textIn("field", update?.field);
    if (!hasMembers(update)) applyIfAny(state, prepare(state, actor, update));
    else
      for (const member of listIn("members", update.members))
        applyIfAny(state, prepareMember(state, actor, update, textIn("member", member)));
  }
}

function hasMembers(update: KvUpdate): update is MembersUpdate {
  return update.kind === "add" || update.kind === "remove";
}

/** Throws CrdtError "out-of-range" for an invalid argument. */
export function refuse(what: string, expected: string, found: unknown): never {
  throw new CrdtError(violation("out-of-range", mismatch(what, expected, found)));
}

function textIn(what: string, text: string): string {
  return typeof text === "string" ? text : refuse(what, "a string", text);
}

function listIn<T>(what: string, list: Iterable<T>): Iterable<T> {
  return typeof list === "object" && list?.[Symbol.iterator] !== undefined ? list : refuse(what, "an array", list);
}

function applyIfAny(state: KvState, op: Op | null): void {
  if (op !== null) kvMap.apply(state, op);
}

function prepareMember(state: KvState, actor: Actor, { kind, field }: MembersUpdate, member: string): Op | null {
  const key = fieldKey("set", field);
  if (kind === "add") {
    return kvMap.update(state.store, key, () => ({ of: "set", op: SET.add(state.seen, actor, member) }));
  }
  const set = kvMap.get(state.store, key)?.set;
  const op = set === undefined ? null : SET.remove(set, member);
  return op === null ? null : kvMap.update(state.store, key, () => ({ of: "set", op }));
}

function prepare({ seen, store }: KvState, actor: Actor, update: Exclude<KvUpdate, MembersUpdate>): Op | null {
  const { field } = update;
  switch (update.kind) {
    case "assign":
      return kvMap.update(store, fieldKey("register", field), ({ register }) => ({
        of: "register",
        op: putOver(register, seen, actor, textIn("value", update.value)),
      }));
    case "enable":
    case "disable":
      return kvMap.update(store, fieldKey("flag", field), ({ flag }) => ({
        of: "flag",
        op: putOver(flag, seen, actor, update.kind === "enable"),
      }));
    case "increment": {
      if (!Number.isSafeInteger(update.amount)) refuse("amount", "an integer", update.amount);
      return kvMap.update(store, fieldKey("counter", field), () => ({
        of: "counter",
        op: counter.add(seen, actor, update.amount),
      }));
    }
    case "drop":
      if (!Object.hasOwn(LETTERS, update.of)) refuse("of", "set, register, flag or counter", update.of);
      return kvMap.remove(store, fieldKey(update.of, field));
    default:
      return refuse("kind", "add, remove, assign, enable, disable, increment or drop", (update as KvUpdate).kind);
  }
}

export function plainValue(state: KvState): KvValue {
  const sets = new Map<string, readonly string[]>();
  const registers = new Map<string, readonly string[]>();
  const flags = new Map<string, boolean>();
  const counters = new Map<string, number>();
  for (const key of kvMap.keys(state.store)) {
    const field = kvMap.get(state.store, key)!; // the key comes from this map
    const name = key.slice(1);
    if (key.startsWith(LETTERS.set)) sets.set(name, SET.values(field.set));
    else if (key.startsWith(LETTERS.register)) registers.set(name, REGISTER.valuesOf(field.register));
    else if (key.startsWith(LETTERS.flag)) flags.set(name, enableWinsFlag.isEnabled(field.flag));
    else counters.set(name, counter.valueOf(field.counter));
  }
  return { sets, registers, flags, counters };
}

export const EMPTY_VALUE: KvValue = { sets: new Map(), registers: new Map(), flags: new Map(), counters: new Map() };
