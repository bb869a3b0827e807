/**
 * The source edits applied to Go's standard library and to x/sys/unix. They preserve all line numbers. The functions
 * that the edited code calls are defined in go/_overlay/.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { packageRoot } from "../../../sources/version.ts";

/** The source text of a package's files, keyed by file name. */
export type Sources = Map<string, string>;

type Edit = {
  /** Describes the code that the edit looks for. It appears in the error message if that code is not found. */
  readonly subject: string;
  /**
   * True if only some Go releases have the edited code. If a release has it under another name, the build fails later.
   */
  readonly isOptional?: boolean;
  apply(text: string): string;
};

type Port = { readonly edits: readonly Edit[]; readonly shim: string };

const SYSTEM_CALLS = ["Syscall", "Syscall6", "RawSyscall", "RawSyscall6"];
const POLL_HOOKS = ["ServerInit", "Open", "Close", "Wait", "WaitCanceled", "Reset", "SetDeadline", "Unblock"];
const FORK_HOOKS = ["BeforeFork", "AfterFork", "AfterForkInChild", "BeforeExec", "AfterExec"];
const WASM_IMPORT_MINOR = 21;

/**
 * Makes Go's mmap wrapper key a mapping by its first byte instead of its last. The end of a large mapping is not backed
 * by memory, and the garbage collector must not find a pointer to it.
 */
const MAPPING_KEY = replace("the key of a mapping", /&(\w+)\[cap\(\1\)-1\]/g, "&$1[0]");

const PORTS: { readonly [importPath: string]: Port } = {
  runtime: {
    shim: "runtime.go",
    edits: [
      replace("GOOS", /(?<![.\w"])GOOS\b(?![=:])/g, "simGOOS"),
      replace("the call of eventHandler", /(?<=^\t(?:if !)?)eventHandler\(\)/gm, "simEvent()"),
      // Report a page size of 4 kB. WebAssembly's pages are 64 kB, and databases would adopt that size.
      replace("Getpagesize", /(?<=Getpagesize\(\) int \{ return )int\(physPageSize\)/g, "4096"),
      replace("NumCPU", /^func NumCPU\(\) int \{$/gm, "$& if simProcessors != 0 { return simProcessors };"),
      replace(
        "GOMAXPROCS",
        /^func GOMAXPROCS\(n int\) int \{$/gm,
        "$& if simProcessors != 0 { return simLimitProcessors(n) };",
      ),
      replace("the start of a goroutine", /runqput\(\w+, newg, true\)/g, "if !simStartsLate(newg) { $& }"),
      counted("chansend1"),
      counted("selectnbsend"),
      counted("selectnbrecv"),
      counted("selectgo"),
      counted("Gosched"),
      counted("timeSleep"),
      // simReceive counts only receives from a closed channel. Any other receive has a matching send, which is counted.
      counted("chanrecv1", "simReceive(c)"),
      counted("chanrecv2", "simReceive(c)"),
      counted("time_now", "simStep(simCallSteps)"),
      optional(counted("time_runtimeNano", "simStep(simCallSteps)")),
    ],
  },
  sync: {
    shim: "sync.go",
    edits: [
      replace("Lock", /^func \((\w+) \*(?:RW)?Mutex\) R?Lock\(\) \{/gm, "$& $1.simLock();"),
      replace("Unlock", /^func \((\w+) \*(?:RW)?Mutex\) R?Unlock\(\) \{/gm, "$& defer $1.simUnlock();"),
    ],
  },
  syscall: {
    shim: "syscall.go",
    edits: [
      ...[...SYSTEM_CALLS, "rawSyscallNoError", "rawVforkSyscall", "cgocaller"].map(redirect),
      ...[...FORK_HOOKS, "doAllThreadsSyscall"].map((name) => redirect(`runtime_${name}`)),
      optional(replace("an import", /^\t(?:\w+ )?"(?:internal\/runtime|runtime\/internal)\/syscall.*"$/gm, "")),
      MAPPING_KEY,
    ],
  },
  "internal/poll": {
    shim: "poll.go",
    edits: [
      ...[...POLL_HOOKS.map((name) => `runtime_poll${name}`), "runtime_isPollServerDescriptor"].map(redirect),
      replace("the release of a descriptor's lock", /runtime_Semrelease\(mutexSema\)/g, "$&; simHandOff()"),
    ],
  },
  "internal/syscall/unix": { shim: "unix.go", edits: ["fcntl", "vgetrandom"].map(redirect).map(optional) },
  os: { shim: "os.go", edits: ["ignoreSIGSYS", "restoreSIGSYS"].map(redirect).map(optional) },
  "os/signal": {
    shim: "signal.go",
    edits: ["_disable", "_enable", "_ignore", "_ignored", "_recv", "WaitUntilIdle"].map((name) =>
      redirect(`signal${name}`),
    ),
  },
  "golang.org/x/sys/unix": {
    shim: "xsys.go",
    edits: [
      ...[...SYSTEM_CALLS, "SyscallNoError", "RawSyscallNoError"].map(redirect),
      // Keep the import of syscall in use, because only the removed declarations referred to it.
      replace("the import of syscall", /^import "syscall"$/gm, "$&; var _ syscall.Errno"),
      MAPPING_KEY,
    ],
  },
};

export function hasEdits(importPath: string): boolean {
  return Object.hasOwn(PORTS, importPath);
}

/**
 * Edits a package's sources in place and adds Seedbed's shim files. Returns the subjects of required edits that did not
 * match.
 */
export function edit(importPath: string, sources: Sources, minor: number): string[] {
  const { edits, shim } = PORTS[importPath]!; // the caller has checked hasEdits
  const missing: string[] = [];
  for (const { subject, isOptional = false, apply } of edits) {
    let isFound = false;
    for (const [name, text] of sources) {
      const edited = apply(text);
      isFound ||= edited !== text;
      sources.set(name, edited);
    }
    if (!isFound && !isOptional) missing.push(subject);
  }
  sources.set("seedbed.go", readShim(shim));
  if (importPath !== "runtime") return missing;
  sources.set("seedbed_start.go", readShim("start.go"));
  const hasDirective = minor >= WASM_IMPORT_MINOR;
  sources.set("seedbed_kernel.go", readShim("kernel.go").replace(/^\/\/go:wasmimport.*/m, hasDirective ? "$&" : ""));
  if (!hasDirective) sources.set("seedbed_kernel.s", readShim("kernel.s"));
  return missing;
}

function readShim(name: string): string {
  return fs.readFileSync(path.join(packageRoot(), "go", "_overlay", name), "utf8");
}

function replace(subject: string, pattern: RegExp, replacement: string): Edit {
  return { subject, apply: (text) => text.replace(pattern, replacement) };
}

/**
 * Returns an edit that makes a runtime function count a step. Steps are where a goroutine that never blocks can be
 * paused.
 */
function counted(name: string, call = "simStep(1)"): Edit {
  return replace(`func ${name}`, new RegExp(`^func ${name}\\(.*\\{$`, "gm"), `$& ${call};`);
}

function optional(required: Edit): Edit {
  return { ...required, isOptional: true };
}

/**
 * Returns an edit that removes a function and its directives, so that a shim can define it. Uses of an unexported
 * function get the prefix `sim_`, because the runtime may define the old name with go:linkname.
 */
function redirect(name: string): Edit {
  const declaration = new RegExp(`^(?://.*\\n)*func ${name}\\(.*?(?:\\{\\n(?:.*\\n)*?\\}|[^{\\n])\\n`, "gm");
  const use = new RegExp(`(?<![.\\w])${name}\\b`, "g");
  const apply = (text: string): string => {
    const rest = text.includes(`func ${name}(`) ? text.replace(declaration, (all) => all.replace(/.+/g, "")) : text;
    return /^[a-z]/.test(name) ? rest.replace(use, "sim_$&") : rest;
  };
  return { subject: `func ${name}`, apply };
}
