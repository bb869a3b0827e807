/**
 * A record type with every kind of CRDT field, and a reference model of the fields' editing API (their editors). The
 * model makes random calls, valid or not, and predicts their effect on a plain value in the form of a document's
 * snapshot. It recognizes the kind of an editor by its methods.
 */
import type { HostRandom } from "../../sim/host.ts";
import { compareText } from "../../systems/kit/text.ts";
import * as crdt from "../../systems/crdt/index.ts";
import { mismatch, pathText } from "./plain-copy.ts";

// biome-ignore lint/suspicious/noExplicitAny: the model walks editors and values of any type.
export type Untyped = any;
/** An entry of a table, map or movable list in a snapshot. */
export type Entry = { readonly key?: string; readonly id?: string; readonly value: unknown };
/** A call of an editor's method. `path` has the fields, keys and item ids that lead to the editor. */
export type Call = { readonly path: readonly string[]; readonly method: string; readonly args: readonly unknown[] };
/** A possible call, and the editor's value after it. */
type Choice = readonly [method: string, args: readonly unknown[], after: unknown];
/** A call that must be refused, and the code of its error. */
type Refusal = readonly [method: string, args: readonly unknown[], code: string];

export type EditOptions = {
  readonly random: HostRandom;
  /** Selects the key, item and inner field that most edits go to, so that edits often conflict. */
  readonly focus: number;
  /** True to insert capital letters, which then identify this user's text. */
  readonly isCapital: boolean;
};

const KEYS = ["__proto__", "a", "\ud83d"];
const TEXTS = ["", "a", "bcd", "😀"];

/**
 * Returns a record type with every kind of CRDT field. `nowUs` is the clock of its last-writer-wins register. Every
 * item of its tables and movable lists has a field `text`.
 */
export function recordOf(nowUs: () => number): crdt.RecordType {
  const { crdtMap, crdtRecord, fugueText, integerCodec, movableList, textCodec } = crdt;
  const [register, set] = [crdt.mvRegister(integerCodec), crdt.orSet(integerCodec)];
  const parts = movableList(crdtRecord({ text: fugueText, votes: crdt.pnCounter }));
  return crdtRecord({
    title: fugueText,
    lines: crdt.rgaList(integerCodec),
    code: crdt.identifierText,
    score: crdt.pnCounter,
    views: crdt.gCounter,
    tags: set,
    isOpen: crdt.enableWinsFlag,
    colour: register,
    owner: crdt.lwwRegister({ codec: integerCodec, nowUs, aheadUsMax: 0 }),
    labels: crdtMap(textCodec, crdtMap(textCodec, register.store).store),
    counts: crdtMap(textCodec, crdt.counter.store),
    groups: crdtMap(textCodec, set.store),
    notes: crdt.crdtTable(textCodec, crdtRecord({ text: crdt.rgaText, isDone: crdt.disableWinsFlag, tags: set })),
    cards: movableList(crdtRecord({ text: fugueText, colour: register, parts })),
  });
}

/** Returns the value that an editor's methods show, in the form of a snapshot. */
export function viewOf(editor: Untyped): Untyped {
  const keyed = (keys: string[], get: (key: string) => unknown): Entry[] =>
    keys.map((key) => ({ key, value: editor.has(key) ? viewOf(get(key)) : null }));
  if ("ids" in editor)
    return editor
      .ids()
      .map((id: string) => ({ id: editor.idAt(editor.positionOf(id)), value: viewOf(editor.get(id)) }));
  if ("keys" in editor) return keyed(editor.keys(), editor.get);
  if ("at" in editor) return keyed(Object.keys(editor.read()), editor.at);
  if ("read" in editor) return editor.read();
  return Object.fromEntries(Object.keys(editor).map((field) => [field, viewOf(editor[field])]));
}

/** Returns the result of a call, or "throws" and its error's code or class. */
export function outcomeOf(call: () => unknown): Untyped {
  try {
    return call();
  } catch (error) {
    return `throws ${(error as crdt.CrdtError).code ?? (error as Error).name}`;
  }
}

export class EditorCalls {
  /** The valid calls that were made. */
  readonly calls: Call[] = [];
  /** The text of every call, and its result if it has one. */
  readonly texts: string[] = [];
  /** Describes the first result that differed from the model's, or is null. */
  flaw: string | null = null;
  readonly #random: HostRandom;
  readonly #options: EditOptions;

  constructor(options: EditOptions) {
    this.#random = options.random;
    this.#options = options;
  }

  /**
   * Makes a random edit through `editor`, whose current value is `before`. Returns the value that the model predicts
   * after the edit.
   */
  edit(editor: Untyped, before: Untyped, path: readonly string[]): Untyped {
    const random = this.#random;
    if ("erase" in editor) return this.#editEntries(editor, before, path);
    if ("insert" in editor) return this.#editList(editor, before, path);
    const choose = (choices: Choice[], refusal: Refusal): unknown =>
      this.#choose(editor, before, path, choices, [refusal]);
    // Edits of a large set also go to members in its middle and at its end.
    const number = random.below("has" in editor && before.length > 4 && random.chance(600_000) ? 2 * before.length : 4);
    if ("has" in editor) {
      const others = before.filter((member: number) => member !== number);
      this.expect(editor, path, "has", [number], others.length < before.length);
      const add: Choice = ["add", [number], [...others, number].sort((a, b) => a - b)];
      return choose([add, ["delete", [number], others]], ["add", [0.5], "out-of-range"]);
    }
    if ("set" in editor) {
      const value = typeof before === "boolean" ? number < 2 : number;
      return choose([["set", [value], value]], ["set", ["1"], "out-of-range"]);
    }
    const amount = path[0] === "views" ? number : number - 1;
    if ("add" in editor) return choose([["add", [amount], before + amount]], ["add", [0.5], "out-of-range"]);
    const field = this.#pickPart(Object.keys(before));
    return { ...before, [field]: this.edit(editor[field], before[field], [...path, field]) };
  }

  /** Calls a method of `editor`, and records a mismatch in `flaw` unless the call's result or error is `expected`. */
  expect(editor: Untyped, path: readonly string[], method: string, args: readonly unknown[], expected: unknown): void {
    const outcome = outcomeOf(() => editor[method](...args));
    if (outcome !== expected) this.flaw ??= mismatch(textOf({ path, method, args }), outcome, expected);
  }

  #pickPart<T>(parts: readonly T[]): T {
    return this.#random.chance(750_000) ? parts[this.#options.focus % parts.length]! : this.#random.pick(parts);
  }

  #call(editor: Untyped, path: readonly string[], method: string, ...args: readonly unknown[]): Untyped {
    this.calls.push({ path, method, args });
    this.texts.push(textOf(this.calls.at(-1)!));
    return editor[method](...args);
  }

  #choose(editor: Untyped, before: unknown, path: readonly string[], choices: Choice[], refusals: Refusal[]): unknown {
    if (this.#random.chance(100_000)) {
      const [method, args, code] = this.#random.pick(refusals);
      this.texts.push(`the invalid ${textOf({ path, method, args })}`);
      this.expect(editor, path, method, args, `throws ${code}`);
      return before;
    }
    const [method, args, after] = this.#random.pick(choices);
    this.#call(editor, path, method, ...args);
    return after;
  }

  /** Edits a text or list, and checks where that leaves a cursor. */
  #editList(editor: Untyped, before: Untyped, path: readonly string[]): unknown {
    const random = this.#random;
    const { length } = before;
    const [start, at] = [random.between(0, length), random.between(0, length)];
    const count = random.between(0, Math.min(4, length - start));
    const text = random.pick(TEXTS)[this.#options.isCapital ? "toUpperCase" : "toLowerCase"]();
    const content = typeof before === "string" ? text : [1, 2, 3].slice(random.below(4));
    const side = random.pick(["before", "after", undefined]);
    const cursor = path[0] === "code" ? null : editor.cursorAt(at, side);
    const choices: Choice[] = [
      ["insert", [start, content], before.slice(0, start).concat(content, before.slice(start))],
      ["delete", count === 1 ? [start] : [start, count], before.slice(0, start).concat(before.slice(start + count))],
    ];
    const refusals: Refusal[] = [
      ["insert", [length + 1, content], "out-of-range"],
      ["delete", [start, length - start + 1], "out-of-range"],
      ["push", [7], "out-of-range"],
      ["cursorAt", [length + 1], cursor === null ? "TypeError" : "out-of-range"],
    ];
    const after = this.#choose(editor, before, path, choices, refusals) as string;
    const isShifted = at > start || (at === start && side !== "after");
    const position = isShifted ? Math.max(start, at + after.length - length) : at;
    if (cursor !== null) this.expect(editor, path, "positionOf", [cursor], position);
    return after;
  }

  /** Edits a map, a table or a movable list, or one of its values. */
  #editEntries(editor: Untyped, before: readonly Entry[], path: readonly string[]): unknown {
    const random = this.#random;
    const isList = "ids" in editor;
    if (isList && random.below(before.length + 1) === 0) {
      const position = random.between(0, before.length);
      const id = this.#call(editor, path, "insert", position);
      return before.toSpliced(position, 0, { id, value: emptied(viewOf(editor.get(id))) });
    }
    const name = isList
      ? this.#pickPart(before).id!
      : this.#pickPart([...KEYS, ...before.flatMap(({ key }) => (key!.startsWith("k") ? key! : []))]);
    const entry = before.find(({ id, key }) => (id ?? key) === name);
    const others = before.filter((each) => each !== entry);
    const withValue = (value: unknown): Entry[] =>
      isList
        ? before.map((each) => (each === entry ? { id: name, value } : each))
        : [...others, { key: name, value }].sort((a, b) => compareText(a.key!, b.key!));
    const action = random.below(12);
    if (action < 4) {
      const isBack = this.#remove(editor, path, action === 0 ? "erase" : "delete", name);
      if (!isBack) return others;
      return withValue(action === 0 ? emptied(entry!.value) : entry!.value);
    }
    if (isList && action < 7) {
      const position = random.below(before.length);
      const move: Choice = ["move", [name, position], others.toSpliced(position, 0, entry!)];
      return this.#choose(editor, before, path, [move], [["move", [name, before.length], "out-of-range"]]);
    }
    // Adding an absent key to a table restores the value that it had when it was deleted, so read that value instead of
    // predicting it.
    const inner = "at" in editor ? editor.at(name) : entry ? editor.get(name) : this.#call(editor, path, "add", name);
    const old = entry?.value ?? ("at" in editor ? emptied(viewOf(inner)) : viewOf(inner));
    const value = this.edit(inner, old, [...path, name]);
    const isUnwritten = "at" in editor && entry === undefined && mismatch("", value, old) === null;
    return isUnwritten ? before : withValue(value);
  }

  /**
   * Deletes or erases an entry, and checks that later calls on that entry are refused. Sometimes adds the entry again,
   * and returns true if so.
   */
  #remove(editor: Untyped, path: readonly string[], method: "delete" | "erase", name: string): boolean {
    const text = "get" in editor && editor.has(name) ? editor.get(name).text : null;
    const cursor = text?.cursorAt(0);
    this.#call(editor, path, method, name);
    this.expect(editor, path, "has", [name], false);
    if (text === null) return false;
    this.expect(editor, path, "get", [name], "throws unknown-member");
    this.expect(text, [...path, name, "text"], "push", ["a"], "throws unknown-member");
    if (method === "erase") this.expect(text, [...path, name, "text"], "positionOf", [cursor], null);
    if (method === "erase" && "ids" in editor) this.expect(editor, path, "restore", [name], "throws unknown-member");
    else if (this.#random.chance(250_000)) this.#call(editor, path, "ids" in editor ? "restore" : "add", name);
    return this.calls.at(-1)!.method !== method;
  }
}

function textOf({ path, method, args }: Call): string {
  const shown = args.map((each) => (each instanceof Uint8Array ? "a cursor" : JSON.stringify(each)));
  return `${pathText(path)}.${method}(${shown.join(", ")})`;
}

/** Returns the initial (empty) value of the type that `value` has. */
function emptied(value: Untyped): unknown {
  if (Array.isArray(value)) return [];
  if (typeof value !== "object") return { string: "", number: 0, boolean: false }[typeof value as string];
  return Object.fromEntries(Object.keys(value).map((field) => [field, emptied(value[field])]));
}
