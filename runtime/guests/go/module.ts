/** A Go program that is ready to boot. It is built or read, validated and compiled once per process. */
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { UsageError } from "../../command/errors.ts";
import { runAs } from "../../guards/guards.ts";
import { GO_PROGRAM } from "../../engine/undecided.ts";
import { engine } from "../wasm.ts";
import { type BuildOptions, build } from "./build/build.ts";
import { GO_PAGE, GO_VARIABLE } from "./build/failures.ts";
import { compileGlue, type Glue } from "./glue.ts";
import { HOST_DEVICE } from "./host-device.ts";
import { importingMemory, PAGE_BYTES } from "../memories.ts";
import { type Toolchain, toolchainFor } from "./toolchain.ts";
import { forgettable } from "../../user-code/reload.ts";
import { noteRead } from "../../loader/read-files.mjs";

export type GoModule = {
  /**
   * The name under which results record the program's `hash`. It contains the import path, which is the same on every
   * machine.
   */
  readonly name: string;
  /** The program's name, which it sees as `os.Args[0]`. */
  readonly command: string;
  readonly hash: string;
  readonly compiled: object;
  /** Initial size, in pages, of the memory that the compiled module imports. Null if it defines its own memory. */
  readonly memoryPages: number | null;
  readonly glue: Glue;
  /** True if the program makes Linux system calls. False for a plain build for GOOS=js. */
  readonly isLinux: boolean;
  /** True if the program links a Serve function of seedbed/workload, and so can be a workload's participant. */
  readonly canServe: boolean;
};

const WASM_MAGIC = "\0asm";
/**
 * The initial heap is estimated from the module's size, with this minimum. A page costs nothing until Go touches it.
 */
const HEAP_BYTES_MIN = 16 << 20;
const HEAP_PER_MODULE_BYTE = 3;
/** The names of the WebAssembly module from which Go's runtime imports: "gojs", or "go" before Go 1.21. */
const RUNTIME_IMPORTS = ["gojs", "go"];
/** The marker in a Go binary that precedes its import path, at the start of the build information (`go version -m`). */
const BUILD_INFO = Buffer.concat([Buffer.from("3077af0c9274080241e1c107e6d618e6", "hex"), Buffer.from("path\t")]);
const REBUILD = "Give the folder of its Go package, or build it with GOOS=js GOARCH=wasm go build.";

const modules = forgettable(new Map<string, GoModule>());

/**
 * Loads a Go program, cached per process. `file` is the absolute path of a package directory, a .go file or a
 * WebAssembly module. Throws UsageError with advice on failure.
 */
export function loadGo(file: string, tags: readonly string[] = [], options: Omit<BuildOptions, "tags"> = {}): GoModule {
  const key = JSON.stringify([file, tags, options]);
  const module = modules.get(key) ?? runAs(null, () => load(file, { ...options, tags }));
  modules.set(key, module);
  return module;
}

function load(file: string, options: BuildOptions): GoModule {
  const { tags = [], preempt = false } = options;
  noteRead(file);
  if (!fs.existsSync(file)) throw new UsageError(`${file} does not exist. Give the folder of a Go main package.`);
  const status = fs.statSync(file);
  const isSource = status.isDirectory() || file.endsWith(".go");
  if (!isSource && (tags.length > 0 || preempt))
    throw new UsageError(`${file} is already built, so ${preempt ? "preempt" : "tags"} would have no effect.`);
  // Validate a prebuilt module first, so that an unusable file is reported even if no Go toolchain is installed.
  const given = isSource ? null : compile(file, status.isFile() ? fs.readFileSync(file) : Buffer.alloc(0));
  const toolchain = toolchainFor(status.isDirectory() ? file : path.dirname(file));
  const { bytes, compiled, memoryPages } = given ?? compile(file, build(toolchain, file, options));
  requireVersion(file, compiled, toolchain);
  const isLinux = engine.Module.imports(compiled).some(({ name }) => name === "runtime.simKernel");
  if (!isLinux && bytes.includes(HOST_DEVICE))
    throw new UsageError(`${file} is built for GOOS=js, where seedbed/workload would have no effect (${GO_PAGE}).`);
  const importPath = importPathOf(bytes) ?? path.basename(file);
  return {
    name: `${GO_PROGRAM}${importPath}${tags.length === 0 ? "" : ` (${tags.join()})`}`,
    command: path.posix.basename(importPath),
    hash: createHash("sha256").update(bytes).digest("hex"),
    compiled,
    memoryPages,
    glue: compileGlue(toolchain.glue),
    isLinux,
    canServe: isLinux && bytes.includes("seedbed/workload.Serve"),
  };
}

function compile(file: string, bytes: Buffer): { readonly bytes: Buffer } & Pick<GoModule, "compiled" | "memoryPages"> {
  if (bytes.toString("latin1", 0, WASM_MAGIC.length) !== WASM_MAGIC)
    throw new UsageError(`${file} is not a WebAssembly module, and native programs cannot be simulated. ${REBUILD}`);
  const importing = importingMemory(bytes);
  let compiled: object;
  try {
    compiled = new engine.Module(importing?.bytes ?? bytes);
  } catch (error) {
    throw new UsageError(`${file} is not a valid WebAssembly module (${(error as Error).message}). ${REBUILD}`);
  }
  const imports = engine.Module.imports(compiled);
  if (imports.some(({ module }) => module.startsWith("wasi")))
    throw new UsageError(
      `${file} was built for WASI (GOOS=wasip1, TinyGo or Rust), which is not supported. ${REBUILD}`,
    );
  if (builderOf(compiled) === undefined) throw new UsageError(`${file} was not built by Go. ${REBUILD}`);
  const foreign = imports.find(({ module }) => !RUNTIME_IMPORTS.includes(module));
  if (foreign !== undefined)
    throw new UsageError(
      `${file} imports ${foreign.module}.${foreign.name}, which Seedbed does not provide. Remove that go:wasmimport (${GO_PAGE}).`,
    );
  const heapPages = Math.ceil(Math.max(HEAP_BYTES_MIN, HEAP_PER_MODULE_BYTE * bytes.length) / PAGE_BYTES);
  return { bytes, compiled, memoryPages: importing && importing.pages + heapPages };
}

/**
 * Throws UsageError unless the toolchain has the minor version that built the module, as wasm_exec.js differs between
 * them.
 */
function requireVersion(file: string, compiled: object, { version }: Toolchain): void {
  const builder = builderOf(compiled)!; // `compile` has rejected any module that names no Go version
  if (builder === /go1\.\d+/.exec(version)?.[0]) return;
  throw new UsageError(
    `${file} was built by ${builder}, and needs the wasm_exec.js of that version, but the toolchain is ${version}.\nGive the folder of its Go package, or set ${GO_VARIABLE} to the bin directory of ${builder}.`,
  );
}

/** Returns the Go version that built a module, such as "go1.26", or undefined if Go did not build it. */
function builderOf(compiled: object): string | undefined {
  const [section] = engine.Module.customSections(compiled, "producers");
  return section && /go1\.\d+/.exec(Buffer.from(section).toString("latin1"))?.[0];
}

/**
 * Returns the import path of a module's main package. Null if it is not recorded, as for a build from a list of files.
 */
function importPathOf(bytes: Buffer): string | null {
  const at = bytes.indexOf(BUILD_INFO);
  const found = at < 0 ? null : bytes.toString("utf8", at + BUILD_INFO.length, bytes.indexOf("\n", at));
  return found === "command-line-arguments" ? null : found;
}
