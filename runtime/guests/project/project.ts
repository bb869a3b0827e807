/**
 * The part of the real file system that a guest sees, and under which paths. No guest path contains the location of the
 * checkout, so a run has the same digest in any directory.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { isInPackages } from "../../files/paths.ts";
import { isMiscased } from "../../files/platform.ts";

/** Where the guest sees the directory that holds its program. */
export const GUEST_ROOT = "/app";

/** Holds the packages whose real location is outside of that directory, as after `npm link`. */
const LINKED = "/linked";

/** Secrets, version control, and what Seedbed or other tools write between runs. */
const HIDDEN_NAME = /^(?:\.git|\.hg|\.svn|\.seedbed|\.npmrc|\.yarnrc\.yml|\.envrc|\.env[.-].*|.*\.env)$/;
const EXAMPLE_NAME = /^\.env\.(?:example|sample|template)$/;
/** The image of PGlite's first database is the one cached file that a guest reads. */
const CACHE = /(?:^|\/)node_modules\/\.cache(?!\/seedbed\/initdb-)(?:\/|$)/;

type Mount = { readonly guest: string; readonly real: string; readonly isPackage: boolean };

export class Project {
  /** The real directory that the guest sees as /app. */
  readonly root: string;
  /** Everything below it is visible, unless its name is hidden. */
  readonly #top: string;
  /** The program's own files, which may lie outside of `top`. */
  readonly #files: readonly string[];
  /** The first that matches applies. */
  readonly #mounts: Mount[] = [];

  constructor(root: string, top: string, files: readonly string[]) {
    this.root = root;
    this.#top = top;
    this.#files = files;
    const packages = realOrNull(path.join(root, "node_modules"));
    if (packages !== null) this.#mounts.push({ guest: `${GUEST_ROOT}/node_modules`, real: packages, isPackage: true });
    this.#mounts.push({ guest: GUEST_ROOT, real: root, isPackage: false });
    // So that `../views` works in a program that is all in src/.
    if (root !== top && isWithin(root, top))
      this.#mounts.push({ guest: "/", real: path.dirname(root), isPackage: false });
  }

  /** The guest's path of a file or directory of the project. Null if it has none. */
  guestPath(real: string): string | null {
    const mount = this.#mounts.find((each) => isWithin(real, each.real));
    return mount === undefined ? null : path.posix.join(mount.guest, posixOf(path.relative(mount.real, real)));
  }

  /** The guest's path of a file in an installed package. The package is visible from now on, wherever it really is. */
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

  /** Where a guest's path would be, whether or not anything is there. Null outside of the project's mounts. */
  locate(guest: string): string | null {
    // For a guest, a backslash is part of a name.
    if (path.sep !== "/" && guest.includes(path.sep)) return null;
    const mount = this.#mounts.find((each) => isWithin(guest, each.guest, "/"));
    return mount === undefined ? null : path.join(mount.real, guest.slice(mount.guest.length));
  }

  /** The real path of what the guest may see at this path, or null. A link is visible only if its target is. */
  realPath(guest: string): string | null {
    const located = this.locate(guest);
    const real = located === null || isHidden(guest) || isMiscased(located, this.root) ? null : realOrNull(located);
    if (real === null) return null;
    const isLinkedPackage = guest.includes("/node_modules/") && !isHiddenFile(real);
    return isLinkedPackage || this.shows(real) ? real : null;
  }

  /** Whether the guest may see a real path: a visible one, or a directory on the way to one. */
  shows(real: string): boolean {
    if (this.#isVisible(real)) return true;
    return isWithin(real, this.root) && [this.#top, ...this.#files].some((each) => isWithin(path.dirname(each), real));
  }

  /** The names in a directory that exists only to hold linked packages. */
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

/** Whether a path in the guest's form has a part that guests never see. */
export function isHidden(guest: string): boolean {
  return CACHE.test(guest) || guest.split("/").some((name) => HIDDEN_NAME.test(name) && !EXAMPLE_NAME.test(name));
}

/** The same for a real path, of which only the part within its package counts. */
export function isHiddenFile(real: string): boolean {
  const holder = packagesHolder(real);
  return isHidden(holder === null ? path.basename(real) : posixOf(path.relative(holder, real)));
}

/** The directory that holds the outermost node_modules of a path; null if it has none. */
export function packagesHolder(file: string): string | null {
  const at = file.search(/[\\/]node_modules(?:[\\/]|$)/);
  return at === -1 ? null : file.slice(0, at) || path.sep;
}

/** The name of the innermost package that holds a file; null for the project's own files. */
export function packageOf(file: string): string | null {
  return /.*\/node_modules\/((?:@[^/]+\/)?[^/]+)\//.exec(file)?.[1] ?? null;
}

export function isWithin(file: string, folder: string, separator: string = path.sep): boolean {
  return file === folder || file.startsWith(folder.endsWith(separator) ? folder : folder + separator);
}

export type Manifest = {
  readonly name?: string;
  readonly version?: string;
  readonly type?: string;
  readonly workspaces?: unknown;
};

const manifestFolders = new Map<string, string | null>();
const manifests = new Map<string, Manifest>();

/** The nearest directory with a package.json. As in Node, the search ends at a node_modules. */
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

/** Empty if the directory has no package.json that can be parsed. */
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
