/**
 * The part of the real file system that a guest sees, and under which paths. No guest path contains the location of the
 * checkout, so a run has the same digest in any directory.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { isInPackages, isWithin } from "../../files/paths.ts";
import { isMiscased } from "../../files/platform.ts";

/** The path at which a guest sees the root directory of its program. */
export const GUEST_ROOT = "/app";

/** The guest directory for packages whose real location is outside the program's root, as after `npm link`. */
const LINKED = "/linked";

/**
 * Matches file names hidden from guests: secrets, version control, and data that Seedbed or other tools write between
 * runs.
 */
const HIDDEN_NAME = /^(?:\.git|\.hg|\.svn|\.seedbed|\.npmrc|\.yarnrc\.yml|\.envrc|\.env[.-].*|.*\.env)$/;
const EXAMPLE_NAME = /^\.env\.(?:example|sample|template)$/;
/** Matches node_modules/.cache, which is hidden from guests except for the image of PGlite's initial database. */
const CACHE = /(?:^|\/)node_modules\/\.cache(?!\/seedbed\/initdb-)(?:\/|$)/;

type Mount = { readonly guest: string; readonly real: string; readonly isPackage: boolean };

export class Project {
  /** The real directory that the guest sees as /app. */
  readonly root: string;
  /** The real directory whose whole contents are visible to the guest, except for hidden names. */
  readonly #top: string;
  /** The real paths of the program's own files. They are visible even if they lie outside `#top`. */
  readonly #files: readonly string[];
  /** Mappings between guest directories and real directories. The first match applies. */
  readonly #mounts: Mount[] = [];

  constructor(root: string, top: string, files: readonly string[]) {
    this.root = root;
    this.#top = top;
    this.#files = files;
    const packages = realOrNull(path.join(root, "node_modules"));
    if (packages !== null) this.#mounts.push({ guest: `${GUEST_ROOT}/node_modules`, real: packages, isPackage: true });
    this.#mounts.push({ guest: GUEST_ROOT, real: root, isPackage: false });
    // Mount the root's parent at "/", so that a path such as `../views` works in a program that lies entirely in src/.
    if (root !== top && isWithin(root, top))
      this.#mounts.push({ guest: "/", real: path.dirname(root), isPackage: false });
  }

  /** Returns the guest path for a real path, or null if no mount contains it. */
  guestPath(real: string): string | null {
    const mount = this.#mounts.find((each) => isWithin(real, each.real));
    return mount === undefined ? null : path.posix.join(mount.guest, posixOf(path.relative(mount.real, real)));
  }

  /** Returns the guest path of a file. If the file is not visible yet, first mounts its package under /linked. */
  admit(real: string): string {
    if (this.#isVisible(real)) return this.guestPath(real)!;
    const holder = packagesHolder(real);
    const owner = holder ?? manifestFolder(path.dirname(real)) ?? path.dirname(real);
    const mounted = holder === null ? owner : path.join(holder, "node_modules");
    let guest = `${LINKED}/${manifestOf(owner).name ?? "packages"}${holder === null ? "" : "/node_modules"}`;
    while (this.#mounts.some((each) => each.guest === guest)) guest = guest.replace(LINKED, `${LINKED}/other`);
    this.#mounts.unshift({ guest, real: mounted, isPackage: true });
    return this.guestPath(real)!;
  }

  /** Returns the real path for a guest path, whether or not a file exists there. Null if no mount contains the path. */
  locate(guest: string): string | null {
    // On Windows, reject a path with a backslash, because for a guest that is part of a name and not a separator.
    if (path.sep !== "/" && guest.includes(path.sep)) return null;
    const mount = this.#mounts.find((each) => isWithin(guest, each.guest, "/"));
    return mount === undefined ? null : path.join(mount.real, guest.slice(mount.guest.length));
  }

  /**
   * Returns the real path of the visible file at a guest path, or null. A symbolic link is visible only if its target
   * is.
   */
  realPath(guest: string): string | null {
    const located = this.locate(guest);
    const real = located === null || isHidden(guest) || isMiscased(located, this.root) ? null : realOrNull(located);
    if (real === null) return null;
    const isLinkedPackage = guest.includes("/node_modules/") && !isHiddenFile(real);
    return isLinkedPackage || this.shows(real) ? real : null;
  }

  /** True if the guest may see this real path: it is visible itself, or is an ancestor directory of visible files. */
  shows(real: string): boolean {
    if (this.#isVisible(real)) return true;
    return isWithin(real, this.root) && [this.#top, ...this.#files].some((each) => isWithin(path.dirname(each), real));
  }

  /** Lists a virtual directory at or below /linked, which exists only to contain the mounts of linked packages. */
  mountNames(guest: string): readonly string[] {
    const below = this.#mounts.filter((each) => guest.startsWith(LINKED) && each.guest.startsWith(`${guest}/`));
    return [...new Set(below.map((each) => each.guest.slice(guest.length + 1).split("/")[0]!))];
  }

  #isVisible(real: string): boolean {
    const mount = this.#mounts.find((each) => isWithin(real, each.real));
    if (mount === undefined) return false;
    const guest = this.guestPath(real)!;
    if (isHidden(guest)) return false;
    return mount.isPackage || isWithin(real, this.#top) || isInPackages(guest) || this.#files.includes(real);
  }
}

/** True if a path with forward slashes has a component that is hidden from guests, such as .git or .env. */
export function isHidden(guest: string): boolean {
  return CACHE.test(guest) || guest.split("/").some((name) => HIDDEN_NAME.test(name) && !EXAMPLE_NAME.test(name));
}

/**
 * True if a real path is hidden from guests. Only the part from node_modules on is tested, or else only the file's
 * name.
 */
export function isHiddenFile(real: string): boolean {
  const holder = packagesHolder(real);
  return isHidden(holder === null ? path.basename(real) : posixOf(path.relative(holder, real)));
}

/** Returns the directory that contains the outermost node_modules in a path, or null if the path has none. */
export function packagesHolder(file: string): string | null {
  const at = file.search(/[\\/]node_modules(?:[\\/]|$)/);
  return at === -1 ? null : file.slice(0, at) || path.sep;
}

/** Returns the name of the innermost package that contains a file, or null for the project's own files. */
export function packageOf(file: string): string | null {
  return /.*\/node_modules\/((?:@[^/]+\/)?[^/]+)\//.exec(file)?.[1] ?? null;
}

export type Manifest = {
  readonly name?: string;
  readonly version?: string;
  readonly type?: string;
  readonly workspaces?: unknown;
};

const manifestFolders = new Map<string, string | null>();
const manifests = new Map<string, Manifest>();

/**
 * Returns the nearest directory at or above `folder` with a package.json, or null. As in Node, the search stops at
 * node_modules.
 */
export function manifestFolder(folder: string): string | null {
  let found = manifestFolders.get(folder);
  if (found === undefined) {
    const isLast = path.basename(folder) === "node_modules" || path.dirname(folder) === folder;
    if (fs.existsSync(path.join(folder, "package.json"))) found = folder;
    else found = isLast ? null : manifestFolder(path.dirname(folder));
    manifestFolders.set(folder, found);
  }
  return found;
}

/** Returns a directory's parsed package.json, or an empty object if it is missing or invalid. */
export function manifestOf(folder: string | null): Manifest {
  if (folder === null) return {};
  let found = manifests.get(folder);
  if (found === undefined) {
    try {
      found = (JSON.parse(fs.readFileSync(path.join(folder, "package.json"), "utf8").trimStart()) ?? {}) as Manifest;
    } catch {
      found = {};
    }
    manifests.set(folder, found);
  }
  return found;
}

export function realOrNull(file: string): string | null {
  try {
    return fs.realpathSync.native(file);
  } catch {
    return null;
  }
}

function posixOf(relative: string): string {
  return relative.split(path.sep).join("/");
}
