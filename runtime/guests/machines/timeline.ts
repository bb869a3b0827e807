/**
 * Orders the file calls of the processes of one machine.
 *
 * JavaScript cannot be suspended between two blocking calls, so a process makes all the calls of a callback at once. An
 * overlay of the disk (a `View`) answers them. They get simulated times in the future, and are queued here. A process
 * that runs later inserts its calls between them. A call may be inserted only where every later call still returns what
 * its program has already seen. Otherwise it moves behind the first call that would differ, as if its process had been
 * preempted. At its time, each call is performed on the disk, and must return the same result there. This checks that
 * every run is one serial history of system calls.
 */
import type { FileSystem } from "../../../sim/disk/file-system.ts";
import type { SymbolicLink } from "../../../sim/disk/metadata.ts";
import type { Operation } from "../../../sim/disk/service-queue.ts";
import type { CallScheduler, SystemCall, SystemFiles } from "../../../sim/disk/system-calls.ts";
import { DiskError } from "../../../sim/host.ts";
import type { Incarnation } from "../../../sim/kernel.ts";
import { SimulationError, type World } from "../../../sim/world.ts";
import {
  diskTarget,
  filesOver,
  findingOf,
  firstDifference,
  mainSteps,
  NEEDS_DISK,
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

type Entry = {
  readonly atUs: number;
  readonly owner: Incarnation;
  readonly steps: readonly Step[];
  /** An upper bound on the pages of the disk that the call can occupy. */
  readonly pages: number;
  readonly perform: (steps: readonly Step[]) => Step | undefined;
};

/** The services that a `Timeline` needs from its machine in order to schedule file calls. */
export type TimelineParts = {
  readonly world: World;
  readonly files: FileSystem;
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

  constructor(parts: TimelineParts) {
    this.#parts = parts;
    this.preemptionUs = parts.preemptionUs;
    parts.files.beforeInstall = () => {
      if (this.#isInView) throw NEEDS_DISK;
      this.flush();
    };
  }

  place<T>(operation: Operation, call: SystemCall<T>, disk: SystemFiles): T {
    const { world, isFaultless, waitUntil, watched } = this.#parts;
    const owner = operation.incarnation;
    const target = diskTarget(watched(disk));
    this.commit(world.nowUs);
    if (owner.isAlive && isFaultless()) {
      const restore = call.save?.();
      try {
        return this.#placeInView(operation, call, disk, target, restore);
      } catch (error) {
        if (error !== NEEDS_DISK) throw error;
        restore?.();
      }
    }
    this.flush();
    waitUntil(owner, this.doneUs);
    this.doneUs = Math.max(this.doneUs, owner.isAlive ? (owner.busyUntilUs ?? 0) : 0);
    return call.work(filesOver((verb, args) => target({ verb, args }), disk));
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
      const { atUs, owner, steps, perform } = waiting.shift()!;
      this.doneUs = atUs;
      const wrong = perform(steps);
      if (wrong === undefined) continue;
      const [of] = wrong.args as [string | { readonly path: string }];
      const call = `${wrong.verb} of ${typeof of === "string" ? of : of.path} by ${owner.hostName}`;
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

  /** Returns the first symbolic link that a path will have after all waiting calls, or null. */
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
    operation: Operation,
    call: SystemCall<T>,
    disk: SystemFiles,
    target: Target,
    restore?: () => void,
  ): T {
    const { world, files, waitUntil, onPlaced } = this.#parts;
    const owner = operation.incarnation;
    const waiting = this.#waiting;
    for (let atUs = Math.max(world.nowUs, owner.busyUntilUs ?? 0, this.doneUs); ; ) {
      waitUntil(owner, atUs);
      const index = waiting.findLastIndex((entry) => entry.atUs <= atUs) + 1;
      const view = index === waiting.length ? this.#viewAfterAll() : this.#viewAfter(index);
      this.#last = null;
      const { steps, finish } = this.#attempt(call, view, disk);
      const pages = steps.reduce((sum, step) => sum + pagesOf(step, files.space.pageBytes), 0);
      // An overlay of the disk does not track free space, so a call that may fill the disk must be made on the disk
      // itself.
      if (waiting.reduce((sum, entry) => sum + entry.pages, pages) >= files.freePages) throw NEEDS_DISK;
      const conflict = waiting.slice(index).find((entry) => firstDifference(entry.steps, view) !== undefined);
      if (conflict !== undefined) {
        restore?.();
        atUs = conflict.atUs;
        continue;
      }
      this.#last = view;
      this.#lastCalls++;
      onPlaced(operation, mainSteps(steps), index === waiting.length);
      const perform: Entry["perform"] = (all) => {
        const finding = files.recorder && findingOf(operation.path, all);
        if (finding) files.recorder?.found(operation.path, finding);
        return firstDifference(all, target);
      };
      waiting.splice(index, 0, { atUs, owner, steps, pages, perform: files.recorder?.continued(perform) ?? perform });
      this.commit(world.nowUs);
      return finish();
    }
  }

  /**
   * Performs a system call on an overlay of the disk, and records its operations. `finish` returns the call's result,
   * or throws its DiskError.
   */
  #attempt<T>(call: SystemCall<T>, view: Target, { inStoredOrder }: SystemFiles): { steps: Step[]; finish(): T } {
    const steps: Step[] = [];
    const space = (): never => {
      throw NEEDS_DISK;
    };
    this.#isInView = true;
    try {
      const value = call.work(filesOver((verb, args) => record(view, steps, verb, args), { space, inStoredOrder }));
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

function pagesOf({ verb, args }: Step, pageBytes: number): number {
  return verb === "write" ? 2 + Math.floor((args[2] as Uint8Array).length / pageBytes) : 0;
}
