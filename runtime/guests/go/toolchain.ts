/** The user's Go toolchain: where it is, its glue file for WebAssembly, and how it builds a package. */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { UsageError } from "../../errors.ts";
import { findInstalled, homebrew, type Installed, outputOf, type Search } from "../../installed.ts";

export type Toolchain = {
  readonly command: string;
  /** Such as "go1.26.3". */
  readonly version: string;
  /** The text of its wasm_exec.js, which belongs to that version's runtime. */
  readonly glue: string;
  /** The user's GOFLAGS. */
  readonly flags: string;
};

export const GO_VARIABLE = "SEEDBED_GO_BIN";
export const GO_PAGE = "docs/simulation/go.md";

const MINOR_MIN = 19;
const GO: Search = {
  variable: GO_VARIABLE,
  needs: `go of version 1.${MINOR_MIN} or later`,
  inFolder: (folder) => {
    const command = path.join(folder, "go");
    const [version, minor] = (fs.existsSync(command) && /go1\.(\d+)\S*/.exec(outputOf(command, "version"))) || [];
    return Number(minor) >= MINOR_MIN ? { folder, version: version!, major: Number(minor) } : null;
  },
  usual: [["/usr/local", "go"], ["/usr/lib", "go-"], ...homebrew("go")],
};
/** It moved in Go 1.24. */
const GLUE_FILES = ["lib/wasm/wasm_exec.js", "misc/wasm/wasm_exec.js"];
/** What `go build` writes for a package that is not `main`. */
const ARCHIVE_MAGIC = "!<arch>";
const KEPT_MS = 7 * 24 * 3_600_000;
const LINES_SHOWN_MAX = 20;

/** What to do about a failed build, by Go's output. The first match applies. */
const ADVICE: readonly (readonly [RegExp, string])[] = [
  [/main redeclared/, "This folder holds several programs. Give the .go file of one of them."],
  [/go\.mod file not found|cannot find main module/, "Run `go mod init NAME` and `go mod tidy` in the project."],
  [
    /\bseedbed(?:\/simnet\b|@| =>)/,
    "Add Seedbed's package: go mod edit -require seedbed@v0.0.0 -replace seedbed=./node_modules/seedbed/go",
  ],
  [
    /requires go ?>=|requires Go 1|download go1|invalid go version/,
    `Install that Go, and set ${GO_VARIABLE} to its bin.`,
  ],
  [
    /no required module|missing go\.sum|updates to go\.mod|module lookup disabled|cannot find (?:module|package)|go: downloading|inconsistent vendoring|replacement directory/,
    "A dependency is missing. Run `go mod tidy` (and `go mod vendor`, if you use it): Seedbed does not change go.mod.",
  ],
  [
    /build constraints exclude|undefined: (?:syscall|unix)\./,
    `That code does not support GOOS=js. Replace it in this build, with a build tag or in go.mod (${GO_PAGE}).`,
  ],
];

/** Null if there is none. Throws UsageError if the variable names a directory without one. */
export function installedGo(): Installed | null {
  return findInstalled(GO);
}

/** The toolchain that `go` uses in a folder, whose go.mod may select another version. Throws UsageError. */
export function toolchainFor(folder: string): Toolchain {
  const installed = installedGo();
  if (installed === null)
    throw new UsageError(
      `A Go program needs Go 1.${MINOR_MIN} or later, and none was found.\nInstall it (go.dev/dl, apt install golang-go, or conda-forge's go), or set ${GO_VARIABLE} to the directory of \`go\`.`,
    );
  const command = path.join(installed.folder, "go");
  const output = runGo(command, ["env", "-json", "GOROOT", "GOVERSION", "GOFLAGS"], folder, {});
  const { GOROOT = "", GOVERSION = "", GOFLAGS = "" } = JSON.parse(output) as { [name: string]: string };
  const glue = GLUE_FILES.map((file) => path.join(GOROOT, file)).find((file) => fs.existsSync(file));
  if (glue === undefined)
    throw new UsageError(
      `${GOROOT} has neither ${GLUE_FILES.join(" nor ")}.\nInstall all of Go (some distributions have that file in golang-misc), or set ${GO_VARIABLE} to another one.`,
    );
  return { command, version: GOVERSION, glue: fs.readFileSync(glue, "utf8"), flags: GOFLAGS };
}

/**
 * Builds a package's folder, or one file, for GOOS=js. The result does not depend on the folder's path or its commit.
 * Go itself decides whether the cached result is up to date, and then neither compiles nor links. Throws UsageError.
 */
export function build({ command, version, flags }: Toolchain, source: string, tags: readonly string[]): Buffer {
  const [folder, target] = source.endsWith(".go") && isFile(source) ? [path.dirname(source), source] : [source, "."];
  const key = createHash("sha256")
    .update(JSON.stringify([source, version, tags]))
    .digest("hex");
  const cached = path.join(cacheFolder(), `${key.slice(0, 32)}.wasm`);
  // Other processes may be building or reading it.
  const own = `${cached}.${crypto.randomUUID()}`;
  const options = ["-trimpath", "-buildvcs=false", ...(tags.length === 0 ? [] : [`-tags=${tags.join()}`])];
  // With -mod=mod, Go would update go.mod.
  const env = { GOOS: "js", GOARCH: "wasm", CGO_ENABLED: "0", GOFLAGS: flags.replace("-mod=mod", "-mod=readonly") };
  const notMain = (): UsageError => {
    const list = ["list", "-e", "-f", '{{if eq .Name "main"}}{{.Dir}}{{end}}', "./..."];
    const found = runGo(command, list, folder, env).split("\n").filter(Boolean).slice(0, LINES_SHOWN_MAX);
    const next = found.length === 0 ? "." : `:\n  ${found.join("\n  ")}`;
    return new UsageError(`${source} is not a Go main package. Give the folder that has \`func main\`${next}`);
  };
  if (target === "." && !fs.readdirSync(folder).some((name) => name.endsWith(".go"))) throw notMain();
  try {
    if (isFile(cached)) fs.copyFileSync(cached, own);
    runGo(command, ["build", ...options, "-o", own, target], folder, env);
    const bytes = fs.readFileSync(own);
    if (bytes.toString("latin1", 0, ARCHIVE_MAGIC.length) === ARCHIVE_MAGIC) throw notMain();
    fs.renameSync(own, cached);
    return bytes;
  } finally {
    fs.rmSync(own, { force: true });
  }
}

function isFile(file: string): boolean {
  return fs.statSync(file, { throwIfNoEntry: false })?.isFile() === true;
}

/** Also removes the modules that were not used for a week. */
function cacheFolder(): string {
  const folder = path.join(process.env["XDG_CACHE_HOME"] || path.join(os.homedir(), ".cache"), "seedbed", "go");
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
    if (changedMs < Date.now() - KEPT_MS) fs.rmSync(file, { force: true });
  }
  return folder;
}

function runGo(command: string, args: readonly string[], cwd: string, env: NodeJS.ProcessEnv): string {
  const { status, stdout, stderr, error } = spawnSync(command, args, {
    cwd,
    env: { ...process.env, ...env },
    encoding: "utf8",
  });
  if (status === 0) return stdout;
  const output = (stderr || error?.message || "It was ended by a signal.").trimEnd();
  const lines = output.split("\n").filter((line) => !line.startsWith("go: downloading"));
  const advice = ADVICE.find(([pattern]) => pattern.test(output))?.[1];
  throw new UsageError(
    [
      `\`go ${args[0]}\` failed in ${cwd}:`,
      ...lines.slice(0, LINES_SHOWN_MAX).map((line) => `  ${line.trim()}`),
      advice ?? "Fix this, and check it there with: GOOS=js GOARCH=wasm go vet",
    ].join("\n"),
  );
}
