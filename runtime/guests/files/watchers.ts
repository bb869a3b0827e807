/**
 * Implements the handles behind `fs.watch` and `fs.watchFile`. They report changes only if the host is a process of a
 * simulated machine, which is the default in a scenario. On other hosts they never fire, and the run lists file changes
 * as untested.
 */
import { systemCallsOf } from "../../../sim/disk/system-calls.ts";
import { DiskError, type Timer } from "../../../sim/host.ts";
import { current } from "../../guards/kit.ts";
import { Handle } from "../bindings/handle.ts";
import type { Boot } from "../boot.ts";
import type { Internal } from "../internals.ts";
import type { FileWatch } from "../machines/file-events.ts";
import type { Assets } from "./assets.ts";
import { putOnDisk } from "./metadata.ts";
import { canonical } from "./paths.ts";

/** The text that the report lists as untested if a guest watches files on a host that is not on a simulated machine. */
const SILENT_WATCH = "file changes, because fs.watch and fs.watchFile never fire on a host without a machine";

/** The number of fields in the result of `stat`, and the indexes of the time of access, which libuv does not compare. */
const STAT_FIELDS = 18;
const ACCESS_TIME = [10, 11];

/** Returns the handle class for `fs.watch`. */
export function eventWatcher(boot: Boot, assets: Assets): object {
  const { process: self } = boot;
  if (self === undefined) return inertWatcher(boot);
  const { machine } = self;
  return class extends Handle {
    onchange: ((status: number, event: string, name: string | Buffer) => void) | undefined;
    #watch: FileWatch | null = null;

    constructor() {
      super(boot);
    }

    get initialized(): boolean {
      return this.#watch !== null;
    }

    protected get isActive(): boolean {
      return this.initialized;
    }

    start(
      given: string | Buffer,
      isPersistent: boolean,
      _isRecursive: boolean,
      encoding: BufferEncoding | "buffer",
    ): number {
      const named = canonical(given, boot.directory.path);
      machine.startTimeline();
      // A watch is attached to an inode, so first apply the pending file calls, which may create or replace that inode.
      machine.settle();
      const path = assets.resolve(named);
      putOnDisk({ assets }, path);
      const report: FileWatch["report"] = (event, name) =>
        this.onchange?.(0, event, encoding === "buffer" ? Buffer.from(name) : Buffer.from(name).toString(encoding));
      try {
        const node = systemCallsOf(boot.host.disk).fileSystem.names.node("watch", path);
        this.#watch = { owner: self, node, name: named.slice(named.lastIndexOf("/") + 1), report };
      } catch (error) {
        if (error instanceof DiskError) return boot.errno(error.code);
        throw error;
      }
      machine.fileEvents.watches.add(this.#watch);
      self.onEnd(() => this.release());
      if (!isPersistent) this.unref();
      return 0;
    }

    protected release(): void {
      if (this.#watch !== null) machine.fileEvents.watches.delete(this.#watch);
      this.#watch = null;
    }
  };
}

/** Returns the handle class for `fs.watchFile`, which compares the results of `stat` at an interval, as libuv does. */
export function statWatcher(boot: Boot, binding: Internal, kUsePromises: unknown): object {
  if (boot.process === undefined) return inertWatcher(boot);
  return class extends Handle {
    onchange: ((status: number, both: Float64Array | BigInt64Array) => void) | undefined;
    readonly #isBig: boolean;
    #timer: Timer | null = null;
    /** The status of the previous poll: 0, an error number, or null before the first. */
    #status: number | null = null;
    #previous: (number | bigint)[] = Array(STAT_FIELDS).fill(0);

    constructor(isBig: boolean) {
      super(boot);
      this.#isBig = isBig === true;
    }

    protected get isActive(): boolean {
      return true;
    }

    start(path: string, intervalMs: number): number {
      const poll = (): void =>
        binding["stat"](path, this.#isBig, kUsePromises)
          .then(
            (fields: Iterable<number | bigint>) => this.#compare(0, [...fields]),
            (error: { errno: number }) => this.#compare(error.errno, Array(STAT_FIELDS).fill(0)),
          )
          .then(() => {
            if (!this.isClosed) this.#timer = boot.host.timers.after(Math.max(1, intervalMs) * 1000, () => void poll());
          });
      poll();
      return 0;
    }

    protected release(): void {
      this.#timer?.cancel();
    }

    #compare(status: number, fields: readonly (number | bigint)[]): void {
      const previous = this.#previous;
      const isDifferent = status === 0 && fields.some((field, i) => field !== previous[i] && !ACCESS_TIME.includes(i));
      const isNews = this.#status === null ? status !== 0 : status !== this.#status || isDifferent;
      this.#status = status;
      if (status === 0) this.#previous = [...fields];
      if (!isNews || this.isClosed) return;
      const both = [...fields, ...previous];
      const numbers = this.#isBig ? BigInt64Array.from(both, BigInt) : Float64Array.from(both, Number);
      process.nextTick(() => this.onchange?.(status, numbers));
    }
  };
}

/** Returns a handle class that never fires, but keeps the program running while it is open. */
function inertWatcher({ waiting }: Boot): object {
  return class {
    initialized = false;
    #hasRef = true;

    start(_path: string, isPersistent: unknown): number {
      current()?.leaveOut?.(SILENT_WATCH);
      this.initialized = true;
      this.#hasRef = isPersistent !== false;
      waiting.add(this);
      return 0;
    }

    close(): void {
      this.initialized = false;
      waiting.delete(this);
    }

    hasRef(): boolean {
      return this.#hasRef;
    }

    ref(): void {
      this.#hasRef = true;
    }

    unref(): void {
      this.#hasRef = false;
    }

    getAsyncId(): number {
      return 0;
    }
  };
}
