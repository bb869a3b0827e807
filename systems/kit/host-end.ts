/**
 * Settles the pending calls of a library when its `Host` ends. In production, a process can keep running after its
 * `Host` is closed, and the promises of that `Host` then never settle.
 */
import type { Host } from "../../sim/host.ts";

/**
 * Returns the outcome of `call`, or of `atEnd` if the host ends first. `hasBegun` is false if the host had already
 * ended, so that `call` was not made. An error of `atEnd` is not reported as an unhandled rejection of the returned
 * promise, because closing a host must not crash a program that ignores a call's result.
 */
export function untilHostEnds<T>(
  { lifetime }: Pick<Host, "lifetime">,
  call: () => Promise<T>,
  atEnd: (hasBegun: boolean) => T,
): Promise<T> {
  if (lifetime === undefined) return call();
  const outcome = lifetime.hasEnded ? null : call();
  const settled = new Promise<T>((resolve, reject) => {
    const cancel = lifetime.afterEnd(() => {
      settled.catch(() => undefined);
      try {
        resolve(atEnd(outcome !== null));
      } catch (error) {
        reject(error);
      }
    });
    outcome?.then(
      (value) => {
        cancel();
        resolve(value);
      },
      (error: unknown) => {
        cancel();
        reject(error);
      },
    );
  });
  return settled;
}

/**
 * Calls `callback` in a later event. Unlike a timer, it also fires if the host ends first. `callback` must not throw.
 */
export function inLaterEvent(host: Pick<Host, "lifetime" | "timers">, callback: () => void | Promise<void>): void {
  const cancel = host.lifetime?.afterEnd(callback);
  host.timers.after(0, () => {
    cancel?.();
    return callback();
  });
}
