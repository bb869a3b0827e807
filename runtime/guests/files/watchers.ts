/**
 * `fs.watch` and `fs.watchFile` never report a change in a guest. Programs watch their own sources, which no run
 * changes.
 */
import type { Boot } from "../boot.ts";

/**
 * Returns the handle class for `fs.watch` and `fs.watchFile`. It never fires, but keeps the program running while open.
 */
export function inertWatcher({ waiting }: Boot): object {
  return class {
    initialized = false;
    #hasRef = true;

    start(_path: string, isPersistent: unknown): number {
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
