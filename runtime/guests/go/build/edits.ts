/**
 * The changes to the text of Go's own packages and of x/sys/unix. Each keeps the numbers of all lines. The files that
 * they call are in go/_overlay/.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { packageRoot } from "../../../sources/version.ts";

/** Texts by file name. */
export type Sources = Map<string, string>;

type Edit = {
  /** What it looks for, for the message if that is missing. */
  readonly subject: string;
  /** Only some releases have its subject. If one has it under another name, the build fails later. */
  readonly isOptional?: boolean;
  apply(text: string): string;
};

type Port = { readonly edits: readonly Edit[]; readonly shim: string };

const SYSTEM_CALLS = ["Syscall", "Syscall6", "RawSyscall", "RawSyscall6"];
const POLL_HOOKS = ["ServerInit", "Open", "Close", "Wait", "WaitCanceled", "Reset", "SetDeadline", "Unblock"];
const FORK_HOOKS = ["BeforeFork", "AfterFork", "AfterForkInChild", "BeforeExec", "AfterExec"];
const WASM_IMPORT_MINOR = 21;

/** The end of a large mapping has no memory, and the garbage collector must not find a pointer to it. */
const MAPPING_KEY = replace("the key of a mapping", /&(\w+)\[cap\(\1\)-1\]/g, "&$1[0]");

const PORTS: { readonly [importPath: string]: Port } = {
  runtime: {
    shim: "runtime.go",
    edits: [
      replace("GOOS", /(?<![.\w"])GOOS\b(?![=:])/g, "simGOOS"),
      replace("the call of eventHandler", /(?<=^\t(?:if !)?)eventHandler\(\)/gm, "simEvent()"),
      // WebAssembly's pages have 64 kB, and databases would adopt that size.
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
      // Any other receive has a send, which is counted.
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
      // Only the removed declarations used it.
      replace("the import of syscall", /^import "syscall"$/gm, "$&; var _ syscall.Errno"),
      MAPPING_KEY,
    ],
  },
};

export function hasEdits(importPath: string): boolean {
  return Object.hasOwn(PORTS, importPath);
}

/** Edits the files of a package, and adds ours. Returns the subjects that it did not find. */
export function edit(importPath: string, sources: Sources, minor: number): string[] {
  const { edits, shim } = PORTS[importPath]!; // the caller has asked hasEdits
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

/** Makes a function of the runtime count a step, where a goroutine that never waits can be paused. */
function counted(name: string, call = "simStep(1)"): Edit {
  return replace(`func ${name}`, new RegExp(`^func ${name}\\(.*\\{$`, "gm"), `$& ${call};`);
}

function optional(required: Edit): Edit {
  return { ...required, isOptional: true };
}

/**
 * Removes a function with its directives, so that a shim can define it. A private one gets the prefix `sim_`, because
 * the runtime may define its old name with go:linkname.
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
