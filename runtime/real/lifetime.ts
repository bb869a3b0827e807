/** Implements `host.lifetime`, which notifies libraries of the end of a boot. */
import type { Lifetime } from "../../sim/host.ts";
import type { Life } from "./life.ts";

/** Delay of a callback that is added after the end, so that a caller that retries in a loop does not spin. */
const LATE_DELAY_MS = 10;

/** Returns the lifetime of a boot, and the function to call once the boot's ports, files and lock are released. */
export function realLifetime(life: Life): { readonly lifetime: Lifetime; onReleased(): void } {
  let waiting: Set<{ readonly callback: () => void }> | null = new Set();
  const lifetime: Lifetime = {
    get hasEnded() {
      return !life.isAlive;
    },
    afterEnd: (callback) => {
      if (waiting === null) {
        const timer = setTimeout(callback, LATE_DELAY_MS);
        return () => clearTimeout(timer);
      }
      const callbacks = waiting;
      const entry = { callback };
      callbacks.add(entry);
      return () => void callbacks.delete(entry);
    },
  };
  const onReleased = (): void => {
    const callbacks = waiting ?? [];
    waiting = null;
    for (const { callback } of callbacks) callback();
  };
  return { lifetime, onReleased };
}
