/**
 * Implements the poller that Go's package internal/poll expects of the runtime: waiting for a descriptor, with a
 * deadline.
 */
import type { Timer } from "../../../../sim/host.ts";
import { ERRNO } from "./abi.ts";
import type { Calls, Readiness, Task } from "./task.ts";

/**
 * A descriptor's read or write deadline. Invariant: while a goroutine waits, `timer` fires at or before the deadline.
 */
type Direction = { deadlineUs: number; timer: Timer | null; timerUs: number };
type Polled = {
  readonly readiness: Readiness;
  readonly read: Direction;
  readonly write: Direction;
  isClosing: boolean;
};

/** Go's poll modes are the character codes of "r" and "w", or their sum for both. */
const READ = 114;
const WRITE = 119;
const READY = 0;
const CLOSING = 1;
const TIMED_OUT = 2;

export function pollCalls(task: Task): Calls {
  const { clock, timers } = task.host;
  /** The poll state, indexed by descriptor. Go calls pollOpen for a descriptor before any other poll call. */
  const all: Polled[] = [];
  const errorOf = (polled: Polled, mode: number): number => {
    if (polled.isClosing) return CLOSING;
    const { deadlineUs } = mode === READ ? polled.read : polled.write;
    return deadlineUs !== Infinity && deadlineUs <= clock.monotonicUs() ? TIMED_OUT : READY;
  };
  // Ensures that a timer fires by the deadline. An earlier timer is kept, since servers extend deadlines on every
  // request.
  const arm = (direction: Direction, readiness: Readiness): void => {
    if (direction.timerUs <= direction.deadlineUs) return;
    direction.timer?.cancel();
    direction.timerUs = direction.deadlineUs;
    direction.timer = timers.after(direction.deadlineUs - clock.monotonicUs(), () => {
      direction.timerUs = Infinity;
      readiness.changed();
    });
  };
  return {
    pollOpen: (descriptor) => {
      const { readiness } = task.get(descriptor).resource;
      if (readiness === undefined) return ERRNO.EPERM;
      const direction = (): Direction => ({ deadlineUs: Infinity, timer: null, timerUs: Infinity });
      all[descriptor] = { readiness, read: direction(), write: direction(), isClosing: false };
      return 0;
    },
    pollReset: (descriptor, mode) => errorOf(all[descriptor]!, mode),
    pollWait: (descriptor, mode) => {
      const polled = all[descriptor]!;
      const { readiness } = polled;
      return task.until(readiness, () => {
        const error = errorOf(polled, mode);
        if (error !== READY || (mode === READ ? readiness.canRead() : readiness.canWrite())) return error;
        arm(mode === READ ? polled.read : polled.write, readiness);
        return ERRNO.EAGAIN;
      });
    },
    pollSetDeadline: (descriptor, mode, delayNs) => {
      const { read, write, readiness } = all[descriptor]!;
      const deadlineUs = delayNs === 0 ? Infinity : clock.monotonicUs() + Math.max(0, Math.ceil(delayNs / 1000));
      // Treat a very distant deadline as none. Go saturates deadlines at 292 years.
      const bounded = deadlineUs > Number.MAX_SAFE_INTEGER / 2 ? Infinity : deadlineUs;
      if (mode !== WRITE) read.deadlineUs = bounded;
      if (mode !== READ) write.deadlineUs = bounded;
      readiness.changed();
      return 0;
    },
    pollUnblock: (descriptor) => {
      const polled = all[descriptor]!;
      polled.isClosing = true;
      polled.read.timer?.cancel();
      polled.write.timer?.cancel();
      polled.readiness.changed();
      return 0;
    },
  };
}
