/** Detects that a member cannot write, because its disk stays full. */
import type { Host } from "../../../sim/host.ts";

export const DISK_FULL =
  "This member cannot write, because its disk is full. Free some space, and it continues by itself.";

/** A shorter wait is not reported. It is usual while the draft of a snapshot that did not fit is being removed. */
const STALL_US = 300_000;

export class FullDisk {
  readonly #host: Host;
  readonly #onChange: () => void;
  /** The writes that have waited for at least `STALL_US`, and still do. */
  readonly #stalled: Set<Promise<unknown>> = new Set();
  #onStall: () => void = () => {};

  /** `onChange` is called when `isStalled` may have changed. */
  constructor(host: Host, onChange: () => void) {
    this.#host = host;
    this.#onChange = onChange;
  }

  get isStalled(): boolean {
    return this.#stalled.size > 0;
  }

  /** Waits for `work`, and resolves with true. Resolves with false as soon as a write stalls. */
  endsBeforeStall(work: Promise<void>): Promise<boolean> {
    return new Promise((resolve, reject) => {
      this.#onStall = () => resolve(false);
      work.then(() => resolve(true), reject);
    });
  }

  /** Follows a write that has begun to wait for space. */
  watch(write: Promise<unknown>): void {
    const timer = this.#host.timers.after(STALL_US, () => {
      this.#stalled.add(write);
      this.#onStall();
      this.#onChange();
    });
    const end = (): void => {
      timer.cancel();
      if (this.#stalled.delete(write)) this.#onChange();
    };
    write.then(end, end);
  }
}
