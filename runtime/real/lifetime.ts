/** Implements `host.lifetime`, which notifies libraries of the end of a boot. */
import type { Lifetime } from "../../sim/host.ts";
import type { Life } from "./life.ts";

/** Delay of a callback that is added after the end, so that a caller that retries in a loop does not spin. */
const LATE_DELAY_MS = 10;
/** Number of those delays that keep the process alive. A loop that retries forever must not prevent the exit. */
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
