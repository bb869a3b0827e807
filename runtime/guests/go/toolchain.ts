/** The user's Go toolchain: its `go` command, its settings, and its wasm_exec.js. */
import * as fs from "node:fs";
import * as path from "node:path";
import { UsageError } from "../../command/errors.ts";
import { findInstalled, homebrew, type Installed, outputOf, type Search } from "../../packages/installed.ts";
import { GoFailure, runGo } from "./build/command.ts";
import { explain, GO_VARIABLE } from "./build/failures.ts";
import { demandUnix } from "../../files/platform.ts";

export type Toolchain = {
  readonly command: string;
  /** The Go version, such as "go1.26.3". */
  readonly version: string;
  readonly minor: number;
  /** The source of the toolchain's wasm_exec.js, which must match the version of Go's runtime. */
  readonly glue: string;
  /** The user's GOFLAGS. */
  readonly flags: string;
  readonly moduleCache: string;
  readonly settings: readonly string[];
};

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
/** Possible locations of wasm_exec.js under GOROOT. It moved to lib/ in Go 1.24. */
const GLUE_FILES = ["lib/wasm/wasm_exec.js", "misc/wasm/wasm_exec.js"];
/** Further `go env` settings that affect a build's output, and so belong in the cache key. */
const SETTINGS = ["GOEXPERIMENT", "GOWASM", "GOFIPS140"];

/**
 * Finds the installed Go, or returns null. Throws UsageError if SEEDBED_GO_BIN names a directory without a suitable
 * `go`.
 */
export function installedGo(): Installed | null {
  return findInstalled(GO);
}

/**
 * Returns the toolchain that `go` uses in a directory, whose go.mod may select another version. Throws UsageError if
 * none works.
 */
export function toolchainFor(folder: string): Toolchain {
  demandUnix("A Go program");
  const installed = installedGo();
  if (installed === null)
    throw new UsageError(
      `A Go program needs Go 1.${MINOR_MIN} or later, and none was found.\nInstall it (go.dev/dl, apt install golang-go, or conda-forge's go), or set ${GO_VARIABLE} to the directory of \`go\`.`,
    );
  const found = path.join(installed.folder, "go");
  const env = environmentOf(found, folder);
  const { GOROOT = "", GOVERSION = "", GOFLAGS = "", GOMODCACHE = "" } = env;
  const glue = GLUE_FILES.map((file) => path.join(GOROOT, file)).find((file) => fs.existsSync(file));
  if (glue === undefined)
    throw new UsageError(
      `${GOROOT} has neither ${GLUE_FILES.join(" nor ")}.\nInstall all of Go (some distributions have that file in golang-misc), or set ${GO_VARIABLE} to another one.`,
    );
  const selected = path.join(GOROOT, "bin", "go");
  return {
    command: GOVERSION === installed.version || !fs.existsSync(selected) ? found : selected,
    version: GOVERSION,
    minor: Number(/go1\.(\d+)/.exec(GOVERSION)?.[1]),
    glue: fs.readFileSync(glue, "utf8"),
    flags: GOFLAGS,
    moduleCache: GOMODCACHE,
    settings: SETTINGS.map((name) => env[name] ?? ""),
  };
}

function environmentOf(command: string, cwd: string): { readonly [name: string]: string } {
  const names = ["GOROOT", "GOVERSION", "GOFLAGS", "GOMODCACHE", ...SETTINGS];
  try {
    return JSON.parse(runGo({ command, cwd, env: { GOOS: "js", GOARCH: "wasm" } }, ["env", "-json", ...names]));
  } catch (error) {
    throw error instanceof GoFailure ? explain(error, cwd) : error;
  }
}
