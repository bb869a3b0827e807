/**
 * Tracks the scheduled callbacks of a program during one boot: its own timers, and the tasks of cron libraries. Each
 * can be muted, and run on demand.
 */
import { formatDuration } from "../../runtime/text/duration.ts";
import { eventHooks } from "../../runtime/engine/event-hooks.ts";
import { GUEST_ROOT } from "../../runtime/guests/project/project.ts";
import { afterCall, type Foreign } from "../discovery/frameworks/framework.ts";
import { periodOf } from "./period.ts";

export type Scheduled = {
  /** The job's period. For a cron task, this is only its order of magnitude. */
  readonly periodMs: number;
  /** True if the scheduler starts the next run without waiting for the previous one to end. */
  readonly canOverlap: boolean;
  readonly isLive: () => boolean;
  /** Runs the job now. `slotMs` is its scheduled time: replicas that get the same value treat it as the same run. */
  readonly run: (slotMs: number) => unknown;
  /** Stops the job's scheduler, which would otherwise catch up on the runs that a clock jump skips. */
  readonly halt?: () => void;
};

type Task = {
  /** The library object that holds the task's callback, as `owner[key]`. */
  readonly owner: Foreign;
  readonly key: string;
  readonly schedule: Parameters<typeof periodOf>[0] | null | undefined;
  /** Returns the arguments that the library passes to the callback. Default: the current time. */
  readonly argsOf?: (slot: Date) => unknown[];
  readonly preventsOverlap?: unknown;
  readonly periodMsMin?: number;
};

/**
 * For each supported cron package: the method that starts a task, and a function that locates the task's callback and
 * schedule.
 */
const CRON: { readonly [name: string]: readonly [string, (task: Foreign, first: Foreign) => Task] } = {
  "node-cron": [
    "start",
    ({ runner, cronExpression, _events, timeMatcher }) => {
      if (!runner) return { owner: _events, key: "scheduled-time-matched", schedule: timeMatcher?.pattern };
      const task = { owner: runner, schedule: cronExpression, preventsOverlap: runner.noOverlap };
      // A distributed task first asks its coordinator which replica gets the slot.
      return runner.runCoordinator
        ? { ...task, key: "runCoordinated", argsOf: (slot) => [slot, () => runner.onMatch(new Date(), {})] }
        : { ...task, key: "onMatch", argsOf: () => [new Date(), {}] };
    },
  ],
  cron: [
    "start",
    ({ _callbacks: owner, cronTime, waitForCompletion: preventsOverlap, onComplete }) => {
      return { owner, key: "0", schedule: cronTime?.source, preventsOverlap, argsOf: () => [onComplete] };
    },
  ],
  croner: [
    "schedule",
    (owner) => {
      const { protect: preventsOverlap, context, interval = 0 } = owner.options ?? {};
      const schedule = owner.getPattern?.();
      const periodMsMin = 1000 * interval;
      return { owner, key: "fn", schedule, preventsOverlap, periodMsMin, argsOf: () => [owner, context] };
    },
  ],
  "node-schedule": [
    "schedule",
    (owner, spec) => ({
      owner,
      key: "job",
      schedule: spec?.rule ?? (spec?.getTime || typeof spec === "number" ? null : spec),
    }),
  ],
};
/** Minimum duration of a timeout that counts as a job. Shorter ones are taken to be delays within other work. */
export const TIMEOUT_MS_MIN = 200;
/** Maximum number of timer names to track, since a program may start a timer in every request. */
const NAMES_MAX = 64;

/**
 * Hooks a program's timers and cron libraries, and adds its jobs to `all` by name. Call it in the first event of a
 * boot. Names contain no line numbers, so that they stay valid when the code is edited.
 */
export function watchTimers(
  isMuted: (name: string, periodMs: number) => boolean,
  all: Pick<Map<string, Scheduled>, "get" | "size"> & { set(name: string, job: Scheduled): unknown },
): void {
  const freeName = (stem: string): string => {
    let name = stem;
    for (let i = 2; all.get(name)?.isLive(); i++) name = `${stem} #${i}`;
    return name;
  };
  eventHooks().onTimers = (timers: Foreign, promises: Foreign) => {
    const { setTimeout, setInterval, clearTimeout } = timers;
    const arm = (repeats: boolean, site: NodeJS.CallSite, [callback, periodMs, ...args]: Foreign[]): unknown => {
      const isSleep = String(callback).includes("[native code]");
      const label = callback.name || (!repeats && !isSleep && site.getFunctionName()) || formatDuration(periodMs);
      const stem = `${repeats ? "interval" : "timeout"} ${label} in ${site.getFileName()!.slice(GUEST_ROOT.length + 1)}`;
      const name = repeats ? freeName(stem) : stem;
      const start = repeats ? setInterval : setTimeout;
      if (all.get(name)?.isLive() ?? all.size >= NAMES_MAX) return start(callback, periodMs, ...args);
      const run = (): unknown => {
        if (!repeats) clearTimeout(timer);
        return callback.apply(timer, args);
      };
      let isPending = true;
      const timer = start(() => {
        if (isMuted(name, periodMs)) return timer.refresh();
        isPending = repeats;
        callback.apply(timer, args);
      }, periodMs);
      all.set(name, { periodMs, canOverlap: repeats, run, isLive: () => isPending && !timer._destroyed });
      return timer;
    };
    const watch = (
      owner: Foreign,
      key: string,
      isJob: (args: Foreign[]) => boolean,
      act: (site: NodeJS.CallSite, args: Foreign[]) => unknown,
    ): void => {
      const apply = (target: Foreign, self: unknown, args: unknown[]): unknown => {
        const site = isJob(args) ? ownCallerOf(apply) : undefined;
        return site === undefined ? Reflect.apply(target, self, args) : act(site, args);
      };
      owner[key] = new Proxy(owner[key], { apply });
    };
    watch(timers, "setInterval", ([f, ms]) => typeof f === "function" && ms > 0, arm.bind(null, true));
    watch(timers, "setTimeout", ([f, ms]) => typeof f === "function" && ms >= TIMEOUT_MS_MIN, arm.bind(null, false));
    const sleep = (site: NodeJS.CallSite, args: unknown[]): unknown =>
      new Promise((resolve) => arm(false, site, [resolve, ...args]));
    watch(promises, "setTimeout", ([ms, , options]) => ms >= TIMEOUT_MS_MIN && options === undefined, sleep);
  };
  const seen = new WeakSet<object>();
  const adopt = (
    task: Foreign,
    { owner, key, schedule: given, argsOf, preventsOverlap, periodMsMin = 0 }: Task,
  ): void => {
    const callback = owner?.[key];
    if (typeof callback !== "function" || seen.has(task) || !given) return;
    seen.add(task);
    // Restore the stars of the pattern, which version 3 of node-cron expands into lists.
    const pattern = typeof given === "string" ? given.replace(/\b(?:0,)?1,2,3,4,5,6[\d,]*/g, "*") : "rule";
    const periodMs = Math.max(periodOf(given), periodMsMin);
    const name = freeName(`cron ${pattern}`);
    owner[key] = function (this: unknown, ...args: unknown[]): unknown {
      return isMuted(name, periodMs) ? undefined : callback.apply(this, args);
    };
    const call = async (slotMs: number): Promise<unknown> =>
      callback.apply(
        key === "runCoordinated" ? owner : (task.context ?? task),
        argsOf?.(new Date(slotMs)) ?? [new Date()],
      );
    const run = (slotMs: number): unknown => call(slotMs).catch((error) => process.stderr.write(`${name}: ${error}\n`));
    all.set(name, {
      periodMs,
      canOverlap: !preventsOverlap,
      run,
      isLive: () => true,
      halt: () => (task.stop ?? task.cancel).call(task),
    });
  };
  eventHooks().onModule = (file, exports: Foreign) => {
    const library = /.*\/node_modules\/([^/]+)/.exec(file)?.[1] ?? "";
    if (!Object.hasOwn(CRON, library)) return;
    const [method, partsOf] = CRON[library]!;
    for (const each of [exports, ...Object.values(exports ?? {})])
      afterCall(each?.prototype, method, (task, [first]) => adopt(task, partsOf(task, first)));
  };
}

/**
 * Returns the call site of `callee` if it is in the program's own code, and otherwise undefined. Packages that only
 * forward the program's intervals, such as @nestjs/schedule, count as its own code.
 */
function ownCallerOf(callee: (...args: never[]) => unknown): NodeJS.CallSite | undefined {
  const { stackTraceLimit, prepareStackTrace } = Error;
  const holder: { stack?: NodeJS.CallSite[] } = {};
  Object.assign(Error, { stackTraceLimit: 1, prepareStackTrace: (_: unknown, sites: unknown) => sites });
  Error.captureStackTrace(holder, callee);
  const site = holder.stack?.[0];
  Object.assign(Error, { stackTraceLimit, prepareStackTrace });
  const file = site?.getFileName?.() ?? "";
  return file.startsWith(`${GUEST_ROOT}/`) && !/\/node_modules\/(?!.*(?:@nestjs\/schedule|toad-scheduler)\/)/.test(file)
    ? site
    : undefined;
}
