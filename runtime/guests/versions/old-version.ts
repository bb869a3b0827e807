/**
 * Locates the old version of a guest for an upgrade test, in a second directory or at a git revision. It runs under the
 * same guest paths as the current version, so both find their data in the same place, even through `__dirname`.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import type { Program } from "../../../sim/host.ts";
import { quoted } from "../../command/errors.ts";
import { runAs } from "../../guards/guards.ts";
import { REVISION } from "../../engine/undecided.ts";
import type { GuestOptions } from "../boot.ts";
import { programOf, topOf } from "../project/program.ts";
import { realOrNull } from "../project/project.ts";
import { providePackages } from "./packages.ts";
import { exportRevision, link, VersionError } from "./revision.ts";
import { forgettable } from "../../user-code/reload.ts";
import { isWithin } from "../../files/paths.ts";

/**
 * Selects the old version of a program. Give exactly one of `revision` and `directory`. Paths are relative to the
 * calling file.
 */
export type OldVersion = {
  /** A commit, tag or branch of the git repository that holds the program. */
  readonly revision?: string;
  /**
   * The directory with the old version. It corresponds to the option `root`, or by default to the directory with
   * package.json.
   */
  readonly directory?: string;
  /** The name of the entry file in that version, if it has been renamed since. */
  readonly entry?: string;
};

/** The current version of a program. `entry` and `root` are absolute. */
type Current = Pick<GuestOptions, "files" | "replace"> & { readonly entry: string; readonly root?: string | undefined };

export type OldProgram = {
  readonly entry: string;
  /**
   * The value of the guest option `root` that gives the old version the same paths as the current one. Undefined if not
   * needed.
   */
  readonly root: string | undefined;
  /**
   * Maps a path of the current version to the same path in the old version. A path outside the project is returned
   * unchanged.
   */
  locate(file: string): string;
  /** Wraps a program so that results record the commit of the old version, if that is a git revision. */
  identified(program: Program): Program;
};

const FIELDS = ["revision", "directory", "entry"];
const known = forgettable(new Map<string, OldProgram>());

/** Throws VersionError unless `version` is a valid OldVersion. `field` is the option's name in the error message. */
export function requireVersion(version: unknown, field: string): void {
  const entries = Object.entries(typeof version === "object" ? (version ?? {}) : {});
  const isWellFormed = entries.every(([name, value]) => FIELDS.includes(name) && typeof value === "string" && value);
  if (!isWellFormed || entries.filter(([name]) => name !== "entry").length !== 1)
    throw new VersionError(
      `${field}: expected { revision: "v1.0" } or { directory: "../old" }, with an optional entry, found ${quoted(version)}.`,
    );
}

export function withAbsoluteVersion(version: OldVersion, resolve: (file: string) => string): OldVersion {
  const { directory, entry } = version;
  return { ...version, ...(directory && { directory: resolve(directory) }), ...(entry && { entry: resolve(entry) }) };
}

/**
 * Locates the old version of a program, with caching. All paths must be absolute. Throws VersionError if that version
 * cannot run.
 */
export function locateOld(version: OldVersion, { entry, root, files = [], replace = {} }: Current): OldProgram {
  const key = JSON.stringify([version, entry, root, files, replace]);
  if (!known.has(key)) runAs(null, () => known.set(key, find(version, { entry, root, files, replace })));
  return known.get(key)!;
}

function find(version: OldVersion, { entry, root, files = [], replace = {} }: Current): OldProgram {
  const { revision, directory } = version;
  const appRoot = programOf(entry, root, replace).project.root;
  const top = topOf(appRoot);
  const exported = revision === undefined ? null : exportRevision(revision, realPlace(path.dirname(entry)));
  const base = exported?.repository ?? (root === undefined ? (top ?? appRoot) : appRoot);
  const folder = exported?.folder ?? realOrNull(directory!);
  const title = revision === undefined ? `the old version in ${directory}` : `revision ${quoted(revision)}`;
  if (folder === null || !fs.statSync(folder).isDirectory())
    throw new VersionError(`There is no directory ${directory} with the old version.`);
  if (folder === base) throw new VersionError(`${directory} holds the current version. Name a copy of the old one.`);
  const locate = (file: string): string => {
    const real = realPlace(file);
    return isWithin(real, base) ? path.join(folder, path.relative(base, real)) : file;
  };
  const oldEntry = locate(version.entry ?? entry);
  if (exported !== null) {
    providePackages(path.dirname(oldEntry), exported, title);
    // Link in any of the option `files` that the revision lacks, such as .env, which belongs to the deployment and not
    // to a commit.
    for (const file of files.map((each) => path.resolve(path.dirname(entry), each)))
      if (fs.existsSync(file) && !fs.existsSync(locate(file))) link(file, locate(file));
  }
  if (!fs.existsSync(oldEntry)) {
    const next =
      exported === null
        ? `The directory stands for ${base}; root names another one.`
        : "Build it there if it is generated.";
    throw new VersionError(
      `The entry file of ${title} is missing: ${oldEntry}. ${next} If it was renamed, add entry to the version.`,
    );
  }
  const wanted = locate(appRoot);
  // Set `root` only if it is needed, because without that option a program in src/ can also read the files above it.
  const isNatural = root === undefined && programOf(oldEntry, undefined, replace).project.root === wanted;
  if (
    !isNatural &&
    !(
      isWithin(oldEntry, wanted) &&
      isWithin(wanted, folder) &&
      programOf(oldEntry, wanted, replace).project.root === wanted
    )
  )
    throw new VersionError(
      `The current version sees ${appRoot} as /app, and ${title} cannot have the same paths. Set root to a directory of the project that holds all files of the program.`,
    );
  const identified =
    (program: Program): Program =>
    (host) => {
      if (exported !== null) host.identify(REVISION + revision, exported.commit);
      return program(host);
    };
  return { entry: oldEntry, root: isNatural ? undefined : wanted, locate, identified };
}

/** Resolves the symbolic links in a path, even if its last components do not exist. */
function realPlace(file: string): string {
  return realOrNull(file) ?? path.join(realPlace(path.dirname(file)), path.basename(file));
}
