/**
 * The threads on which Node runs asynchronous file calls. They take calls in order, but each thread needs its own time
 * to wake up, so calls that are under way together reach the disk, and complete, in any order.
 */
import type { Boot } from "../boot.ts";
import { FILE_ORDER, reordersByDefault } from "../../file-order.ts";
import { current } from "../../guards/kit.ts";

/** Runs one call, and settles as it does. */
export type ThreadPool = <T>(call: () => Promise<T>) => Promise<T>;

/** The default of libuv. */
const THREADS = 4;
const WAKE_US_MAX = 100;
/** Now and then a thread waits for a processor, for longer than a sync takes. */
const LATE = { perMillion: 50_000, usMax: 5_000 };

export function threadPoolOf({ host, options, soon }: Boot): ThreadPool {
  const byDefault = reordersByDefault.get(host.boot);
  if (options.reordersFileCalls === undefined && byDefault === false) return notingOverlaps();
  if ((options.reordersFileCalls ?? byDefault) !== true) return (call) => call();
  const size = Number.parseInt(options.env?.["UV_THREADPOOL_SIZE"] ?? `${THREADS}`, 10);
  let idle = Math.max(1, size || 1);
  const queue: (() => void)[] = [];
  const dispatch = (): void => {
    for (; idle > 0 && queue.length > 0; idle--)
      soon(queue.shift()!, host.random.between(1, host.random.chance(LATE.perMillion) ? LATE.usMax : WAKE_US_MAX));
  };
  const release = (): void => {
    idle++;
    dispatch();
  };
  return (call) =>
    new Promise((resolve, reject) => {
      queue.push(() => void call().finally(release).then(resolve, reject));
      dispatch();
    });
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
