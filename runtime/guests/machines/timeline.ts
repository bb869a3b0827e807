/**
 * Orders the file calls of the processes of one machine.
 *
 * JavaScript cannot stop between two blocking calls, so a process runs ahead of the world: a view answers its calls,
 * which get times in the future and wait here. A process that runs later puts its calls between them. A call may take a
 * place only if every later call still returns what its program has already seen. Otherwise it moves behind the first
 * one that would not, as if its process had been preempted. When its time comes, each call is performed on the disk, and
 * must return the same there. Every run is therefore one serial history of system calls, and checks that itself.
 */
import type { FileSystem } from "../../../sim/disk/file-system.ts";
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
  NEEDS_DISK,
  record,
  type Step,
  type Target,
  viewTarget,
} from "./steps.ts";

/** The number of calls that may wait. Placing a call between them repeats them all, so the oldest take effect early. */
const WAITING_MAX = 128;

type Entry = {
  readonly atUs: number;
  readonly owner: Incarnation;
  readonly steps: readonly Step[];
  /** An upper bound on the pages of the disk that the call can occupy. */
  readonly pages: number;
  readonly perform: (steps: readonly Step[]) => Step | undefined;
};

/** What the timeline needs from its machine. */
export type TimelineParts = {
  readonly world: World;
  readonly files: FileSystem;
  /** False while a disk fault or damage may change the result of a call, which a view cannot foresee. */
  readonly isFaultless: () => boolean;
  readonly preemptionUs: CallScheduler["preemptionUs"];
  /** Blocks a process until the given time, and makes the machine call `commit` at the time of its thread. */
  readonly waitUntil: (owner: Incarnation, atUs: number) => void;
  /** Wraps the disk, to report the changes that take effect on it. */
  readonly watched: (disk: SystemFiles) => SystemFiles;
  /** Called for each call that a view has answered. `isLast` is true if no other process has a later call waiting. */
  readonly onPlaced: (operation: Operation, steps: readonly Step[], isLast: boolean) => void;
};

export class Timeline implements CallScheduler {
  readonly preemptionUs: CallScheduler["preemptionUs"];
  /** The time of the latest call that has taken effect on the disk. No call can be placed before it. */
  doneUs = 0;
  readonly #parts: TimelineParts;
  readonly #waiting: Entry[] = [];
  /** The view after all waiting calls, if it is known. With it, a call at the end repeats none of them. */
  #last: Target | null = null;
  /** The number of calls that `#last` has answered. Its layers grow with each, so it is rebuilt now and then. */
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

  /** Performs the calls up to this time on the disk. Throws SimulationError if a view has answered one differently. */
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
      // A view knows nothing about free space, so only the disk can decide whether it is full.
      if (waiting.reduce((sum, entry) => sum + entry.pages, pages) >= files.freePages) throw NEEDS_DISK;
      const conflict = waiting.slice(index).find((entry) => firstDifference(entry.steps, view) !== undefined);
      if (conflict !== undefined) {
        restore?.();
        atUs = conflict.atUs;
        continue;
      }
      this.#last = view;
      this.#lastCalls++;
      onPlaced(operation, steps, index === waiting.length);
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

  /** Tries a call in a view. `finish` returns the call's result, or throws its DiskError. */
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
