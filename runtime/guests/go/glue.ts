/**
 * Runs the toolchain's wasm_exec.js in a private scope, so that Go sees only the clocks, randomness and globals of a
 * simulated host. Each boot evaluates the file again, because `syscall/js` can modify its global object.
 */
import { compileFunction } from "node:vm";
import { FineClock } from "../../guards/fine-clock.ts";
import { engine, type WasmMemory } from "../wasm.ts";
import { crashError } from "./crash.ts";

export type Glue = (...scope: unknown[]) => void;

/**
 * The environment that a simulated host provides to Go's runtime: arguments, clocks, randomness, timers and system
 * calls.
 */
export type GoEnvironment = {
  readonly argv: readonly string[];
  readonly env: { readonly [name: string]: string };
  /** The memory for the WebAssembly module to import. Null if the module defines its own memory. */
  readonly memory: WasmMemory | null;
  /** Objects that the program can reach through `js.Global()`. */
  readonly globals: { readonly fs: object; readonly [name: string]: object };
  /** Called whenever Go reads the monotonic clock. */
  onReading(): void;
  monotonicUs(): number;
  wallUs(): number;
  /** True if the scenario declares a bound on the offset between wall clocks. */
  readonly isSynchronized: boolean;
  uint32(): number;
  setTimeout(callback: () => void, delayMs: number): () => void;
  onExit(code: number): void;
  /**
   * Handles a Linux system call, whose number and arguments are on Go's stack. The WebAssembly module imports this
   * function.
   */
  systemCall(stackPointer: number): void;
};

/** An instantiated Go program. Each of its methods runs Go until all goroutines are blocked. */
export type GoRuntime = {
  readonly memory: WasmMemory;
  start(): void;
  resume(): void;
  /** Signals to Go that no event can wake it any more, so that it prints its goroutines and exits. */
  reportDeadlock(): void;
};

type Imports = { [name: string]: (stackPointer: number) => void };
/** The members of the class `Go` in wasm_exec.js that have not changed since Go 1.19. */
type Go = {
  argv: readonly string[];
  env: GoEnvironment["env"];
  exit: GoEnvironment["onExit"];
  mem: DataView;
  importObject: { gojs?: Imports; go?: Imports };
  run(instance: object): Promise<void>;
  _pendingEvent: { id: number };
  _resume(): void;
};

/** The global names that wasm_exec.js uses directly. Each is shadowed by a parameter. */
const SCOPE = "globalThis fs crypto performance Date console TextDecoder setTimeout clearTimeout WebAssembly".split(
  " ",
);
/** Offset added to the monotonic clock, because Go's runtime aborts if that clock reads zero. */
const UPTIME_NS = 1_000_000_000;
const WORD = 0x1_0000_0000;
const RECENT_NAMES = 1021;

export function compileGlue(source: string): Glue {
  return compileFunction(source, SCOPE, { filename: "wasm_exec.js" }) as Glue;
}

export function instantiate(glue: Glue, compiled: object, environment: GoEnvironment): GoRuntime {
  const scope: { [name: string]: unknown } = {
    ...{ Object, Array, Uint8Array, TextEncoder, TextDecoder: NameDecoder, Date: UtcDate },
    ...environment.globals,
    crypto: { getRandomValues: (bytes: Uint8Array) => fill(bytes, environment) },
    performance: { now: () => 0 },
    console: { log: () => {}, warn: () => {}, error: () => {} },
  };
  const hidden: { [name: string]: unknown } = {
    globalThis: scope,
    setTimeout: environment.setTimeout,
    clearTimeout: (cancel?: () => void) => cancel?.(),
    WebAssembly: { Instance: Object },
  };
  glue(...SCOPE.map((name) => hidden[name] ?? scope[name]));
  const go = new (scope["Go"] as new () => Go)();
  Object.assign(go, { argv: environment.argv, env: environment.env, exit: environment.onExit });
  Object.assign((go.importObject.gojs ?? go.importObject.go)!, clockImports(go, environment), {
    "runtime.simKernel": environment.systemCall,
  });
  const imports = { ...go.importObject, gojs: { ...go.importObject.gojs, memory: environment.memory } };
  const { exports } = new engine.Instance(compiled, imports);
  // `go.run` is async, and would turn an error at startup into a rejection. So it only prepares the call that `start`
  // makes.
  let start = (): void => {
    throw new RangeError("The arguments and the environment of a Go program must fit into 8 kB.");
  };
  const run = (...args: number[]): void => {
    start = () => (exports["run"] as typeof run)(...args);
  };
  go.run({ exports: { ...exports, run } }).catch(() => {});
  return {
    memory: exports["mem"] as WasmMemory,
    start,
    resume: () => go._resume(),
    reportDeadlock: () => {
      // A program that does not link syscall/js (nearly all do) cannot receive the deadlock event, so throw the error
      // here.
      if (!engine.Module.imports(compiled).some(({ name }) => name.startsWith("syscall/js.")))
        throw crashError("fatal error: all goroutines are asleep - deadlock!");
      go._pendingEvent = { id: 0 };
      go._resume();
    },
  };
}

/**
 * Returns replacements for the clocks of wasm_exec.js, which compute with floats and give wall time only in
 * milliseconds.
 */
function clockImports(go: Go, environment: GoEnvironment): Imports {
  const store = (address: number, value: number): void => {
    go.mem.setUint32(address, value % WORD, true);
    go.mem.setInt32(address + 4, Math.floor(value / WORD), true);
  };
  const phaseNs = environment.uint32() % 500;
  const fine = new FineClock();
  // Counts reads of the monotonic clock. Each adds only one nanosecond, because Go's scheduler reads that clock
  // constantly.
  let readings = 0;
  let lastUs = -1;
  let leadNs = 0;
  return {
    "runtime.nanotime1": (stack) => {
      environment.onReading();
      store((stack >>> 0) + 8, UPTIME_NS + (environment.monotonicUs() + fine.leadUs) * 1000 + readings++);
    },
    "runtime.walltime": (stack) => {
      const atUs = environment.monotonicUs();
      // Each read runs slightly ahead of the host's clock. With bounded clock offsets, that lead must shrink as time
      // passes.
      if (environment.isSynchronized) leadNs = Math.max(phaseNs, leadNs + 1 - (atUs - lastUs) * 1000);
      else leadNs = phaseNs + (fine.read(atUs) - atUs) * 1000;
      lastUs = atUs;
      const nowUs = environment.wallUs() + Math.floor(leadNs / 1000);
      const seconds = Math.floor(nowUs / 1_000_000);
      store((stack >>> 0) + 8, seconds);
      go.mem.setInt32((stack >>> 0) + 16, (nowUs - seconds * 1_000_000) * 1000 + (leadNs % 1000), true);
    },
  };
}

function fill(bytes: Uint8Array, { uint32 }: GoEnvironment): Uint8Array {
  for (let i = 0; i < bytes.length; i++) bytes[i] = uint32();
  return bytes;
}

/** Replaces Date for Go, which uses it to find the local time zone. It always reports UTC. */
class UtcDate {
  static now(): number {
    return 0;
  }

  getTimezoneOffset(): number {
    return 0;
  }
}

/**
 * A TextDecoder with a cache. Go passes a property's name on every access, and decoding it costs more than the access.
 */
class NameDecoder {
  /**
   * Recently decoded strings, indexed by their address in Go's memory modulo the cache size. A literal's address is
   * constant.
   */
  readonly #recent: string[] = new Array<string>(RECENT_NAMES).fill("");

  decode(view: DataView): string {
    const { byteOffset, byteLength } = view;
    const known = this.#recent[byteOffset % RECENT_NAMES]!;
    let same = 0;
    if (known.length === byteLength) while (same < byteLength && known.charCodeAt(same) === view.getInt8(same)) same++;
    if (same === byteLength && known.length === byteLength) return known;
    const text = Buffer.from(view.buffer, byteOffset, byteLength).toString();
    this.#recent[byteOffset % RECENT_NAMES] = text;
    return text;
  }
}
