/** Finds the server programs that are installed on this machine. */
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { quoted, UsageError } from "./errors.ts";

export type Installed = {
  /** The directory of its programs. */
  readonly folder: string;
  /** Such as "15.18". */
  readonly version: string;
  readonly major: number;
};

export const POSTGRES_VARIABLE = "SEEDBED_POSTGRES_BIN";
export const INSTALL_POSTGRES: string =
  "Install its server programs (apt install postgresql, brew install postgresql, or conda-forge's postgresql), " +
  `or set ${POSTGRES_VARIABLE} to their directory.`;

const POSTGRES_MAJOR_MIN = 14;
/** Debian and Ubuntu, the RPM packages, Homebrew on both architectures, and Postgres.app. */
const POSTGRES_FOLDERS = [
  ["/usr/lib/postgresql", ""],
  ["/usr", "pgsql-"],
  ["/opt/homebrew/opt", "postgresql"],
  ["/usr/local/opt", "postgresql"],
  ["/home/linuxbrew/.linuxbrew/opt", "postgresql"],
  ["/Applications/Postgres.app/Contents/Versions", ""],
] as const;

const known = new Map<string | undefined, Installed | null>();

/** Null if there is none. Throws UsageError if the variable names a directory without one. */
export function installedPostgres(): Installed | null {
  const given = process.env[POSTGRES_VARIABLE] || undefined;
  if (!known.has(given)) known.set(given, given === undefined ? searchPostgres() : givenPostgres(given));
  return known.get(given)!;
}

function givenPostgres(given: string): Installed | null {
  const found = given === "none" ? null : (postgresIn(given) ?? postgresIn(path.join(given, "bin")));
  if (found !== null || given === "none") return found;
  throw new UsageError(
    `${POSTGRES_VARIABLE}: ${quoted(given)} has no postgres and initdb of version ${POSTGRES_MAJOR_MIN} or later.`,
  );
}

/** The one on PATH, then that of an active conda environment or of `pg_config`, then the newest in a usual place. */
function searchPostgres(): Installed | null {
  if (process.platform === "win32") return null;
  const { PATH = "", CONDA_PREFIX } = process.env;
  const chosen = [
    ...PATH.split(path.delimiter).filter((folder) => path.isAbsolute(folder)),
    ...(CONDA_PREFIX ? [path.join(CONDA_PREFIX, "bin")] : []),
    ...outputOf("pg_config", "--bindir").split("\n", 1).filter(Boolean),
  ];
  for (const folder of chosen) {
    const found = postgresIn(folder);
    if (found !== null) return found;
  }
  const usual = POSTGRES_FOLDERS.flatMap(([parent, prefix]) =>
    (fs.existsSync(parent) ? fs.readdirSync(parent) : [])
      .filter((name) => name.startsWith(prefix))
      .flatMap((name) => postgresIn(path.join(parent, name, "bin")) ?? []),
  );
  return usual.sort((x, y) => y.major - x.major)[0] ?? null;
}

function postgresIn(given: string): Installed | null {
  if (!["postgres", "initdb"].every((name) => fs.existsSync(path.join(given, name)))) return null;
  const folder = path.resolve(given);
  const [version, major] = /(?<=\) )(\d+)[\w.]*/.exec(outputOf(path.join(folder, "postgres"), "--version")) ?? [];
  return Number(major) >= POSTGRES_MAJOR_MIN ? { folder, version: version!, major: Number(major) } : null;
}

function outputOf(program: string, flag: string): string {
  return spawnSync(program, [flag], { encoding: "utf8", timeout: 10_000 }).stdout ?? "";
}
