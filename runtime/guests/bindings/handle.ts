/** What all handles of libuv have in common. */
import type { Boot, Waiting } from "../boot.ts";

export abstract class Handle {
  protected readonly boot: Boot;
  protected isClosed = false;
  #isRefed = true;
  readonly #waiting: Waiting;

  constructor(boot: Boot) {
    this.boot = boot;
    const handle = this;
    this.#waiting = {
      hasRef: () => (this.hasRef() && this.isActive) || this.hasRequests,
      get isConnected() {
        return handle.isConnected;
      },
    };
    boot.waiting.add(this.#waiting);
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
    this.boot.waiting.delete(this.#waiting);
    this.release();
    if (typeof callback === "function") this.boot.soon(() => callback.call(this));
  }

  get isConnected(): boolean {
    return false;
  }

  /** A connect or a write is under way: it keeps the program running even after `unref`. */
  protected get hasRequests(): boolean {
    return false;
  }

  /** It listens or reads. A handle that is merely open does not keep the program running. */
  protected abstract get isActive(): boolean;

  /** Gives back what the handle holds of the host. */
  protected abstract release(): void;
}
