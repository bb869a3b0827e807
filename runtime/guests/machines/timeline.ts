/**
 * Orders the file calls of the processes of one machine.
 *
 * JavaScript cannot be suspended between two blocking calls, so a process makes all the calls of a callback at once. An
 * overlay of the disk (a `View`) answers them. They get simulated times in the future, and are queued here. A process
 * that runs later inserts its calls between them. A call may be inserted only where every later call still returns what
 * its program has already seen. Otherwise it moves behind the first call that would differ, as if its process had been
 * preempted. At its time, each call is performed on the disk, and must return the same result there. This checks that
 * every run is one serial history of system calls. reordering.ts describes how a rerun tries the other order of two
 * conflicting calls.
 */
import type { FileSystem } from "../../../sim/disk/file-system.ts";
import type { SymbolicLink } from "../../../sim/disk/metadata.ts";
import type { Operation } from "../../../sim/disk/service-queue.ts";
import type { CallScheduler, SystemCall, SystemFiles } from "../../../sim/disk/system-calls.ts";
import { DiskError } from "../../../sim/host.ts";
import type { Incarnation } from "../../../sim/kernel.ts";
import { SimulationError, type World } from "../../../sim/world.ts";
import type { Placement, Reordering } from "./reordering.ts";
import {
  type Cell,
  diskTarget,
  filesOver,
  findingOf,
  firstDifference,
  isChange,
  mainSteps,
  NEEDS_DISK,
  pathOf,
  record,
  type Step,
  type Target,
  viewTarget,
} from "./steps.ts";

/**
 * The maximum number of pending file calls. Inserting a call repeats all pending calls, so beyond this number the
 * oldest are applied to the disk early.
 */
const WAITING_MAX = 128;

type Entry = Placement & {
  /** The name of the call and its path, for messages. */
  readonly call: string;
  /** The sequence number of this file call, in the order in which the programs made their calls. */
  readonly order: number;
  /** The time at which the callback that made this call first changed a file. Infinity if it had not yet done so. */
  readonly changedUs: number;
  /** The file calls that programs made after this call, but that are placed before it in the timeline. */
  readonly overtaking: Placement[];
  /** An upper bound on the pages of the disk that the call can occupy. */
  readonly pages: number;
  /**
   * Performs the call's operations on the disk, and returns the first whose result differs from the predicted one. Null
   * for a call that a rerun has inserted in advance, and that its program has not made yet.
   */
  readonly perform: ((steps: readonly Step[]) => Step | undefined) | null;
};

/**
 * The number of file calls that a boot has made, and the last event in which it changed a file. `changedUs` is the time
 * of the first change in that event.
 */
type Caller = { calls: number; event: number; changedUs: number };

/** The services that a `Timeline` needs from its machine in order to schedule file calls. */
export type TimelineParts = {
  readonly world: World;
  readonly files: FileSystem;
  readonly reordering: Reordering;
  /**
   * Returns false while a disk fault or damaged data may change the result of a file call. An overlay of the disk
   * cannot predict such results.
   */
  readonly isFaultless: () => boolean;
  readonly preemptionUs: CallScheduler["preemptionUs"];
  /**
   * Blocks a process until the simulated time `atUs`, and makes the machine call `commit` when the simulation reaches
   * that time.
   */
  readonly waitUntil: (owner: Incarnation, atUs: number) => void;
  /** Wraps the disk, to report the changes that take effect on it. */
  readonly watched: (disk: SystemFiles) => SystemFiles;
  /**
   * Called for each file call that is added to the pending calls. `isLast` is true if no other process has a later call
   * pending.
   */
  readonly onPlaced: (operation: Operation, steps: readonly Step[], isLast: boolean) => void;
};

export class Timeline implements CallScheduler {
  readonly preemptionUs: CallScheduler["preemptionUs"];
  /** The time of the latest call that has taken effect on the disk. No call can be placed before it. */
  doneUs = 0;
  readonly #parts: TimelineParts;
  readonly #waiting: Entry[] = [];
  /**
   * A cached overlay of the disk with all pending calls applied, or null. A call that comes after all of them uses this
   * cache, instead of repeating them.
   */
  #last: Target | null = null;
  /**
   * The number of calls that the cached overlay `#last` has answered. The overlay grows with each call, so it is
   * rebuilt after `WAITING_MAX` of them.
   */
  #lastCalls = 0;
  #isInView = false;
  readonly #callers: WeakMap<Incarnation, Caller> = new WeakMap();
  #placed = 0;

  constructor(parts: TimelineParts) {
    this.#parts = parts;
    this.preemptionUs = parts.preemptionUs;
    parts.files.beforeInstall = () => {
      if (this.#isInView) throw NEEDS_DISK;
      this.flush();
    };
  }

  place<T>(operation: Operation, call: SystemCall<T>, disk: SystemFiles): T {
    const { world, isFaultless, waitUntil, watched, reordering } = this.#parts;
    const owner = operation.incarnation;
    const target = diskTarget(watched(disk));
    this.commit(world.nowUs);
    if (reordering.isDiscarded) throw this.#discard();
    const caller = this.#callers.get(owner) ?? { calls: 0, event: -1, changedUs: 0 };
    this.#callers.set(owner, caller);
    const id = `${owner.hostName}/${owner.number}/${++caller.calls}`;
    if (owner.isAlive && isFaultless()) {
      const restore = call.save?.();
      try {
        return this.#placeInView(id, operation, call, disk, target, restore);
      } catch (error) {
        if (error !== NEEDS_DISK) throw error;
        restore?.();
      }
    }
    this.flush();
    if (reordering.isDiscarded) throw this.#discard();
    waitUntil(owner, this.doneUs);
    this.doneUs = Math.max(this.doneUs, owner.isAlive ? (owner.busyUntilUs ?? 0) : 0);
    return call.work(filesOver((verb, args) => target({ verb, args }), disk));
  }

  isForeseen(host?: string): boolean {
    if (this.#parts.reordering.wanted === null) return false;
    return this.#waiting.some((entry) => entry.perform === null && (host === undefined || entry.host === host));
  }

  flush(): void {
    this.commit(Number.POSITIVE_INFINITY);
  }

  /**
   * Applies the pending file calls up to `untilUs` to the disk. Throws SimulationError if a call's result differs from
   * the one that its program has already received.
   */
  commit(untilUs: number): void {
    const waiting = this.#waiting;
    while (waiting.length > WAITING_MAX || (waiting.length > 0 && waiting[0]!.atUs <= untilUs)) {
      const { atUs, host, steps, perform } = waiting[0]!;
      // Stop at a call that a rerun has inserted in advance, and that its program has not made yet. If the call's time
      // has already passed, the program has taken another path, so discard the rerun.
      if (perform === null) return void (atUs === untilUs || this.#discard());
      waiting.shift();
      this.doneUs = atUs;
      const wrong = perform(steps);
      if (wrong === undefined) continue;
      if (this.#parts.reordering.wanted !== null) return void this.#discard();
      const call = `${wrong.verb} of ${pathOf(wrong)} by ${host}`;
      throw new SimulationError(`The ${call} returned something else on the disk. This is a bug in Seedbed.`);
    }
  }

  /** Returns the text that a file will have after all waiting calls, or undefined. The module loader reads with it. */
  peek(path: string): string | undefined {
    const view = this.#viewAfterAll();
    try {
      const file = view({ verb: "open", args: [path, { create: false, exclusive: false }] });
      return Buffer.from(view({ verb: "read", args: [file, 0, Number.MAX_SAFE_INTEGER] }) as Uint8Array).toString();
    } catch (error) {
      if (error instanceof DiskError) return undefined;
      throw error;
    }
  }

  /** Returns the first symbolic link that `path` will contain once all pending file calls are applied, or null. */
  firstLink(path: string): SymbolicLink | null {
    return this.#viewAfterAll()({ verb: "firstLink", args: [path] }) as SymbolicLink | null;
  }

  #viewAfterAll(): Target {
    if (this.#last === null || this.#waiting.length === 0 || this.#lastCalls > WAITING_MAX) {
      this.#last = this.#viewAfter(this.#waiting.length);
      this.#lastCalls = 0;
    }
    return this.#last;
  }

  #viewAfter(count: number): Target {
    const view = viewTarget(this.#parts.files.names.root);
    for (const { steps } of this.#waiting.slice(0, count)) firstDifference(steps, view);
    return view;
  }

  #placeInView<T>(
    id: string,
    operation: Operation,
    call: SystemCall<T>,
    disk: SystemFiles,
    target: Target,
    restore?: () => void,
  ): T {
    const { world, files, waitUntil, onPlaced, reordering } = this.#parts;
    const owner = operation.incarnation;
    const waiting = this.#waiting;
    const foreseen = this.#foresee(id);
    const caller = this.#callers.get(owner)!; // `place` has counted this call.
    const changedUs = caller.event === world.eventCount ? caller.changedUs : Infinity;
    const name = `${operation.kind.name} of ${operation.path} by ${owner.hostName}`;
    for (let atUs = Math.max(world.nowUs, owner.busyUntilUs ?? 0, this.doneUs, foreseen.atUs); ; ) {
      waitUntil(owner, atUs);
      const index = foreseen.index ?? this.#indexAfter(atUs);
      const view = index === waiting.length ? this.#viewAfterAll() : this.#viewAfter(index);
      this.#last = null;
      const { steps, finish } = this.#attempt(id, call, view, disk);
      const pages = steps.reduce((sum, step) => sum + pagesOf(step, files.space.pageBytes), 0);
      // An overlay of the disk does not track free space, so a call that may fill the disk must be made on the disk
      // itself.
      if (waiting.reduce((sum, entry) => sum + entry.pages, pages) >= files.freePages) throw NEEDS_DISK;
      const placement = { id, host: owner.hostName, atUs, steps };
      const later = waiting.slice(index);
      const conflict = later.find((entry) => firstDifference(entry.steps, view) !== undefined);
      if (foreseen.index !== null && (conflict !== undefined || atUs !== foreseen.atUs)) throw this.#discard();
      if (conflict !== undefined) {
        // Record the conflict for a rerun only if the callback that made the conflicting call has already changed a
        // file. Otherwise no rerun is needed: another seed can show the opposite order by running that callback later.
        if (conflict.changedUs <= atUs && isSoleConflict(conflict, later, view)) {
          const overtaking = [...conflict.overtaking, placement];
          const overtaken = { id: conflict.id, atUs: conflict.atUs };
          reordering.note({ overtaken, overtaking, description: `the ${name} before the ${conflict.call}` });
        }
        restore?.();
        atUs = conflict.atUs;
        continue;
      }
      this.#last = view;
      this.#lastCalls++;
      onPlaced(operation, mainSteps(steps), index === waiting.length);
      const perform = (all: readonly Step[]): Step | undefined => {
        const finding = files.recorder && findingOf(operation.path, all);
        if (finding) files.recorder?.found(operation.path, finding);
        return firstDifference(all, target);
      };
      for (const entry of later) entry.overtaking.push(placement);
      if (changedUs === Infinity && steps.some(isChange))
        Object.assign(caller, { event: world.eventCount, changedUs: atUs });
      const facts = { call: name, order: ++this.#placed, changedUs, overtaking: [], pages };
      waiting.splice(index, 0, { ...placement, ...facts, perform: files.recorder?.continued(perform) ?? perform });
      this.commit(world.nowUs);
      return finish();
    }
  }

  #indexAfter(atUs: number): number {
    return this.#waiting.findLastIndex((entry) => entry.atUs <= atUs) + 1;
  }

  /**
   * In a rerun, returns the earliest time of the call `id`, and its index in the queue if that is fixed. For the
   * overtaken call, this inserts the recorded overtaking calls in advance. When a program later makes such a call, the
   * call replaces its inserted copy.
   */
  #foresee(id: string): { readonly atUs: number; readonly index: number | null } {
    const { reordering, files } = this.#parts;
    const { wanted } = reordering;
    const waiting = this.#waiting;
    if (wanted?.overtaken.id === id) {
      for (const each of wanted.overtaking) {
        const steps = each.steps.map((step) => reordering.adopt(step, files.handles));
        const facts = { call: "", order: 0, changedUs: Infinity, overtaking: [], pages: 0, perform: null };
        waiting.splice(this.#indexAfter(each.atUs), 0, { ...each, ...facts, steps });
      }
      this.#last = null;
      return { atUs: wanted.overtaken.atUs, index: null };
    }
    const index = wanted === null ? -1 : waiting.findIndex((entry) => entry.id === id);
    if (index < 0) return { atUs: 0, index: null };
    this.#last = null;
    return { atUs: waiting.splice(index, 1)[0]!.atUs, index };
  }

  /** Abandons a rerun that is not a possible execution. Returns the error with which file calls then fail. */
  #discard(): DiskError {
    this.#waiting.length = 0;
    this.#parts.reordering.discard();
    return new DiskError("EIO", "this simulation is discarded");
  }

  /**
   * Performs a system call on an overlay of the disk, and records its operations. `finish` returns the call's result,
   * or throws its DiskError.
   */
  #attempt<T>(
    id: string,
    call: SystemCall<T>,
    view: Target,
    { inStoredOrder }: SystemFiles,
  ): { steps: Step[]; finish(): T } {
    const steps: Step[] = [];
    const space = (): never => {
      throw NEEDS_DISK;
    };
    const newCell = (): Cell => this.#parts.reordering.cellOf(`${id}/${steps.length}`);
    this.#isInView = true;
    try {
      const value = call.work(
        filesOver((verb, args) => record(view, steps, { verb, args }, newCell), { space, inStoredOrder }),
      );
      return { steps, finish: () => value };
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      const finish = (): never => {
        throw error;
      };
      return { steps, finish };
    } finally {
      this.#isInView = false;
    }
  }
}

/**
 * True if `conflict` is the only pending call whose result the new call changes, apart from calls that were made after
 * `conflict`. Only then can a rerun reverse the two calls. `later` lists the pending calls behind the new call, and
 * `view` is the disk with the new call and the calls of `later` up to `conflict` applied.
 */
function isSoleConflict(conflict: Entry, later: readonly Entry[], view: Target): boolean {
  return later
    .slice(later.indexOf(conflict) + 1)
    .every(({ order, steps }) => order > conflict.order || firstDifference(steps, view) === undefined);
}

function pagesOf({ verb, args }: Step, pageBytes: number): number {
  return verb === "write" ? 2 + Math.floor((args[2] as Uint8Array).length / pageBytes) : 0;
}
