/** Implements `host.lifetime`, which notifies libraries of the end of a boot. */
import type { Lifetime } from "../../sim/host.ts";
import type { Life } from "./life.ts";

/**
 * The delay of an `afterEnd` callback that is added when the host has already ended. It keeps a caller that retries in
 * a loop from spinning.
 */
const LATE_DELAY_MS = 10;
/**
 * How many timers for late `afterEnd` callbacks keep the process alive. Further timers do not, so that a loop that
 * retries forever cannot prevent the exit.
 */
const HELD_DELAYS = 100;

/** Returns the lifetime of a boot, and the function to call once the boot's ports, files and lock are released. */
export function realLifetime(life: Life): { readonly lifetime: Lifetime; onReleased(): void } {
  const waiting: Set<{ readonly callback: () => void }> = new Set();
  let isReleased = false;
  let isDue = false;
  let delayCount = 0;
  const callWaiting = (): void => {
    isReleased = true;
    isDue = false;
    for (const entry of [...waiting]) if (waiting.delete(entry)) entry.callback();
  };
  const lifetime: Lifetime = {
    get hasEnded() {
      return !life.isAlive;
    },
    afterEnd: (callback) => {
      const entry = { callback };
      waiting.add(entry);
      if (isReleased && !isDue) {
        isDue = true;
        const timer = setTimeout(callWaiting, LATE_DELAY_MS);
        if (++delayCount > HELD_DELAYS) timer.unref();
      }
      return () => void waiting.delete(entry);
    },
  };
  return { lifetime, onReleased: callWaiting };
}
