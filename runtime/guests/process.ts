/** Builds the `process` object of one boot, with its environment, standard streams, signals and exit handling. */
import { EventEmitter } from "node:events";
import { Readable, Writable } from "node:stream";
import { inspect } from "node:util";
import { bootKey, eventHooks, uncaughtOrigins } from "../engine/event-hooks.ts";
import { guestUse } from "../guest-bridge/guest-use.ts";
import { runAs } from "../guards/guards.ts";
import { countStep, STEPS } from "../guards/steps.ts";
import type { Boot } from "./boot.ts";
import { originOf } from "./call-site.ts";
import type { WatchedHost } from "./children/types.ts";
import { GuestExit, isCalledByOwnCode, noteUncaught, refusing } from "./errors.ts";
import { folderOf } from "./files/folder.ts";
import { finishFileCalls } from "./files/thread-pool.ts";
import type { Internal } from "./internals.ts";
import { processOverrides } from "./machine.ts";
import { INIT_PID, isIgnoredByDefault } from "./machines/process.ts";
import { withoutColumns } from "./modules/stacks.ts";
import { isTypeScript } from "./modules/tsconfig.ts";
import { addOnError } from "./packages/add-ons.ts";
import { setTimeZone } from "./time-zone.ts";
import { osConstants, linuxBindings } from "./platform/constants.ts";

/** Interval between checks of whether a script or a stopping program has no pending work left, and so should exit. */
const IDLE_US = 10_000;

/** Node's exit code for a program whose top-level `await` never settles. */
export const EXIT_UNSETTLED_AWAIT = 13;
/** Node's exit code if a listener for "uncaughtException" throws. */
const EXIT_HANDLER_FAILED = 7;

const REFUSED_FINALIZATION = Object.fromEntries(
  ["register", "registerBeforeExit", "unregister"].map((name) => [
    name,
    refusing(`process.finalization.${name}`, 'it waits for the end of the tool: use process.on("exit").'),
  ]),
);

const REFUSED_CALLS = Object.fromEntries(
  [
    ["setuid setgid seteuid setegid setgroups initgroups", "the user is always root: turn the change of user off."],
    ["setUncaughtExceptionCaptureCallback", 'use process.on("uncaughtException").'],
  ].flatMap(([names, instead]) => names!.split(" ").map((name) => [name, refusing(`process.${name}`, instead!)])),
);

export type GuestProcess = NodeJS.Process;

/**
 * Creates a boot's `process`. `filename` becomes `argv[1]`. Members not set here are inherited from the guarded real
 * `process`. `files` returns the boot's `fs` binding.
 */
export function makeProcess(boot: Boot, filename: string, files: () => Internal): GuestProcess {
  const { host, options, process: self } = boot;
  const guest: GuestProcess = Object.create(process);
  // In a child, listeners get `process` as `this`, as Node's code for the IPC channel needs.
  const emitter = new EventEmitter();
  const events = options.child
    ? Object.defineProperties(guest as EventEmitter, Object.getOwnPropertyDescriptors(emitter))
    : emitter;
  // Node caches the result of `process.cwd()`, so it does not change when the directory is renamed.
  let cwd = boot.directory.path;
  let isExiting = false;
  const exit = (code?: number): never => {
    guest.exitCode = Number(code ?? guest.exitCode ?? 0);
    // Emit "exit" only once, and read the code afterwards. A listener may call process.exit again, or change the code.
    if (!isExiting) {
      isExiting = true;
      events.emit("exit", guest.exitCode);
    }
    const status = Number(guest.exitCode ?? 0);
    if (!boot.hasExited) options.pipes?.onExit(status);
    if (!boot.hasExited && self !== undefined) self.status = { code: status, signal: null };
    boot.hasExited = true;
    finishFileCalls(boot);
    host.exit(`process.exit(${status})`);
    throw new GuestExit(status);
  };
  const own = {
    env: makeEnvironment({
      ...(!options.child && { NODE_ENV: "production", HOSTNAME: options.machine?.hostname ?? host.name }),
      ...options.env,
    }),
    argv: ["/usr/bin/node", filename, ...(options.argv ?? [])],
    // Each boot has its own `hrtime`, because fake timer libraries modify it, and that must not affect other hosts.
    hrtime: Object.assign(process.hrtime.bind(null), { bigint: () => process.hrtime.bigint() }),
    // Count the step here and not in the guard of nextTick, because vitest may replace that guard with the real
    // function.
    nextTick: (...args: Parameters<typeof process.nextTick>) => {
      countStep(STEPS.job);
      process.nextTick(...args);
    },
    argv0: "node",
    execArgv: [],
    execPath: "/usr/bin/node",
    title: "node",
    exitCode: undefined as number | undefined,
    stdin: Object.assign(options.pipes?.stdin ?? input(options.stdin), { fd: 0, isTTY: false }),
    stdout: output(boot, "stdout", 1),
    stderr: output(boot, "stderr", 2),
    cwd: () => cwd,
    chdir: (folder: string) => {
      try {
        cwd = files()["realDirectory"](folder);
      } catch (error) {
        const { code, syscall } = error as NodeJS.ErrnoException;
        throw syscall === undefined ? error : boot.systemError(code!, "chdir", cwd, folder);
      }
      // Apply the pending file calls before looking up the directory, because they may create or replace it. The boot
      // keeps a reference to the directory itself, and not just its path.
      self?.machine.settle();
      boot.directory = folderOf(host, cwd);
    },
    umask: (mask?: number | string) => {
      const before = boot.umask;
      if (mask !== undefined) boot.umask = (typeof mask === "string" ? Number.parseInt(mask, 8) : mask) & 0o777;
      return before;
    },
    exit,
    reallyExit: exit,
    abort: () => exit(134),
    // Exit hooks signal their own process, to raise a signal again after they have removed their listeners.
    kill: (pid: number, signal: NodeJS.Signals | number = "SIGTERM") => {
      if (self !== undefined) {
        requirePid(pid);
        if (!Number.isInteger(signal)) signal = requireSignalName(signal || "SIGTERM");
        if (Number(pid) === 0 && signal !== 0) self.killRestOfGroup(signalOf(boot, signal).name);
      }
      const isOwn = Number(pid) === guest.pid || Number(pid) === 0;
      if (self !== undefined && (!isOwn || self.threadId > 0 || signal === "SIGSTOP")) {
        countStep(STEPS.call);
        const name = signal === 0 ? 0 : signalOf(boot, signal).name;
        if (!self.kill(isOwn ? self.pid : Number(pid), name))
          throw Object.assign(boot.systemError("ESRCH", "kill"), { message: "kill ESRCH" });
      } else if (!isOwn) throw boot.systemError("ESRCH", "kill");
      else if (signal !== 0) raise(boot, events, signal);
      return true;
    },
    binding: (name: string) => legacyBinding(boot, name),
    ...REFUSED_CALLS,
    // Hide the real process's IPC channel and main module, which exist under a test runner.
    ...{ send: undefined, disconnect: undefined, channel: undefined, connected: undefined, mainModule: undefined },
    ...{ _channel: undefined, _send: undefined, _disconnect: undefined, _handleQueue: undefined },
    // Hide the real values, which depend on how Seedbed was started and on what has run in its process.
    ...{ moduleLoadList: [], _events: Reflect.get(events, "_events") },
    // Pretend that tsx is preloaded, because plug-in loaders check this list to decide whether they may load
    // TypeScript.
    _preload_modules: isTypeScript(filename) ? ["tsx"] : [],
    dlopen: (_module: object, file: string) => {
      throw addOnError(String(file));
    },
    // These do nothing: environment variables come from the option `env`, and stacks are always source-mapped.
    loadEnvFile: () => {},
    setSourceMapsEnabled: () => {},
    versions: { ...process.versions },
    // Omit `libUrl`, which exists only on Windows.
    release: Object.fromEntries(Object.entries(process.release).filter(([name]) => name !== "libUrl")),
    finalization: "finalization" in process ? REFUSED_FINALIZATION : undefined,
    ...processOverrides({ ...(self && { pid: self.pid }), ...options.machine }),
  };
  const chaining =
    (name: string) =>
    (...args: unknown[]): unknown => {
      const result: unknown = Reflect.apply(emitter[name as "on"], events, args);
      return result === events ? guest : result;
    };
  const methods = Object.fromEntries(
    Object.getOwnPropertyNames(EventEmitter.prototype)
      .filter((name) => name !== "constructor" && typeof emitter[name as "on"] === "function")
      .map((name) => [name, chaining(name)]),
  );
  Object.defineProperties(guest, Object.getOwnPropertyDescriptors({ ...methods, ...own }));
  if (self !== undefined) {
    // As on Linux, a process whose parent has ended reports init as its parent.
    const ppid = (): number => (self.main.parent?.main.hasEnded === false ? self.main.parent.pid : INIT_PID);
    Object.defineProperty(guest, "ppid", { get: ppid, enumerable: true, configurable: true });
    self.onSignal = (name) => {
      if (!events.emit(name, name, signalOf(boot, name).number)) return false;
      // A service that is asked to stop ends once it has nothing left to do. A script always does.
      if (/^SIG(?:TERM|INT)$/.test(name) && options.isScript !== true && !boot.isStopping) {
        boot.isStopping = true;
        endWhenIdle(boot, guest);
      }
      return true;
    };
  }
  host.onStop(() => {
    if (!events.emit("SIGTERM", "SIGTERM", osConstants.signals.SIGTERM)) return false;
    boot.isStopping = true;
    endWhenIdle(boot, guest);
    return true;
  });
  /**
   * Ends a child process or thread after an uncaught error, and leaves the failure for its parent to handle. Returns
   * false, and does nothing, if the error must fail the run instead.
   */
  const crash = (error: unknown, code: number): boolean => {
    const { child } = options;
    if (noteUncaught(error) || child === undefined) return false;
    if (child.isClusterWorker && (host as WatchedHost).failsByCrash?.(error)) return false;
    const log = (): void => host.log(`uncaught ${error instanceof Error ? stackForReport(error) : inspect(error)}`);
    const end = (): void => exit(code);
    // Each step may throw: a getter of the error, an "exit" listener, and `exit` itself. `end` is called twice, in case
    // a listener interrupts the first call. The second call emits no event.
    for (const step of [log, () => child.report(error), end, end])
      try {
        if (!boot.hasExited) step();
      } catch {}
    return true;
  };
  host.onUncaught((error, rejected) => {
    try {
      if (dispatchUncaught(events, error, rejected)) return true;
    } catch (thrown) {
      if (options.child && (boot.hasExited || crash(thrown, self?.threadId ? 1 : EXIT_HANDLER_FAILED))) return true;
      throw thrown;
    }
    if (crash(error, 1)) return true;
    finishFileCalls(boot);
    uncaughtOrigins.set(bootKey(host.name, host.boot.incarnation), originOf(error, rejected));
    if (error instanceof Error) Reflect.set(error, "stack", stackForReport(error));
    return false;
  });
  return guest;
}

/**
 * Implements `process.binding` for old packages. It allows only constant tables and type checks, which perform no I/O.
 */
function legacyBinding({ internals }: Boot, name: string): object {
  if (name === "constants" || name === "uv") return { ...linuxBindings(internals)[name] };
  if (name === "natives") return { ...internals.natives };
  if (name === "util") return runAs(null, () => internals.requireBuiltin("internal/legacy/processbinding")["util"]());
  return refusing(`process.binding(${JSON.stringify(name)})`, "it reaches native code: use the public module.")();
}

/**
 * Creates a guest's `process.env`. As in Node, assigned values become strings, and a change of TZ takes effect
 * immediately.
 */
function makeEnvironment(variables: object): NodeJS.ProcessEnv {
  const environment = new Proxy<object>(
    {},
    {
      get: (target, name) => {
        // Report reads only if the guest was given the whole real environment, which the presence of PATH indicates.
        if ("PATH" in variables) guestUse.onVariable?.(name, isCalledByOwnCode);
        return Reflect.get(target, name);
      },
      set: (target, name, value) => {
        if (name === "TZ") setTimeZone(`${value}`);
        return Reflect.set(target, name, `${value}`);
      },
      deleteProperty: (target, name) => {
        if (name === "TZ") setTimeZone("UTC");
        return Reflect.deleteProperty(target, name);
      },
    },
  );
  return Object.assign(environment, variables) as NodeJS.ProcessEnv;
}

/**
 * Delivers a signal that the program sends to itself. Listeners run in a later event. Without any, a fatal signal ends
 * it now.
 */
function raise(boot: Boot, events: EventEmitter, signal: string | number): void {
  const { host, soon, process: self } = boot;
  const { name, number } = signalOf(boot, signal);
  if (name !== "SIGKILL" && events.listenerCount(name) > 0) soon(() => events.emit(name, name, number));
  else if (!isIgnoredByDefault(name)) {
    if (self !== undefined) self.status = { code: null, signal: name };
    host.exit(name);
    throw new GuestExit(128 + number);
  }
}

/** Throws Node's error for a pid that is no integer, such as the NaN that `parseInt` finds in an empty lock file. */
function requirePid(pid: unknown): void {
  if (pid !== null && Number(pid) === (Number(pid) | 0)) return;
  const error = new TypeError(`The "pid" argument must be of type number. Received ${inspect(pid)}`);
  throw Object.assign(error, { code: "ERR_INVALID_ARG_TYPE" });
}

/** Returns `name`, or throws Node's error if no signal has that name. */
function requireSignalName(name: string | number): NodeJS.Signals {
  if (Object.hasOwn(osConstants.signals, name)) return name as NodeJS.Signals;
  throw Object.assign(new TypeError(`Unknown signal: ${name}`), { code: "ERR_UNKNOWN_SIGNAL" });
}

/** Returns the name and the number of a signal, given either. Throws EINVAL if Linux has no such signal. */
function signalOf({ systemError }: Boot, signal: string | number): { readonly name: string; readonly number: number } {
  const found = Object.entries(osConstants.signals).find((entry) => entry.includes(signal));
  if (found === undefined) throw systemError("EINVAL", "kill");
  return { name: found[0], number: found[1] };
}

/**
 * Makes the program exit once it has no pending work, as Node does when its event loop is empty. Emits "beforeExit"
 * first.
 */
export function endWhenIdle(boot: Boot, process: GuestProcess): void {
  const { timers } = boot.host;
  const isWaiting = (): boolean => [...boot.waiting].some((each) => each.hasRef());
  const end = (): void => process.exit(process.exitCode ?? (boot.isAwaiting ? EXIT_UNSETTLED_AWAIT : 0));
  timers.after(IDLE_US, () => {
    if (isWaiting()) return endWhenIdle(boot, process);
    if (process.listenerCount("beforeExit") === 0) return end();
    // Check for new work after every event, because work that "beforeExit" listeners start may finish before the next
    // check.
    const { afterEvent } = eventHooks();
    let hasWork = false;
    const look = (): void => {
      hasWork ||= isWaiting();
    };
    afterEvent.push(look);
    timers.after(0, () => {
      afterEvent.splice(afterEvent.indexOf(look), 1);
      if (hasWork) endWhenIdle(boot, process);
      else end();
    });
    process.emit("beforeExit", Number(process.exitCode ?? 0));
    look();
  });
}

/**
 * Returns an error's stack for a short report: with its cause, without columns, and without Node's frames if there are
 * others.
 */
function stackForReport(error: Error): string {
  const lines = withoutColumns(error.stack ?? "").split("\n");
  const own = lines.filter((line) => !/^\s+at .*\(?node:/.test(line));
  const hasOwn = own.some((line) => /^\s+at /.test(line));
  const cause = error.cause instanceof Error ? [`  caused by ${error.cause.name}: ${error.cause.message}`] : [];
  const [first = "", ...frames] = hasOwn ? own : lines;
  return [first, ...cause, ...frames].join("\n");
}

/**
 * Passes an uncaught error to the program's listeners, in Node's order. Returns false if none handles it, which means a
 * crash.
 */
function dispatchUncaught(events: EventEmitter, error: unknown, rejected?: Promise<unknown>): boolean {
  if (error instanceof GuestExit) return true;
  if (rejected !== undefined && events.emit("unhandledRejection", error, rejected)) return true;
  const origin = rejected === undefined ? "uncaughtException" : "unhandledRejection";
  events.emit("uncaughtExceptionMonitor", error, origin);
  return events.emit("uncaughtException", error, origin);
}

function input(text = ""): Readable {
  return text === "" ? Readable.from([]) : Readable.from([Buffer.from(text)], { objectMode: false });
}

/** Creates a guest's stdout or stderr. Like any program's output, it goes into the trace and the output of `run`. */
function output({ print, process: self }: Boot, name: "stdout" | "stderr", fd: number): Writable {
  const stream = new Writable({
    decodeStrings: false,
    write: (chunk: string | Uint8Array, _encoding, done) => {
      if (!print(name, chunk, done)) done();
    },
    // Undo the destruction that an error causes, because Node's stdout and stderr stay usable after an error.
    destroy(error, done) {
      done(error);
      if (error) Reflect.get(this, "_undestroy").call(this);
    },
  });
  // At the end of its source, `pipe` closes any destination except the real standard streams. This simulated stream
  // must stay open too, so remove the listener with which `pipe` would close it.
  const keepOpen = (source: Readable): void => {
    const listener = source.listeners("end").at(-1) as (() => void) | undefined;
    if (listener?.name === "onend") source.off("end", listener);
  };
  if (self !== undefined) stream.on("pipe", keepOpen);
  return Object.assign(stream, { fd, isTTY: false });
}
