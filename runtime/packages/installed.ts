/** Finds the server programs that are installed on this machine. */
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { quoted, UsageError } from "../command/errors.ts";

export type Installed = {
  /** The directory that contains the server's executables. */
  readonly folder: string;
  /** The full version, such as "15.18". */
  readonly version: string;
  readonly major: number;
};

/** Describes how to find the installation of one kind of server, such as Postgres. */
export type Search<T extends Installed = Installed> = {
  /**
   * The environment variable with which the user selects the server's directory. The value `none` disables the search.
   */
  readonly variable: string;
  /** What the server's directory must contain, for error messages, such as "mongod of version 7 or later". */
  readonly needs: string;
  /** Returns the installation in a directory, or null if it has no usable server. */
  readonly inFolder: (folder: string) => T | null;
  /** More directories to try after PATH and the conda environment. */
  readonly others?: () => readonly string[];
  /**
   * Standard locations, which are searched last: the `bin` of each directory in `parent` whose name begins with
   * `prefix`.
   */
  readonly usual: readonly (readonly [parent: string, prefix: string])[];
};

export const POSTGRES_VARIABLE = "SEEDBED_POSTGRES_BIN";
export const INSTALL_POSTGRES: string =
  "Install its server programs (apt install postgresql, brew install postgresql, or conda-forge's postgresql), " +
  `or set ${POSTGRES_VARIABLE} to their directory.`;

const POSTGRES_MAJOR_MIN = 14;
const POSTGRES: Search = {
  variable: POSTGRES_VARIABLE,
  needs: `postgres and initdb of version ${POSTGRES_MAJOR_MIN} or later`,
  inFolder: postgresIn,
  others: () => outputOf("pg_config", "--bindir").split("\n", 1).filter(Boolean),
  // The locations used by Debian and Ubuntu, the RPM packages, Homebrew and Postgres.app.
  usual: [
    ["/usr/lib/postgresql", ""],
    ["/usr", "pgsql-"],
    ...homebrew("postgresql"),
    ["/Applications/Postgres.app/Contents/Versions", ""],
  ],
};

/** Cached search results, keyed by "variable=value" of the search's environment variable. */
const known = new Map<string, Installed | null>();

/** Finds an installed server, or returns null. Throws UsageError if `search.variable` names a directory without one. */
export function findInstalled<T extends Installed>(search: Search<T>): T | null {
  const given = process.env[search.variable] ?? "";
  const key = `${search.variable}=${given}`;
  if (!known.has(key)) known.set(key, given === "" ? searchFor(search) : inGiven(search, given));
  return known.get(key) as T | null;
}

export function installedPostgres(): Installed | null {
  return findInstalled(POSTGRES);
}

/** Returns the locations in which Homebrew installs a formula, for `Search.usual`. */
export function homebrew(formula: string): Search["usual"] {
  return ["/opt/homebrew/opt", "/usr/local/opt", "/home/linuxbrew/.linuxbrew/opt"].map((parent) => [parent, formula]);
}

/** Runs a program with one flag, and returns its standard output. Empty if the program cannot be run. */
export function outputOf(program: string, flag: string): string {
  return spawnSync(program, [flag], { encoding: "utf8", timeout: 10_000 }).stdout ?? "";
}

function inGiven<T extends Installed>({ variable, needs, inFolder }: Search<T>, given: string): T | null {
  const isProgram = fs.statSync(given, { throwIfNoEntry: false })?.isFile() === true;
  const folder = path.resolve(given, isProgram ? ".." : ".");
  const found = given === "none" ? null : (inFolder(folder) ?? inFolder(path.join(folder, "bin")));
  if (found !== null || given === "none") return found;
  throw new UsageError(`${variable}: ${quoted(given)} has no ${needs}.`);
}

/**
 * Searches for a server on PATH, then in the active conda environment, then in `others`. Failing that, it takes the
 * newest version in the `usual` locations.
 */
function searchFor<T extends Installed>({ inFolder, others, usual }: Search<T>): T | null {
  if (process.platform === "win32") return null;
  const { PATH = "", CONDA_PREFIX } = process.env;
  const chosen = [
    ...PATH.split(path.delimiter).filter((folder) => path.isAbsolute(folder)),
    ...(CONDA_PREFIX ? [path.join(CONDA_PREFIX, "bin")] : []),
    ...(others?.() ?? []),
  ];
  for (const folder of chosen) {
    const found = inFolder(path.resolve(folder));
    if (found !== null) return found;
  }
  const all = usual.flatMap(([parent, prefix]) =>
    (fs.existsSync(parent) ? fs.readdirSync(parent) : [])
      .filter((name) => name.startsWith(prefix))
      .flatMap((name) => inFolder(path.join(parent, name, "bin")) ?? []),
  );
  return all.sort((x, y) => y.major - x.major)[0] ?? null;
}

function postgresIn(folder: string): Installed | null {
  if (!["postgres", "initdb"].every((name) => fs.existsSync(path.join(folder, name)))) return null;
  const [version, major] = /(?<=\) )(\d+)[\w.]*/.exec(outputOf(path.join(folder, "postgres"), "--version")) ?? [];
  return Number(major) >= POSTGRES_MAJOR_MIN ? { folder, version: version!, major: Number(major) } : null;
}
