/**
 * The threads on which Node runs asynchronous file calls. They take calls in order, but each thread needs its own time
 * to wake up, so calls that are under way together reach the disk, and complete, in any order.
 */
import { behavioursOn } from "../../../sim/behaviours.ts";
import { type SystemCall, systemCallsOf } from "../../../sim/disk/system-calls.ts";
import type { Boot } from "../boot.ts";
import { FILE_ORDER, reordersByDefault } from "../../guest-bridge/file-order.ts";
import { current } from "../../guards/kit.ts";

/** Runs one call, and settles as it does. */
export type ThreadPool = <T>(call: () => Promise<T>) => Promise<T>;

/** The default of libuv. */
const THREADS = 4;
const WAKE_US_MAX = 100;
/** Now and then a thread waits for a processor, for longer than a sync takes. */
const LATE = { perMillion: 50_000, usMax: 5_000 };

export function threadPoolOf(boot: Boot): ThreadPool {
  const { host, options, soon } = boot;
  const byDefault = reordersByDefault.get(host.boot);
  if (options.reordersFileCalls === undefined && byDefault === false) return notingOverlaps();
  if ((options.reordersFileCalls ?? byDefault) !== true) return (call) => call();
  let size: number | undefined;
  let busy = 0;
  const queue: (() => void)[] = [];
  const dispatch = (): void => {
    size ??= Math.max(1, Number.parseInt(boot.poolEnvironment["UV_THREADPOOL_SIZE"] ?? `${THREADS}`, 10) || 1);
    for (; busy < size && queue.length > 0; busy++)
      soon(queue.shift()!, host.random.between(1, host.random.chance(LATE.perMillion) ? LATE.usMax : WAKE_US_MAX));
  };
  const release = (): void => {
    busy--;
    dispatch();
  };
  return (call) =>
    new Promise((resolve, reject) => {
      queue.push(() => void call().finally(release).then(resolve, reject));
      dispatch();
    });
}

/** Returns the call, which stays in `startedFileCalls` until its work is done or it has failed. */
export function untilExit<T>(
  { host, startedFileCalls }: Boot,
  call: SystemCall<T>,
): SystemCall<T> & { forget(): void } {
  const finish = (): void => void systemCallsOf(host.disk).block(call);
  const forget = (): void => void startedFileCalls.delete(finish);
  startedFileCalls.add(finish);
  const work: SystemCall<T>["work"] = (files) => {
    forget();
    return call.work(files);
  };
  return { ...call, work, forget };
}

/** Node waits for its pool when it exits, so the started calls take effect, without their callbacks. A kill does not. */
export function finishFileCalls({ host, startedFileCalls }: Boot): void {
  if (!behavioursOn(host).followsThreadPool) return;
  for (const finish of startedFileCalls)
    try {
      finish();
    } catch {
      // The error would have gone to the callback.
    }
  startedFileCalls.clear();
}

/** Keeps the order of the calls, and reports that as untested if two of them overlap. */
function notingOverlaps(): ThreadPool {
  let open = 0;
  const end = (): number => open--;
  return (call) => {
    const result = call();
    if (++open > 1) current()?.leaveOut?.(FILE_ORDER);
    result.then(end, end);
    return result;
  };
}
