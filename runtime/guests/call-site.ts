/**
 * Finds the line of the user's own code that made a guest write to a connection, for traces with contents. Database
 * drivers often write in a later tick or immediate, so each of those saves the stack that scheduled it. Query builders
 * run when awaited, in a job without the caller's stack, so each promise saves the stack that created it.
 */
import { promiseHooks } from "node:v8";
import { eventHooks, ORIGINS } from "../engine/event-hooks.ts";
import { type AnyFunction, current as currentHost, runAs } from "../guards/kit.ts";
import { type LibraryCall, OWN } from "../guest-bridge/library-calls.ts";
import type { Internal } from "./internals.ts";
import { packageCallsIn } from "./package-calls.ts";
import { GUEST_ROOT } from "./project/project.ts";

/**
 * A captured stack, with links to the stacks that led to it. Capturing is cheap, since V8 formats `stack` on first
 * read.
 */
type Origin = {
  readonly stack?: string;
  readonly earlier: Origin | null;
  readonly promised: Origin | null;
  /** The origin of the tick, callback or promise that was running when this stack was captured. */
  readonly parent: Origin | null;
  readonly tag: string | undefined;
};

const FRAMES_MAX = 60;
const HOPS_MAX = 4;
/**
 * Maximum length of a chain of parent stacks. Chains can be long: a helper that moves a file first checks each parent
 * folder.
 */
const PARENTS_MAX = 32;
/**
 * Maximum source lines shown for a call site. The innermost line is often only a wrapper, so its caller is shown too.
 * If both are in one file, such as a transport, the first caller in another file is added.
 */
const PLACES_MAX = 2;
const CALLS_MAX = 3;
const FRAME = new RegExp(`at (async )?(?:.*\\()?${GUEST_ROOT}/([^():\\n]+):(\\d+):\\d+\\)?$`, "gm");
const ENHANCE_STACK = "kEnhanceStackBeforeInspector";
const EMITTED = /\nEmitted 'error' event(?: on (\S*) instance)? at:(.*)/s;
/** Matches paths that are not the user's code: packages, and Seedbed's own guest programs when run from a clone. */
const FOREIGN = /(?:^|\/)(?:node_modules\/|servers\/\w+\/emulator\/|services\/default-client\/)/;

/** Returns the package calls on the current stack only. Used in runs that are too long for `followCallSites`. */
export function presentPackageCalls(): ReturnType<typeof packageCallsIn> {
  return packageCallsIn([presentStack()]);
}

function presentStack(): string {
  const { stackTraceLimit, prepareStackTrace } = Error;
  Object.assign(Error, { stackTraceLimit: FRAMES_MAX, prepareStackTrace: undefined });
  const { stack = "" } = new Error("where");
  Object.assign(Error, { stackTraceLimit, prepareStackTrace });
  return stack;
}

/**
 * Installs the hooks that track stacks across ticks, immediates and promises. Call it before the program's code runs,
 * in the boot's first event.
 */
export function followCallSites(process: Internal, globals: Internal, isFollowing: () => boolean): void {
  let current: Origin | null = null;
  let promised: Origin | null = null;
  // The origin of the last promise job in this event. Node's shared modules and the file binding call back in an
  // untracked tick right after such a job.
  let latest: Origin | null = null;
  const ofBoot = eventHooks();
  ofBoot.afterEvent.push(() => {
    latest = null;
  });
  const tag = (): string | undefined => (current ?? promised)?.tag ?? ofBoot.tagOfEvent?.();
  ofBoot.tag = tag;
  const here = (): Origin => {
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = FRAMES_MAX;
    const origin = {
      earlier: current,
      promised: current?.promised ?? promised,
      parent: current ?? promised ?? latest,
      tag: tag(),
    };
    Error.captureStackTrace(origin);
    Error.stackTraceLimit = stackTraceLimit;
    return shortened(origin, PARENTS_MAX, "parent");
  };
  const remembering = (schedule: AnyFunction): AnyFunction =>
    new Proxy(schedule, {
      apply: (target, self, [callback, ...args]) => {
        if (typeof callback !== "function" || !isFollowing()) return Reflect.apply(target, self, [callback, ...args]);
        const origin = shortened(here(), HOPS_MAX);
        function later(this: unknown, ...values: unknown[]): unknown {
          current = origin;
          try {
            return Reflect.apply(callback, this, values);
          } finally {
            current = null;
          }
        }
        return Reflect.apply(target, self, [later, ...args]);
      },
    });
  for (const [owner, name] of [
    [process, "nextTick"],
    [globals, "setImmediate"],
  ] as const)
    Object.defineProperty(owner, name, { value: remembering(owner[name]), configurable: true, writable: true });
  const host = currentHost();
  const origins = new WeakMap<object, Origin>();
  const hooks = {
    init: (promise: object) => {
      if (currentHost() === host && isFollowing())
        origins.set(promise, Object.assign(here(), { earlier: null, promised: null }));
    },
    before: (promise: object) => {
      promised = origins.get(promise) ?? null;
      latest = promised ?? latest;
    },
    after: () => {
      promised = null;
    },
  };
  eventHooks().afterBoot.push(runAs(null, () => promiseHooks.createHook(hooks)) as () => void);
  eventHooks().stackOf = (promise) => origins.get(promise)?.stack;
  eventHooks().holdStack = () => {
    const held = shortened(here(), HOPS_MAX);
    return {
      get key(): string {
        return `${held.stack?.match(FRAME)}`;
      },
      resume: (task) => {
        const before = current;
        // Keep the tag of the current work, and not that of the saved stack, so that tags are the same with and without
        // a trace.
        current = { earlier: held, promised: held.promised, parent: held, tag: tag() };
        try {
          return task();
        } finally {
          current = before;
        }
      },
    };
  };
  eventHooks().libraryCalls = (isDeep) => {
    const origin = here();
    const chain: Origin[] = [];
    for (let each: Origin | null = origin; each !== null; each = each.earlier) chain.push(each);
    return isDeep ? callsBehind(origin) : packageCallsIn([...chain, origin.promised].map((each) => each?.stack ?? ""));
  };
  eventHooks().callSite = () => {
    const places = new Set<string>();
    let outer: string | undefined;
    const follow = (from: Origin | null): void => {
      for (let origin = from; origin !== null && places.size < PLACES_MAX; origin = origin.earlier) {
        const frames = [...(origin.stack ?? "").matchAll(FRAME)].filter(([, , file]) => !FOREIGN.test(file!));
        for (const [, awaiting, file, line] of frames)
          if (awaiting === undefined || places.size === 0) places.add(`${file}:${line}`);
        const [, , file, line] = frames.find(([, , each]) => each !== frames[0]![2]) ?? [];
        if (file !== undefined) outer ??= `${file}:${line}`;
      }
    };
    const origin = here();
    follow(origin);
    if (places.size === 0) follow(origin.promised);
    const shown = [...places].slice(0, PLACES_MAX);
    if (outer !== undefined && new Set(shown.map((place) => place.split(":")[0])).size === 1) shown.push(outer);
    return shown.length === 0 ? undefined : [...new Set(shown)].join(" < ");
  };
}

/**
 * Returns lines that describe where an unhandled error came from, because its own stack often shows only a client's
 * parser. For an 'error' event, Node records the emitter. For a rejection, the promise's creator is known only while
 * call sites are tracked.
 */
export function originOf(error: unknown, rejected?: Promise<unknown>): readonly string[] {
  try {
    const enhance = Object.getOwnPropertySymbols(Object(error)).find((key) => key.description === ENHANCE_STACK);
    const emitted = enhance && EMITTED.exec(Reflect.get(error as object, enhance)());
    const calls = callsIn(emitted?.[2] ?? (rejected && eventHooks().stackOf?.(rejected)));
    if (emitted) return [`${ORIGINS.event} ${emitted[1] ?? "EventEmitter"}.`, ...calls];
    return calls.length === 0 ? [] : [ORIGINS.rejection, ...calls];
  } catch {
    // The program has tampered with a stack. Throwing here would replace the error that ends the program.
    return [];
  }
}

/**
 * Returns the guest's current stack frames for display, and the outermost function of its own code, or else of a
 * package.
 */
export function guestCalls(): { readonly frames: readonly string[]; readonly outermost: string | undefined } {
  const stack = presentStack();
  const all = [...stack.matchAll(FRAME)];
  const [text = "", , file] = all.findLast(([, , each]) => !FOREIGN.test(each!)) ?? all.at(-1) ?? [];
  const name = /^at (?:async )?(\S+).* \(/.exec(text)?.[1];
  const frames = callsIn(stack).map((line) => line.replace("    in ", ""));
  return { frames, outermost: name === undefined ? file : `${name} of ${file}` };
}

/** Formats a stack's innermost guest frames for display, and adds the innermost frame of the user's own code. */
function callsIn(stack = ""): readonly string[] {
  const frames = [...stack.matchAll(FRAME)];
  const own = frames.filter(([, , file]) => !FOREIGN.test(file!)).slice(0, 1);
  return [...new Set([...frames.slice(0, CALLS_MAX), ...own])].map(
    ([frame]) => `    in ${frame.slice("at ".length).replace(/:\d+(\)?)$/, "$1")}`,
  );
}

/**
 * Follows parent stacks back to the user's code. Returns each library's calls from the most recent stack that has any.
 */
function callsBehind(origin: Origin): LibraryCall[] {
  const calls: LibraryCall[] = [];
  for (let each: Origin | null = origin; each !== null; each = each.parent) {
    const known = new Set(calls.map(({ library }) => library));
    const found = packageCallsIn([each.stack ?? ""]);
    // Skip the user's frames in older stacks. They would be mistaken for the direct caller of a different library.
    calls.push(...found.filter(({ library }) => !known.has(library) && (library !== OWN || each === origin)));
    if (found.some(({ library }) => library === OWN)) break;
  }
  return calls;
}

/** Cuts the chain of stacks after `hops` links, so that a loop of immediates does not retain all of its stacks. */
function shortened(origin: Origin, hops: number, link: "earlier" | "parent" = "earlier"): Origin {
  let last: Origin | null = origin;
  for (let i = 0; i < hops && last !== null; i++) last = last[link];
  if (last !== null) Object.assign(last, { [link]: null });
  return origin;
}
