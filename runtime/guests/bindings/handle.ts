/** What all handles of libuv have in common. */
import type { Boot } from "../boot.ts";

export abstract class Handle {
  protected readonly boot: Boot;
  protected isClosed = false;
  #isRefed = true;

  constructor(boot: Boot) {
    this.boot = boot;
    boot.waiting.add(this);
  }

  /** No file descriptor stands behind it. */
  get fd(): number {
    return -1;
  }

  ref(): void {
    this.#isRefed = true;
  }

  unref(): void {
    this.#isRefed = false;
  }

  hasRef(): boolean {
    return this.#isRefed && !this.isClosed;
  }

  getAsyncId(): number {
    return 0;
  }

  getProviderType(): number {
    return 0;
  }

  close(callback?: () => void): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.boot.waiting.delete(this);
    this.release();
    if (typeof callback === "function") this.boot.soon(() => callback.call(this));
  }

  /** Gives back what the handle holds of the host. */
  protected abstract release(): void;
}
