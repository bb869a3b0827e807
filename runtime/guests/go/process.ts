/** One boot of a Go program on a simulated host: its start, its standard streams, and the ways in which it ends. */
import type { Host } from "../../../sim/host.ts";
import { current } from "../../guards/kit.ts";
import { UNDECIDED, type Undecided } from "../../engine/undecided.ts";
import { collectIfLarge } from "../../processes/garbage.ts";
import { guestUse } from "../../guest-bridge/guest-use.ts";
import { GuestError } from "../errors.ts";
import { currentProcess } from "../machines/process.ts";
import { CRASH_START, crashError } from "./crash.ts";
import { makeFiles } from "./files.ts";
import { instantiate } from "./glue.ts";
import { hostDevice, type Offers } from "./host-device.ts";
import { makeKernel } from "./linux/kernel.ts";
import { takeMemory } from "../memories.ts";
import type { GoModule } from "./module.ts";
import { Scheduler } from "./scheduler.ts";
import { makeSockets } from "./sockets.ts";
import { Spinning } from "./spinning.ts";
import { printer, type Sink, Stdin } from "./streams.ts";

guestUse.isLoaded = true;

export type GoProcessOptions = {
  readonly argv?: readonly string[];
  readonly env?: { readonly [name: string]: string };
  /** If true, standard input stays open for writes. By default the program reads end of file. */
  readonly isStdinOpen?: boolean;
  readonly isScript?: boolean;
  /** Maximum duration of a stall injected into a goroutine (see interleaving.ts). */
  readonly stallUsMax?: number;
  /**
   * Output handlers. They receive chunks, not lines, and only while Go is not running. By default the host prints the
   * output.
   */
  readonly onStdout?: Sink;
  readonly onStderr?: Sink;
  /** Receives each write to /dev/seedbed, only while Go is not running. If it is absent, that device does not exist. */
  readonly onDevice?: Sink;
  readonly offers?: Offers | undefined;
  /**
   * Called before the host exits, if the program ended without a crash or a stop request. `lastStderr` is its last
   * stderr write.
   */
  readonly onExit?: (code: number, lastStderr: string) => void;
};

/**
 * Writes to a Go program's stdin and to its /dev/seedbed. A call may run Go immediately, so make it in an event of the
 * host.
 */
export type GoProcess = { write(data: string | Uint8Array): void; end(): void; toDevice(text: string): void };

/**
 * The property reported for an endless loop that cannot be paused: in a plain GOOS=js build, or if the loop counts no
 * steps.
 */
const ENDLESS_LOOP = "endless-loop";
/**
 * Maximum clock reads before Go must block. Go reads the clock at each goroutine switch, so this also ends channel
 * loops.
 */
const READINGS_MAX = 2_000_000;
/**
 * Approximate clock reads per loop step. It converts the step limit for a plain GOOS=js build, which counts no steps.
 */
const READINGS_PER_STEP = 2;
/** Maximum writes kept from Go's runtime each time Go runs. A crash may print the stacks of thousands of goroutines. */
const RUNTIME_WRITES_MAX = 50_000;
const CRASH_CODE = 2;
const EMPTY_DISK = "The disk is simulated and starts empty: create folders with os.MkdirAll, and embed files.";
const EXITED = new Error("The Go program has exited.");
const SPINNING = new Error("The Go program does not wait.");

/**
 * Starts a Go program, and runs it until all goroutines block. A panic, fatal error or deadlock is the host's uncaught
 * error.
 */
export function startGo(host: Host, module: GoModule, options: GoProcessOptions = {}): GoProcess {
  if (currentProcess()?.machine.timeline)
    throw new GuestError("A Go program on a shared machine", "give its host a machine of its own.");
  const printOut = printer("stdout");
  const printError = printer("stderr");
  const { onStdout = printOut, onStderr = printError } = options;
  let lastStderr: Uint8Array = new Uint8Array();
  const { uncaught, deny, startGuest } = current()!; // a program starts in an event of its host
  const watch = startGuest?.(options.isScript === true ? "script" : "service") ?? null;
  const readingsMax = watch === null ? READINGS_MAX : READINGS_PER_STEP * watch.stepsMax;
  collectIfLarge();
  guestUse.boots++;
  host.identify(module.name, module.hash);
  let exitCode: number | null = null;
  let isStopping = false;
  let missing: { readonly path: string; readonly atUs: number } | null = null;
  // The next three variables are reset for each slice: one run of Go until all of its goroutines block.
  let output: (readonly [Sink, Uint8Array])[] = [];
  let crash: string | null = null;
  let readings = 0;

  const write = (descriptor: number, bytes: Uint8Array): void => {
    if (bytes.length === 0) return;
    output.push([descriptor === 1 ? onStdout : onStderr, bytes]);
    if (descriptor !== 1) lastStderr = bytes;
  };
  const writeSync = (descriptor: number, view: Uint8Array): void => {
    if (output.length > RUNTIME_WRITES_MAX) return;
    const bytes = Buffer.from(view);
    const text = bytes.toString("latin1");
    if (crash !== null || CRASH_START.test(text)) crash = (crash ?? "") + text;
    write(descriptor, bytes);
  };
  const slice = (enter: () => void): boolean => {
    [crash, readings] = [null, 0];
    try {
      enter();
    } catch (error) {
      if (error === SPINNING) host.observe(UNDECIDED, () => unpausable(host, module, readingsMax));
      // Ignore errors after an exit, because wasm_exec.js may still try to resume the program.
      else if (exitCode === null) uncaught(error);
      if (exitCode === null) return false;
    }
    const written = output;
    output = [];
    for (const [sink, bytes] of written) sink(bytes);
    if (exitCode === null) return true;
    for (const flush of [printOut, printError]) flush(new Uint8Array());
    // Hint at the empty disk only on the first boot. After a restart, a missing file may be the bug itself.
    if (exitCode !== 0 && host.boot.incarnation === 1 && missing?.atUs === host.clock.monotonicUs())
      deny?.("refused", `${missing.path} was not found. ${EMPTY_DISK}`);
    if (exitCode === CRASH_CODE && crash !== null) uncaught(crashError(Buffer.from(crash, "latin1").toString()));
    else if (!isStopping) options.onExit?.(exitCode, Buffer.from(lastStderr).toString().trim());
    host.exit(`exit status ${exitCode}`);
    return false;
  };

  const onStuck = (): void => scheduler.post((kernel ?? runtime).reportDeadlock);
  const scheduler: Scheduler = new Scheduler(host, { slice, onStuck });
  const { isLinux } = module;
  const isStdinOpen = options.isStdinOpen === true;
  const stdin = new Stdin(scheduler, isStdinOpen);
  const onMissing = (path: string): void => {
    missing = { path, atUs: host.clock.monotonicUs() };
  };
  const onReading = (): void => {
    if (++readings > readingsMax) throw SPINNING;
  };
  const env = { HOSTNAME: host.name, HOME: "/root", ...options.env };
  const runtime = instantiate(module.glue, module.compiled, {
    argv: [module.command, ...(options.argv ?? [])],
    env,
    memory: module.memoryPages === null ? null : takeMemory(module.compiled, module.memoryPages),
    globals: isLinux
      ? { fs: { writeSync } }
      : {
          ...makeFiles(host, scheduler, { stdin, write, writeSync }, onMissing),
          seedbed: makeSockets(host, scheduler),
        },
    onReading,
    systemCall: (stackPointer) => {
      onReading();
      kernel!.call(stackPointer); // only a Linux build has this import, and such a build has a kernel
    },
    monotonicUs: host.clock.monotonicUs,
    wallUs: host.clock.wallUs,
    isSynchronized: host.clock.offsetUsMax !== undefined,
    uint32: host.random.uint32,
    setTimeout: (callback, delayMs) => scheduler.after(delayMs * 1000, callback),
    onExit: (code) => {
      exitCode = code;
    },
  });
  const onStop = (): void => {
    isStopping = true;
  };
  const exit = (code: number): never => {
    exitCode = code;
    throw EXITED;
  };
  const hooks = { ...runtime, scheduler, command: module.command, env, isStdinOpen, write, onMissing, onStop, exit };
  const spinning = watch && new Spinning(host, watch);
  const onTick = (): void => {
    readings = 0;
  };
  const { onDevice, stallUsMax } = options;
  const queued = (sink: Sink) => (bytes: Uint8Array) => void output.push([sink, bytes]);
  const writeDevice = onDevice && queued(onDevice);
  const open = hostDevice(host, options.offers);
  const connect: typeof open = (send) => queued(open(send));
  const kernel = isLinux ? makeKernel(host, { ...hooks, spinning, onTick, stallUsMax, writeDevice, connect }) : null;
  scheduler.post(runtime.start);
  const input = kernel?.stdin ?? stdin;
  return { write: (data) => input.write(data), end: () => input.end(), toDevice: (text) => kernel?.toDevice(text) };
}

function unpausable(host: Host, { command }: GoModule, readings: number): Undecided {
  return {
    property: ENDLESS_LOOP,
    cause: `${command} on ${host.name} seems to be in an endless loop: it read the clock, made a system call or switched goroutines ${readings} times without waiting`,
    remedy:
      "Virtual time passes only while all goroutines wait. Use time.Sleep in that loop, or raise limits.loopStepsMax.",
  };
}
