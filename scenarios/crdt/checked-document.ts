/**
 * Wraps a CRDT document and checks every call on it. The call's result and the document's new value must match a
 * model's prediction. The document's events, patches and snapshots must agree with that value.
 */
import type { Host, HostRandom } from "../../sim/host.ts";
import { equalBytes } from "../../systems/kit/bytes.ts";
import * as crdt from "../../systems/crdt/index.ts";
import { type Expect, expectOn, reject, reportCall } from "./observation.ts";
import { type Call, EditorCalls, type Entry, outcomeOf, type Untyped, viewOf } from "./editor-calls.ts";
import { applyPatch, isSame, pathText } from "./plain-copy.ts";

export type Document = crdt.CrdtDocument<crdt.RecordFields>;
/**
 * The parameters of random edits: the field to edit, a number (`focus`) that selects the key or item that most edits go
 * to, and the random generator.
 */
export type Target = { readonly field: string; readonly focus: number; readonly random: HostRandom };
type Cause = { readonly origin: unknown; readonly isLocal: boolean };

export class CheckedDocument {
  readonly name: "main" | "second";
  readonly document: Document;
  readonly expect: Expect;
  /**
   * The encoded changes from this document's events that have not yet been passed to the other document on the same
   * node.
   */
  readonly unsent: Uint8Array[] = [];
  readonly #host: Host;
  readonly #store: crdt.SnapshotStore<crdt.RecordFields>;
  /**
   * Plain copies of the document's value, each kept current by an observer that applies the patches. There are two, to
   * check that an observer can modify the values in its patches without affecting another observer.
   */
  readonly #copies: readonly Untyped[];
  #events: crdt.DocumentEvent[] = [];
  #patchEvents: crdt.PatchEvent[] = [];
  /**
   * The snapshots that two callbacks saw when they were last called: the document's first observer, and the listener of
   * the snapshot store. Both must equal the current snapshot.
   */
  readonly #seen: { observer: unknown; listener: unknown };

  constructor(host: Host, name: "main" | "second", document: Document) {
    this.#host = host;
    this.name = name;
    this.document = document;
    this.expect = expectOn(host, `in the ${name} document, `);
    document.subscribe((event) => this.#events.push(event));
    document.observe((event) => {
      this.#patchEvents.push(event);
      this.#seen.observer = this.value;
    });
    this.#store = new crdt.SnapshotStore(document);
    this.#store.subscribe(() => void (this.#seen.listener = this.value));
    this.#seen = { observer: this.value, listener: this.value };
    this.#copies = [document.read(), document.read()];
    for (const copy of this.#copies) document.observe(({ patches }) => patches.map((each) => applyPatch(copy, each)));
    const cancelled = (): void => reject(host, "document-events", "a cancelled listener was called");
    const stopped = new crdt.SnapshotStore(document);
    stopped.subscribe(cancelled);
    stopped.stop();
    for (const cancel of [document.observe(cancelled), this.#store.subscribe(cancelled)]) cancel();
  }

  /** The document's snapshot. */
  get value(): Untyped {
    return this.#store.snapshot();
  }

  /**
   * Runs an update with up to `countMax` random edits of a field, and perhaps a nested update that throws. Sometimes the
   * whole update throws. Returns the calls that took effect, or null if the update made no change.
   */
  update({ field, focus, random }: Target, origin: unknown, countMax: number): readonly Call[] | null {
    const { document, value: before } = this;
    const version = document.version();
    const options = { random, focus, isCapital: this.name === "second" };
    const model = new EditorCalls(options);
    let expected = before[field];
    const edit = (editors: Untyped): void => {
      expected = model.edit(editors[field], expected, [field]);
    };
    const fail = (editors: Untyped): never => {
      new EditorCalls(options).edit(editors[field], expected, [field]);
      throw new RangeError("This update throws on purpose.");
    };
    const isFailing = random.chance(50_000);
    const editAll = (editors: Untyped): unknown => {
      for (let count = random.between(1, countMax); count > 0; count--) {
        if (random.chance(100_000)) document.update(edit, { origin: "nested" });
        else edit(editors);
        if (random.chance(100_000)) model.expect(document, ["document"], "update", [fail], "throws RangeError");
      }
      model.expect(document, ["document"], "observe", [fail], "throws TypeError");
      model.expect(this.#store, ["store"], "snapshot", [], before);
      return isFailing ? fail(editors) : "done";
    };
    const text = (): string => `update(${model.texts.join("; ")})`;
    const outcome = this.call(text, { origin, isLocal: true }, () => document.update(editAll, { origin }));
    reject(this.#host, "document-editors", model.flaw);
    this.expect("document-editors", "the outcome of update", outcome, isFailing ? "throws RangeError" : "done");
    this.expect("document-editors", "the value", this.value, isFailing ? before : { ...before, [field]: expected });
    if (isFailing) this.#checkField(field);
    return equalBytes(version, document.version()) ? null : model.calls;
  }

  /**
   * Passes bytes to the document's `receive`, and returns its result or a description of its error. `what` names the
   * bytes in reports.
   */
  receive(what: string, bytes: Uint8Array | ArrayBuffer): unknown {
    const origin = { what };
    const receive = (): boolean => this.document.receive(bytes, { origin });
    return this.call(() => `receive(${what})`, { origin, isLocal: false }, receive);
  }

  /**
   * Runs `call` on the document, and checks the resulting events, patches and snapshot. The events must have the
   * `origin` and `isLocal` of `cause`. Returns the call's result, or a description of its error.
   */
  call(text: () => string, cause: Cause, call: () => unknown): unknown {
    const { document, value: before } = this;
    const version = document.version();
    const outcome = outcomeOf(call);
    const changed = Object.keys(before).filter((field) => !isSame(before[field], this.value[field]));
    reportCall(this.#host, () => {
      const values = changed.map((field) => `; ${field} is ${JSON.stringify(document.read()[field])}`);
      return `calls ${text()} on the ${this.name} document: ${outcome}${values.join("")}`;
    });
    const [events, patchEvents] = [this.#events.splice(0), this.#patchEvents.splice(0)];
    this.unsent.push(...events.map(({ changes }) => changes));
    const named = new Set(events.flatMap(({ fields }) => fields));
    const isChanged = !equalBytes(version, document.version());
    const isRefused = String(outcome).startsWith("throws") && outcome !== "throws AggregateError";
    const flaws = {
      "had an effect, although it was refused": isRefused && (cause.isLocal ? changed.length > 0 : isChanged),
      "had an event, but no effect": !isChanged && events.length + patchEvents.length > 0,
      "had no event": isChanged && cause.isLocal && events.length === 0,
      "had an event without patches": patchEvents.some(({ patches }) => patches.length === 0),
      "had an event with another origin": [...events, ...patchEvents].some(({ origin }) => origin !== cause.origin),
      "had an event with a wrong isLocal": [...events, ...patchEvents].some(({ isLocal }) => isLocal !== cause.isLocal),
      "changed a field that no event names": changed.some((field) => !named.has(field)),
    };
    for (const [flaw, isPresent] of Object.entries(flaws))
      if (isPresent) reject(this.#host, "document-events", `in the ${this.name} document, ${text()} ${flaw}`);
    for (const field of named) this.#checkField(field);
    const { value } = this;
    this.expect("document-snapshots", "what the listeners saw", this.#seen, { observer: value, listener: value });
    const patches = patchEvents.flatMap((event) => event.patches);
    reject(this.#host, "document-snapshots", flawOfSnapshot(value, before, patches, []));
    return outcome;
  }

  /**
   * Checks that a field has the same value in the document, in its snapshot, and in the copies that are maintained from
   * patches.
   */
  #checkField(field: string): void {
    const editor = (this.document.fields as Untyped)[field];
    const read = editor.read();
    for (const copy of this.#copies) this.expect("document-patches", `the patched copy of ${field}`, copy[field], read);
    this.expect("document-snapshots", `the snapshot of ${field}`, this.value[field], viewOf(editor));
  }
}

/**
 * Describes a part of a snapshot that is not frozen, whose `get` is wrong, or that is a new object although no patch
 * concerns it. `patches` are those at or below `path`. Returns null if there is no such part.
 */
function flawOfSnapshot(part: Untyped, old: unknown, patches: readonly crdt.Patch[], path: string[]): string | null {
  if (part === old || typeof part !== "object") return null;
  const where = `the snapshot of ${pathText(["document", ...path])}`;
  if (!Object.isFrozen(part)) return `${where} is not frozen`;
  if (old !== undefined && patches.length === 0) return `${where} is a new object, although it has no patch`;
  const own = patches.filter((patch) => patch.path.length === path.length);
  const olds = new Map(own.some((patch) => "value" in patch) ? [] : partsOf(old));
  for (const patch of own) for (const id of (patch as crdt.SplicePatch).insertedIds ?? []) olds.delete(id);
  for (const [name, inner] of partsOf(part)) {
    if ("get" in part && part.get(name) !== inner) return `${where} has a wrong result of get(${JSON.stringify(name)})`;
    const inside = patches.filter((patch) => namesOf(patch)[path.length] === name);
    const flaw = flawOfSnapshot(inner, olds.get(name), inside, [...path, name]);
    if (flaw !== null) return flaw;
  }
  return null;
}

/** Returns the fields, entries or items of a snapshot by their names. */
function partsOf(part: unknown): [string, unknown][] {
  if (!Array.isArray(part)) return Object.entries(part ?? {});
  return part.flatMap((entry: Entry) => (typeof entry === "object" ? [[entry.id ?? entry.key!, entry.value]] : []));
}

/** Returns a patch's path with the ids of items instead of their positions. */
function namesOf({ path, ids = [] }: crdt.Patch): string[] {
  let count = 0;
  return path.map((step) => (typeof step === "number" ? ids[count++]! : step));
}
