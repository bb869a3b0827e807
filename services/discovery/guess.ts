/** A guess at the body of one request, which is corrected after each failed attempt. */
import type { PlainJson } from "../../checkers/history.ts";
import type { FieldError } from "./field-errors.ts";
import type { Field, Hint } from "./hints.ts";
import { withPairs } from "./lists.ts";
import type { Reads } from "./reads.ts";
import { isHarmless, isVague, OWN_ID, REFERRING, type ValueSource, valuesOf } from "./values.ts";
import { plain, wordsOf } from "./words.ts";

/**
 * A field of the guessed body. `skipped` counts its candidate values that have failed. A field with no candidate left
 * is not sent.
 */
type Slot = Field & { readonly skipped: number; readonly isRequired?: boolean };

const FIELDS_MAX = 60;
const DEPTH_MAX = 5;
const CHOICES_MAX = 6;
const OMITTED = 1_000;
/** Maximum number of values tried for a field when no error message says which value it needs. */
const BLIND_VALUES_MAX = 3;
const UNDEFINED = /Cannot (?:read propert(?:ies of undefined \(reading|y)|destructure property) '(\w+)'/;

export class Guess {
  readonly #supply: ValueSource;
  readonly #likely: (name: string) => Hint;
  /** The fields of the body by dotted path, parents first. */
  #slots: Map<string, Slot> = new Map();

  constructor(fields: readonly Field[], supply: ValueSource, likely: (name: string) => Hint) {
    this.#supply = supply;
    this.#likely = likely;
    this.add(fields);
  }

  get body(): PlainJson {
    return this.#rendered([], this.#slots.get("")?.hint.type === "array" ? [] : {});
  }

  /** The fields that the body currently contains, with what has been learned about their types. */
  get fields(): Field[] {
    return this.#sent().map(({ path, hint }) => {
      const value = this.#valueOf(this.#slots.get(path.join("."))!);
      return { path, hint: typeof value === "object" ? { type: Array.isArray(value) ? "array" : "object" } : hint };
    });
  }

  /** True if the body contains no scalar value, only objects and arrays. */
  get isEmpty(): boolean {
    return this.size === 0;
  }

  /** The number of scalar values in the body. */
  get size(): number {
    return this.#sent().filter((slot) => typeof this.#valueOf(slot) !== "object").length;
  }

  /** For each enum field in the body, its dotted path and the allowed values other than the current value. */
  get choices(): [string, PlainJson[]][] {
    return this.#sent().flatMap((slot): [string, PlainJson[]][] => {
      const name = slot.path.findLast((part) => part !== "0") ?? "";
      const value = this.#valueOf(slot)!;
      if (typeof value !== "string" || !/^[\w -]+$/.test(value)) return [];
      const all = slot.hint.choices ?? this.#likely(name).choices ?? this.#supply.choicesOf(name, false);
      const others = all.filter((each) => each !== value).slice(0, CHOICES_MAX);
      return all.includes(value) && others.length > 0 ? [[slot.path.join("."), others]] : [];
    });
  }

  get paired(): PlainJson {
    return withPairs(
      this.body,
      (path) => this.#slots.get(path.join("."))?.hint.choices ?? this.#supply.known(path).values,
    );
  }

  /**
   * Returns the optional fields worth adding: those that the service tried to read, except ids that would have to be
   * invented, and one member for each empty object.
   */
  absent({ paths }: Reads): Field[] {
    const sent = new Set(this.#sent().map(({ path }) => path.join(".")));
    const read = paths.filter((path) => !sent.has(path.join("."))).map((path) => ({ path, hint: {}, skipped: 0 }));
    const emptyObjects = this.#sent().filter(
      (slot) => JSON.stringify(this.#valueOf(slot)) === "{}" && !this.#hasChildren(slot),
    );
    return [
      ...read.filter((slot) => isHarmless(slot.path.at(-1)!, this.#valueOf(slot))),
      ...emptyObjects.map(({ path }) => ({ path: [...path, "key$id"], hint: { choices: ["value"] } })),
    ];
  }

  /**
   * Adds fields to the body, even fields that were dropped earlier. Returns a function that undoes this and all later
   * changes.
   */
  extend(fields: readonly Field[]): () => void {
    const base = new Map(this.#slots);
    for (const { path } of fields) this.#slots.delete(path.join("."));
    this.add(fields);
    return () => {
      this.#slots = base;
    };
  }

  has(path: readonly string[]): boolean {
    return this.#slots.has(path.join("."));
  }

  add(fields: readonly Field[]): void {
    for (const { path, hint } of fields) this.#put(path, hint);
  }

  /** Adds the fields that the service tried to read. Returns true if the body changed. */
  learn({ paths, isListed }: Reads, isAccepted = false): boolean {
    const before = JSON.stringify(this.body);
    const isBelow = (parent: readonly string[], path: readonly string[]): boolean =>
      path.length > parent.length && parent.every((part, i) => part === path[i]);
    // If a field was sent as an empty object and the service read no member of it, the field is a plain value. Move on
    // to its next candidate.
    for (const slot of this.#sent()) {
      const isRead = paths.some((path) => path.join(".") === slot.path.filter((part) => part !== "0").join("."));
      const isUnopened =
        JSON.stringify(this.#rendered(slot.path, this.#valueOf(slot)!)) === "{}" &&
        !paths.some((path) => isBelow(slot.path, path));
      // Trust this only if the request succeeded or this field was read last. Otherwise the service may have rejected
      // another field before it opened this one.
      const wasReached = isAccepted || paths.at(-1)?.join(".") === slot.path.join(".");
      if (isRead && wasReached && isUnopened && !isListed && slot.hint.type === undefined) this.#skip(slot);
    }
    for (const path of paths) this.#put(path, {});
    return JSON.stringify(this.body) !== before;
  }

  /**
   * If the service read only one top-level field, and that looks like a wrapper (`{ user: … }`), moves all other fields
   * into it. Returns true if it did.
   */
  wrap({ paths }: Reads): boolean {
    const [name, other] = new Set(paths.map(([first]) => first!));
    const loose = [...this.#slots.values()].filter(({ path }) => path.length > 0 && path[0] !== name);
    if (name === undefined || other !== undefined || loose.length === 0 || !this.#supply.isWrapper(name)) return false;
    for (const { path } of loose) this.#slots.delete(path.join("."));
    for (const { path, hint } of loose) this.#put([name, ...path], hint);
    return true;
  }

  /**
   * Changes the fields that validation errors blame. `sentAs` turns a value's template into the text that was sent.
   * Returns true if the body changed.
   */
  correct(fieldErrors: readonly FieldError[], reads: Reads, sentAs: (template: string) => string): boolean {
    const before = JSON.stringify(this.body);
    const sent = new Map(this.#sent().map((slot) => [slot.path.join("."), JSON.stringify(this.#valueOf(slot))]));
    const blamed = new Set<string>();
    for (const fieldError of fieldErrors) {
      this.#open(fieldError.message, reads);
      for (const path of this.#placesOf(fieldError, sentAs)) {
        const slot = this.#put(path, fieldError.hint);
        if (slot === undefined) continue;
        const key = path.join(".");
        if (fieldError.verdict === "unwanted") this.#slots.set(key, { ...slot, skipped: OMITTED });
        else if (sent.has(key)) blamed.add(key);
        else this.#slots.set(key, { ...slot, isRequired: true, skipped: slot.isRequired ? slot.skipped : 0 });
      }
    }
    for (const key of blamed) {
      const slot = this.#slots.get(key)!;
      // Keep a client-generated id if a field with the value 1 is blamed too, because that number is more likely to be
      // wrong.
      if (OWN_ID.test(key) && [...blamed].some((other) => other !== key && sent.get(other) === "1") && !slot.hint.type)
        continue;
      const hasBlamedChild = [...this.#slots.keys()].some(
        (other) => other.startsWith(`${key}.`) && (blamed.has(other) || !sent.has(other)),
      );
      if (JSON.stringify(this.#valueOf(slot)) === sent.get(key) && !hasBlamedChild) this.#skip(slot);
    }
    return JSON.stringify(this.body) !== before;
  }

  /**
   * For an error that names no field: applies one candidate change to the body before each `yield`. Restores the body
   * if the caller iterates to the end.
   */
  *variations({ paths }: Reads): Generator<void> {
    const base = this.#slots;
    const order = paths.map((path) => path.join("."));
    const leaves = this.#sent()
      .filter((slot) => typeof this.#valueOf(slot) !== "object" || slot.hint.type === undefined)
      .filter(({ path }) => this.#supply.known(path).isFinal !== true && !/^e-?mail$/i.test(path.at(-1)!))
      .sort((x, y) => order.indexOf(y.path.join(".")) - order.indexOf(x.path.join(".")));
    const isSuspect = ({ path, hint }: Slot): boolean => isVague(path.at(-1)!, hint) || REFERRING.test(path.at(-1)!);
    const suspects = leaves.filter((slot) => isSuspect(slot) && !this.#hasChildren(slot));
    const omitted = (slot: Slot): Slot => ({ ...slot, skipped: OMITTED });
    const moved = (slots: readonly Slot[], by: number): Slot[][] =>
      slots.filter((slot) => !this.#hasChildren(slot)).map((slot) => [{ ...slot, skipped: slot.skipped + by }]);
    const typed = (type: NonNullable<Hint["type"]>): Slot[][] =>
      suspects.filter(({ hint }) => hint.type === undefined).map((slot) => [{ ...slot, skipped: 0, hint: { type } }]);
    const changes = [
      suspects.filter(({ isRequired }) => !isRequired).map(omitted),
      ...[...base.values()].flatMap((slot) =>
        (this.#supply.known(slot.path).others ?? []).map((each) => [
          { ...slot, skipped: 0, hint: { choices: [each] } },
        ]),
      ),
      ...typed("number"),
      ...moved(leaves, 1),
      ...leaves.filter(({ isRequired }) => !isRequired).map((slot) => [omitted(slot)]),
      ...typed("object"),
      ...Array.from({ length: BLIND_VALUES_MAX - 1 }, (_, i) => moved(leaves, i + 2)).flat(),
    ];
    const seen = new Set([JSON.stringify(this.body)]);
    for (const change of changes) {
      this.#slots = new Map([...base, ...change.map((slot) => [slot.path.join("."), slot] as const)]);
      const text = JSON.stringify(this.body);
      if (!seen.has(text) && !this.isEmpty) yield;
      seen.add(text);
    }
    this.#slots = base;
  }

  /**
   * Learns from the message of a TypeError, such as "Cannot read properties of undefined", that a field must be an
   * object or an array. Unless the message names the field, it is the missing field that the service read last.
   */
  #open(message: string, { paths }: Reads): void {
    const property = UNDEFINED.exec(message)?.[1];
    const iterated = /(\w+)(?:\.(?:map|forEach|filter|reduce|every|some|join) is not a function| is not iterable)/.exec(
      message,
    )?.[1];
    const list = [...this.#slots.values()].find(({ path }) => path.at(-1) === iterated);
    if (list !== undefined) this.#put(list.path, { type: "array" });
    if (property === undefined || property in String.prototype || paths.length === 0) return;
    const last = paths.at(-1)!;
    if (!/^\w+$/.test(property) || this.#slots.has(last.join("."))) return;
    if (property in Array.prototype) this.#put(last, { type: "array" });
    else this.#put([...last, property], {});
  }

  /** Returns the paths of the body fields that a validation error is about. */
  #placesOf({ path, message, verdict }: FieldError, sentAs: (template: string) => string): (readonly string[])[] {
    const slots = [...this.#slots.values()].filter((slot) => slot.path.length > 0);
    if (path.length > 0) {
      const endsAlike = (slot: Slot): boolean => plain(slot.path.slice(-path.length).join()) === plain(path.join());
      const same = slots.find((slot) => slot.path.join(".") === path.join(".")) ?? slots.find(endsAlike);
      const [only, second] = slots.filter((slot) => slot.path.length === 1);
      const isWrapped = only !== undefined && second === undefined && JSON.stringify(this.#valueOf(only)) === "{}";
      return [
        same?.path ??
          (isWrapped &&
          path.length === 1 &&
          verdict === "missing" &&
          only.hint.type !== "array" &&
          this.#supply.isWrapper(only.path[0]!)
            ? [...only.path, ...path]
            : path),
      ];
    }
    const leaves = this.#sent().filter((slot) => !this.#hasChildren(slot));
    const quoted = leaves.filter((slot) => message.includes(`"${sentAs(String(this.#valueOf(slot)))}"`));
    if (quoted.length > 0) return quoted.map((slot) => slot.path);
    const words = ` ${wordsOf(message)} `;
    const isMentioned = ({ path: own }: Slot): boolean => {
      const name = wordsOf(own.at(-1)!);
      return name !== "0" && [name, plain(name), name.replace(/ id$/, "")].some((each) => words.includes(` ${each} `));
    };
    return leaves.filter(isMentioned).map((slot) => slot.path);
  }

  /**
   * Adds or updates a field, and its parents. A changed hint restarts the search for the field's value. Returns
   * undefined if the field cannot be added, as when the body is too large.
   */
  #put(path: readonly string[], hint: Hint): Slot | undefined {
    const key = path.join(".");
    const old = this.#slots.get(key);
    if (old === undefined && (this.#slots.size >= FIELDS_MAX || path.length > DEPTH_MAX || path.includes("__proto__")))
      return undefined;
    if (path.length > 1) this.#put(path.slice(0, -1), { type: path.at(-1) === "0" ? "array" : "object" });
    // A message about a length limit suggests a string, but is weak evidence, so it does not override a known type.
    const keepsType = old?.hint.type !== undefined && hint.type === "string" && (hint.min ?? hint.max) !== undefined;
    const merged = { ...old?.hint, ...hint, ...(keepsType ? { type: old.hint.type! } : {}) };
    const isSame = old !== undefined && JSON.stringify(merged) === JSON.stringify(old.hint);
    const slot = isSame ? old : { ...old, path, hint: merged, skipped: old?.skipped === OMITTED ? OMITTED : 0 };
    this.#slots.set(key, slot);
    return slot;
  }

  #skip(slot: Slot): void {
    const isLast = this.#valueOf({ ...slot, skipped: slot.skipped + 1 }) === undefined;
    const isHopeless = slot.skipped + 1 >= BLIND_VALUES_MAX && !slot.isRequired && slot.hint.choices === undefined;
    if (isLast && slot.isRequired) return;
    this.#slots.set(slot.path.join("."), { ...slot, skipped: isHopeless ? OMITTED : slot.skipped + 1 });
  }

  #valueOf({ path, hint, skipped }: Slot): PlainJson | undefined {
    const name = path.findLast((part) => part !== "0") ?? "";
    return valuesOf(path, hint, this.#likely(name), this.#supply)[skipped];
  }

  #hasChildren({ path }: Slot): boolean {
    return this.#sent().some((other) => other.path.slice(0, -1).join(".") === path.join("."));
  }

  #sent(): Slot[] {
    const open = new Set([""]);
    return [...this.#slots].flatMap(([key, slot]) => {
      const value = key === "" || !open.has(slot.path.slice(0, -1).join(".")) ? undefined : this.#valueOf(slot);
      if (typeof value === "object") open.add(key);
      return value === undefined ? [] : [slot];
    });
  }

  #rendered(path: readonly string[], value: PlainJson): PlainJson {
    if (typeof value !== "object") return value;
    if (Array.isArray(value) && !this.#slots.has([...path, "0"].join(".")) && path.length < DEPTH_MAX)
      this.#slots.set([...path, "0"].join("."), { path: [...path, "0"], hint: {}, skipped: 0 });
    const members = [...this.#slots.values()]
      .filter((slot) => slot.path.length === path.length + 1 && slot.path.slice(0, -1).join(".") === path.join("."))
      .filter((slot) => (slot.path.at(-1) === "0") === Array.isArray(value))
      .flatMap((slot) => {
        const own = this.#valueOf(slot);
        return own === undefined ? [] : [[slot.path.at(-1)!, this.#rendered(slot.path, own)] as const];
      });
    return Array.isArray(value) ? members.map(([, each]) => each) : Object.fromEntries(members);
  }
}
