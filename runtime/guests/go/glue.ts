/**
 * Runs the toolchain's wasm_exec.js in a scope of its own, so that Go sees only the clocks, randomness and globals of a
 * simulated host. Each boot evaluates it again: `syscall/js` can change its global object.
 */
import { compileFunction } from "node:vm";
import { FineClock } from "../../guards/fine-clock.ts";
import { engine, type WasmMemory } from "../wasm.ts";
import { crashError } from "./crash.ts";

export type Glue = (...scope: unknown[]) => void;

/** What a Go runtime needs of its surroundings. */
export type Surroundings = {
  readonly argv: readonly string[];
  readonly env: { readonly [name: string]: string };
  /** Null for a module that defines its own. */
  readonly memory: WasmMemory | null;
  /** For `js.Global()`. */
  readonly globals: { readonly fs: object; readonly [name: string]: object };
  /** Called whenever Go reads the monotonic clock. */
  onReading(): void;
  monotonicUs(): number;
  wallUs(): number;
  /** The scenario declares a bound on the offset of wall clocks. */
  readonly isSynchronized: boolean;
  uint32(): number;
  setTimeout(callback: () => void, delayMs: number): () => void;
  onExit(code: number): void;
  /** The import of a module that makes the system calls of Linux. */
  systemCall(stackPointer: number): void;
};

/** Each call runs Go until all goroutines wait. */
export type GoRuntime = {
  readonly memory: WasmMemory;
  start(): void;
  resume(): void;
  /** Tells Go that nothing can wake it, so that it prints its goroutines and exits. */
  reportDeadlock(): void;
};

type Imports = { [name: string]: (stackPointer: number) => void };
/** The parts of the class `Go` that are the same from Go 1.19 on. */
type Go = {
  argv: readonly string[];
  env: Surroundings["env"];
  exit: Surroundings["onExit"];
  mem: DataView;
  importObject: { gojs?: Imports; go?: Imports };
  run(instance: object): Promise<void>;
  _pendingEvent: { id: number };
  _resume(): void;
};

/** The names that the glue file uses without `globalThis`. */
const SCOPE = "globalThis fs crypto performance Date console TextDecoder setTimeout clearTimeout WebAssembly".split(
  " ",
);
/** Go refuses a monotonic clock that reads zero. */
const UPTIME_NS = 1_000_000_000;
const WORD = 0x1_0000_0000;
const RECENT_NAMES = 1021;

export function compileGlue(source: string): Glue {
  return compileFunction(source, SCOPE, { filename: "wasm_exec.js" }) as Glue;
}

export function instantiate(glue: Glue, compiled: object, around: Surroundings): GoRuntime {
  const scope: { [name: string]: unknown } = {
    ...{ Object, Array, Uint8Array, TextEncoder, TextDecoder: NameDecoder, Date: UtcDate },
    ...around.globals,
    crypto: { getRandomValues: (bytes: Uint8Array) => fill(bytes, around) },
    performance: { now: () => 0 },
    console: { log: () => {}, warn: () => {}, error: () => {} },
  };
  const hidden: { [name: string]: unknown } = {
    globalThis: scope,
    setTimeout: around.setTimeout,
    clearTimeout: (cancel?: () => void) => cancel?.(),
    WebAssembly: { Instance: Object },
  };
  glue(...SCOPE.map((name) => hidden[name] ?? scope[name]));
  const go = new (scope["Go"] as new () => Go)();
  Object.assign(go, { argv: around.argv, env: around.env, exit: around.onExit });
  Object.assign((go.importObject.gojs ?? go.importObject.go)!, clockImports(go, around), {
    "runtime.simKernel": around.systemCall,
  });
  const imports = { ...go.importObject, gojs: { ...go.importObject.gojs, memory: around.memory } };
  const { exports } = new engine.Instance(compiled, imports);
  // `run` is async, and would turn an error of Go's first slice into a rejection. So it only prepares the arguments.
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
      // Without the package syscall/js, which nearly every other one imports, Go cannot take an event.
      if (!engine.Module.imports(compiled).some(({ name }) => name.startsWith("syscall/js.")))
        throw crashError("fatal error: all goroutines are asleep - deadlock!");
      go._pendingEvent = { id: 0 };
      go._resume();
    },
  };
}

/** The glue's own clocks compute with floats, and its wall clock has only milliseconds. */
function clockImports(go: Go, around: Surroundings): Imports {
  const store = (address: number, value: number): void => {
    go.mem.setUint32(address, value % WORD, true);
    go.mem.setInt32(address + 4, Math.floor(value / WORD), true);
  };
  const phaseNs = around.uint32() % 500;
  const fine = new FineClock();
  // The scheduler reads the monotonic clock all the time, so each of those readings adds only a nanosecond.
  let readings = 0;
  let lastUs = -1;
  let leadNs = 0;
  return {
    "runtime.nanotime1": (stack) => {
      around.onReading();
      store((stack >>> 0) + 8, UPTIME_NS + (around.monotonicUs() + fine.leadUs) * 1000 + readings++);
    },
    "runtime.walltime": (stack) => {
      const atUs = around.monotonicUs();
      // A lead that stays would break the bound on the offset.
      if (around.isSynchronized) leadNs = Math.max(phaseNs, leadNs + 1 - (atUs - lastUs) * 1000);
      else leadNs = phaseNs + (fine.read(atUs) - atUs) * 1000;
      lastUs = atUs;
      const nowUs = around.wallUs() + Math.floor(leadNs / 1000);
      const seconds = Math.floor(nowUs / 1_000_000);
      store((stack >>> 0) + 8, seconds);
      go.mem.setInt32((stack >>> 0) + 16, (nowUs - seconds * 1_000_000) * 1000 + (leadNs % 1000), true);
    },
  };
}

function fill(bytes: Uint8Array, { uint32 }: Surroundings): Uint8Array {
  for (let i = 0; i < bytes.length; i++) bytes[i] = uint32();
  return bytes;
}

/** Go asks it for the local time zone. */
class UtcDate {
  static now(): number {
    return 0;
  }

  getTimezoneOffset(): number {
    return 0;
  }
}

/** Go passes the name of a property with every access. To decode it, and to look up a new string, costs more than the access. */
class NameDecoder {
  /** By the low bits of the address, which is constant for a literal. */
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
