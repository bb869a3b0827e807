/**
 * Builds a Go program into a WebAssembly module, or loads that from the cache. It writes only to Seedbed's and Go's
 * caches.
 */
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { UsageError } from "../../../command/errors.ts";
import type { Toolchain } from "../toolchain.ts";
import { type GoCommand, GoFailure, runGo } from "./command.ts";
import { type Context, explain, LINES_SHOWN_MAX, requireBodies } from "./failures.ts";
import { type Overlay, overlayFor } from "./overlay.ts";
import { type GoPackage, inputsOf, JS, LINUX, listPackages } from "./packages.ts";
import { stage } from "./stage.ts";
import { noteNearest, noteRead } from "../../../loader/read-files.mjs";

export type BuildOptions = {
  readonly tags?: readonly string[];
  /** If true, goroutines may also yield at function calls. */
  readonly preempt?: boolean;
};

type Plan = Context & {
  readonly go: GoCommand;
  readonly flags: readonly string[];
  readonly target: string;
  /** The program's packages as listed for GOOS=js, with the files that Go selects before the overlay is applied. */
  readonly forJs: readonly GoPackage[];
  readonly overlay: Overlay;
};

/** A program that imports one of these packages is written for GOOS=js, and is built without the Linux overlay. */
const JS_PACKAGES = ["syscall/js", "seedbed/simnet"];
/** The conventional build tags that make a package use pure Go instead of assembly. */
const PURE_TAGS = ["purego", "noasm"];
/**
 * Compiler flags that add a yield point to function calls. They exclude the standard library, to avoid recompiling it.
 */
const PREEMPT_FLAGS = ["-gcflags=all=-d=maymorestack=runtime.simPreempt", "-gcflags=std="];
const KEPT_MS = 7 * 24 * 3_600_000;

/**
 * Builds `source`, a package directory or a single file, and returns the WebAssembly module. The result does not depend
 * on the source's path or commit. Throws UsageError if the build fails.
 */
export function build(toolchain: Toolchain, source: string, options: BuildOptions = {}): Buffer {
  const isFile = fs.statSync(source).isFile();
  const cwd = isFile ? path.dirname(source) : source;
  // Replace -mod=mod in GOFLAGS, because with that flag Go would modify the user's go.mod.
  const env = { ...JS, CGO_ENABLED: "0", GOFLAGS: toolchain.flags.replace("-mod=mod", "-mod=readonly") };
  for (const name of ["go.mod", "go.sum", "go.work"]) noteNearest(cwd, name);
  let plan: Plan | undefined;
  try {
    plan = planFor(toolchain, { command: toolchain.command, cwd, env }, isFile ? source : ".", options);
    const cached = path.join(cacheFolder(), `${keyOf(plan)}.wasm`);
    if (fs.existsSync(cached)) fs.utimesSync(cached, new Date(), new Date());
    else compile(plan, cached);
    return fs.readFileSync(cached);
  } catch (error) {
    throw error instanceof GoFailure ? explain(error, cwd, plan) : error;
  }
}

function planFor(toolchain: Toolchain, go: GoCommand, target: string, options: BuildOptions): Plan {
  const { tags = [], preempt = false } = options;
  const common = ["-trimpath", "-buildvcs=false"];
  // Our -tags flag overrides the one in GOFLAGS, so carry those tags over if the option gives none.
  const ownTags = tags.length > 0 ? tags : (/-tags=(\S+)/.exec(toolchain.flags)?.[1]?.split(",") ?? []);
  const flags = [...common, `-tags=${[...PURE_TAGS, ...ownTags].join()}`];
  const packages = listPackages({ ...go, env: { ...go.env, ...LINUX } }, flags, [target]);
  const { Name } = packages.at(-1) ?? {};
  const hasSources = fs.readdirSync(go.cwd).some((name) => name.endsWith(".go"));
  if (!hasSources || (Name !== undefined && Name !== "main")) throw notMain(go, target);

  // `Name` is missing if Go could not load the package for Linux. Then build for js, which either works or reports why
  // not.
  const isLinux = Name === "main" && !packages.some(({ ImportPath }) => JS_PACKAGES.includes(ImportPath));
  if (!isLinux) {
    if (preempt && Name === "main")
      throw new UsageError(`go(): preempt has no effect on a program that imports ${JS_PACKAGES.join(" or ")}.`);
    const plain = [...common, ...(tags.length === 0 ? [] : [`-tags=${tags.join()}`])];
    const forJs = listPackages(go, plain, [target]);
    return { toolchain, go, target, isLinux, flags: plain, packages: forJs, forJs, overlay: new Map() };
  }
  if (/-overlay\b/.test(toolchain.flags))
    throw new UsageError("Remove -overlay from GOFLAGS: Seedbed needs that flag.");
  // `go list` cannot mix a file with packages. A single file has no build constraints, so it can be left out.
  const names = packages.slice(0, -1).map(({ ImportPath }) => ImportPath);
  const forJs = listPackages(go, flags, target === "." ? [...names, target] : names);
  const overlay = overlayFor(packages, forJs, toolchain);
  return {
    toolchain,
    go,
    target,
    isLinux,
    flags: [...flags, ...(preempt ? PREEMPT_FLAGS : [])],
    packages,
    forJs,
    overlay,
  };
}

function notMain(go: GoCommand, target: string): UsageError {
  const list = ["list", "-e", "-f", '{{if eq .Name "main"}}{{.Dir}}{{end}}', "./..."];
  const found = runGo({ ...go, env: { ...go.env, ...LINUX } }, list)
    .split("\n")
    .filter(Boolean);
  const next = found.length === 0 ? "." : `:\n  ${found.slice(0, LINES_SHOWN_MAX).join("\n  ")}`;
  const source = path.resolve(go.cwd, target);
  return new UsageError(`${source} is not a Go main package. Give the folder that has \`func main\`${next}`);
}

/**
 * Returns the cache key: a hash of all inputs of the build. The toolchain's version represents the standard library.
 */
function keyOf({ toolchain, flags, packages, forJs, overlay }: Plan): string {
  const hash = createHash("sha256").update(JSON.stringify([toolchain, flags, packages, forJs, [...overlay]]));
  const own = [...packages, ...forJs].filter(({ Standard }) => !Standard);
  for (const { Dir } of own) {
    if (Dir === undefined) continue;
    noteRead(Dir, "data");
    noteNearest(Dir, "go.mod");
  }
  for (const file of new Set(own.flatMap((each) => inputsOf(each).map((name) => path.join(each.Dir!, name))))) {
    noteRead(file);
    const content = fs.readFileSync(file);
    hash.update(`${content.length}:`).update(content);
  }
  return hash.digest("hex").slice(0, 32);
}

/**
 * Returns the targets for `go build`. A package outside GOPATH is passed as a list of files, because Go would otherwise
 * name it by its absolute path, despite -trimpath.
 */
function targetsOf({ toolchain, target, forJs, overlay }: Plan): string[] {
  const { ImportPath = "", Dir = "", GoFiles, SFiles } = forJs.find(({ Name }) => Name === "main") ?? {};
  if (!ImportPath.startsWith("_/") || GoFiles === undefined || SFiles !== undefined) return [target];
  const files = new Set([...GoFiles.map((name) => path.join(Dir, name)), ...overlay.keys()]);
  // Clear the build ID, which still depends on the path, unless that would override the user's -ldflags in GOFLAGS.
  const flags = toolchain.flags.includes("-ldflags") ? [] : ["-ldflags=-buildid="];
  return [...flags, ...[...files].filter((file) => path.dirname(file) === Dir && overlay.get(file) !== null).sort()];
}

function compile(plan: Plan, cached: string): void {
  const { toolchain, go, flags, target, packages, forJs, overlay } = plan;
  // Build in a private temporary directory, because other processes may be building the same module.
  const folder = fs.mkdtempSync(`${cached}.`);
  try {
    const staged = overlay.size === 0 ? null : stage(overlay, forJs, toolchain.moduleCache, folder);
    const output = path.join(folder, "module.wasm");
    // Build offline: `go list` has already downloaded the available dependencies and selected the toolchain.
    const env = { ...go.env, ...staged?.env, GOPROXY: "off", GOTOOLCHAIN: "local" };
    runGo(
      { ...go, env },
      ["build", "-v", ...flags, ...(staged ? [staged.flag] : []), "-o", output, ...targetsOf(plan)],
      {
        title: `Building ${path.basename(path.resolve(go.cwd, target))} (Go, ${packages.length} packages)`,
        log: path.join(folder, "log"),
      },
    );
    requireBodies(fs.readFileSync(output), forJs);
    fs.renameSync(output, cached);
  } finally {
    fs.rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * Returns the directory of cached Go modules, creating it if needed. Also deletes modules that were unused for a week.
 */
function cacheFolder(): string {
  const folder = path.resolve(process.env["XDG_CACHE_HOME"] || path.join(os.homedir(), ".cache"), "seedbed", "go");
  try {
    fs.mkdirSync(folder, { recursive: true });
    fs.accessSync(folder, fs.constants.W_OK);
  } catch (error) {
    throw new UsageError(
      `Go cannot be built: ${(error as Error).message}. Set XDG_CACHE_HOME to a writable directory.`,
    );
  }
  for (const file of fs.readdirSync(folder).map((name) => path.join(folder, name))) {
    const changedMs = fs.statSync(file, { throwIfNoEntry: false })?.ctimeMs ?? 0;
    if (changedMs < Date.now() - KEPT_MS) fs.rmSync(file, { recursive: true, force: true });
  }
  return folder;
}
