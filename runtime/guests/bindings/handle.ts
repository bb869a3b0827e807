/** Base class of the simulated libuv handles. It implements ref, unref and close. */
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

  /** Always -1, because a simulated handle has no file descriptor. */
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

  /** True while a connect or write is pending, which keeps the program running even after `unref`. */
  protected get hasRequests(): boolean {
    return false;
  }

  /** True while the handle listens or reads. A handle that is merely open does not keep the program running. */
  protected abstract get isActive(): boolean;

  /** Frees the handle's resources on the host, such as its port or connection. Called once, by `close`. */
  protected abstract release(): void;
}
