/**
 * Follows the states that hosts expose. A boot passes a function to `observe("state", …)`, and that function is read
 * again after the boot's events. Each change is recorded in the trace.
 */
import { runAs } from "../../runtime/guards/guards.ts";
import { STATE, STATE_CHANGE } from "../../sim/channel.ts";
import type { Control } from "../../sim/control.ts";
import type { HostGlobals } from "../../sim/engine.ts";
import type { Incarnation } from "../../sim/kernel.ts";
import { globalsOf } from "../definition/under-guards.ts";
import { describeThrown } from "../place.ts";
import { addChanges, type Changes, Copier, type Copy, NotData, sizeOf, valueIn } from "./copies.ts";

/** The function with which one boot exposes its state. */
type Reader = {
  readonly boot: Incarnation;
  /** The guarded globals under which `read` runs. They have the host's clocks, but cannot affect the run. */
  readonly globals: HostGlobals;
  read: unknown;
  /** True once `read` has returned a state. Until then it may throw, because the program is still starting. */
  hasState: boolean;
  /** The boot's first event that no copy of its state reflects, and the first that no whole copy does. */
  unread?: Moment | undefined;
  uncopied?: Moment | undefined;
};

type Moment = { readonly event: number; readonly timeUs: number };

export class HostStates {
  readonly copier: Copier = new Copier();
  /** The latest state of each host that has had one. */
  readonly latest: Map<string, Copy> = new Map();
  /** The hosts whose state has changed since the invariant checker last cleared this set. */
  readonly changed: Set<string> = new Set();
  /** The hosts that have exposed the first state of a new boot since the invariant checker last cleared this set. */
  readonly started: Set<string> = new Set();
  /** Maps a host to the last error of its state function, if that function has thrown at every call in this boot. */
  readonly startErrors: Map<string, string> = new Map();
  /** The error message if a state was not plain data, or its function threw after it had once worked. Else null. */
  mistake: string | null = null;
  readonly #control: Control;
  /** The path under which the trace records the states: the name of a composition's part, or else empty. */
  readonly #root: string;
  readonly #readers: Map<string, Reader> = new Map();
  /** The readers whose host has executed an event since they were last read. */
  readonly #stale: Set<Reader> = new Set();
  /** The readers whose latest state is a partial copy (copies.ts). */
  readonly #partial: Set<Reader> = new Set();

  constructor(control: Control, root: string) {
    this.#control = control;
    this.#root = root;
  }

  /** Registers the state that a boot exposes. `read` is a function that returns the state, or the state itself. */
  expose(boot: Incarnation, read: unknown): void {
    const known = this.#readers.get(boot.hostName);
    if (known?.boot === boot) {
      known.read = read;
      return;
    }
    const { wallUs, monotonicUs } = boot.globals!; // Every boot of a machine has globals.
    const globals = { ...globalsOf(`the state of ${boot.hostName}`, "", STATE), wallUs, monotonicUs };
    this.#readers.set(boot.hostName, { boot, globals, read, hasState: false });
  }

  /**
   * Marks a boot's state as outdated, because the boot has executed an event. Returns true if that state has never been
   * read successfully. The caller must then call `refresh` at once.
   */
  touch(boot: Incarnation): boolean {
    const reader = this.#readers.get(boot.hostName);
    if (reader?.boot !== boot) return false;
    this.#stale.add(reader);
    const { world } = this.#control;
    if (world.isTracing) {
      reader.unread ??= { event: world.eventCount, timeUs: world.nowUs };
      reader.uncopied ??= reader.unread;
    }
    return !reader.hasState;
  }

  /** True if a host has executed an event since its state was last read. */
  get isStale(): boolean {
    return this.#stale.size > 0;
  }

  /** Reads the state of each host that has executed an event since it was last read, or completes a partial copy. */
  refresh(isPartial: boolean): void {
    if (!isPartial) this.#outdatePartial();
    if (this.#stale.size === 0) return;
    this.copier.isPartial = isPartial;
    for (const reader of this.#stale) {
      this.mistake ??= this.#read(reader);
      if (isPartial) this.#partial.add(reader);
    }
    this.copier.isPartial = false;
    this.#stale.clear();
  }

  /** Makes partial copies include these fields, from the next `refresh` on. Returns false if they already do. */
  include(fields: readonly string[]): boolean {
    const { wanted } = this.copier;
    if (fields.every((field) => wanted.has(field))) return false;
    for (const field of fields) wanted.add(field);
    this.#outdatePartial();
    return true;
  }

  #outdatePartial(): void {
    if (this.#partial.size === 0) return;
    for (const reader of this.#partial) this.#stale.add(reader);
    this.#partial.clear();
  }

  /** Returns the name and the size of the largest field that partial copies include. A state may be a single field. */
  largestRead(): { readonly name: string; readonly size: number } {
    const fields = [...this.latest].flatMap(([host, state]) => {
      if (typeof state !== "object" || state?.shape !== "Object")
        return { name: `the state of ${host}`, size: sizeOf(state) };
      const { keys, items } = state;
      return keys.flatMap((key, i) =>
        this.copier.skips(key, items[i]) ? [] : { name: `${key}`, size: sizeOf(items[i]) },
      );
    });
    return fields.reduce((most, each) => (each.size > most.size ? each : most), { name: "the state", size: 0 });
  }

  /**
   * Reads the last state of a host at the moment at which it goes down. That may be in the middle of an event, such as
   * after it has sent a reply. Changes that the rest of that event makes must not appear in the state.
   */
  end(host: string): void {
    const reader = this.#readers.get(host);
    if (reader === undefined) return;
    this.#read(reader);
    this.#stale.delete(reader);
    this.#partial.delete(reader);
    this.#readers.delete(host);
    if (this.latest.has(host)) this.startErrors.delete(host);
  }

  /** Returns the hosts whose latest state is from a boot that has ended. */
  down(): string[] {
    return [...this.latest.keys()].filter((host) => this.#readers.get(host)?.hasState !== true);
  }

  /** Reads one host's state into `latest`. Returns an error message for the user if that fails, and otherwise null. */
  #read(reader: Reader): string | null {
    const { boot, globals, read, hasState } = reader;
    const host = boot.hostName;
    const before = this.latest.get(host);
    const since = (this.copier.isPartial && reader.unread) || reader.uncopied;
    reader.unread = undefined;
    if (!this.copier.isPartial) reader.uncopied = undefined;
    let state: Copy;
    try {
      state = runAs(globals, () => this.copier.copy(typeof read === "function" ? read() : read, before));
    } catch (error) {
      if (error instanceof NotData) return `the state of ${host} ${error.message}. Expose only its data.`;
      const text = `the function that exposes the state of ${host} threw ${describeThrown(error)}`;
      if (hasState) return text;
      this.startErrors.set(host, text);
      return null;
    }
    if (hasState ? Object.is(state, before) : state === undefined) return null;
    reader.hasState = true;
    this.startErrors.delete(host);
    this.latest.set(host, state);
    this.changed.add(host);
    if (!hasState) this.started.add(host);
    if (this.#control.world.isTracing) this.#trace(boot, hasState ? before : undefined, state, since);
    return null;
  }

  /** Records the changes of a state. `since` is the first event that may have made them. */
  #trace({ hostName, number, hostIndex }: Incarnation, before: Copy, after: Copy, since: Moment | undefined): void {
    const { world } = this.#control;
    const changes: Changes = { changed: new Map(), removed: [] };
    addChanges(changes, this.#root, before, after);
    const { changed, removed } = changes;
    if (changed.size + removed.length === 0) return;
    const fields = { ...Object.fromEntries(changed), ...(removed.length > 0 && { $removed: removed }) };
    const late = since !== undefined && since.event !== world.eventCount && { $sinceUs: since.timeUs };
    world.trace("host.observe", hostName, { ...fields, ...late, observed: STATE });
    for (const observer of world.topic(STATE_CHANGE).observers) observer(hostName, number, valueIn(after), hostIndex);
  }
}
