/** Decides which of this machine's folders and environment variables a project's commands can see. */
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { ancestorsOf } from "../../runtime/files/paths.ts";
import type { Variables } from "../../servers/kind.ts";
import type { Launch } from "./definition.ts";
import { scratchParent } from "./scratch.ts";

/** The system folders that every sandbox can see. Some of them may be symbolic links into /usr. */
export const SYSTEM: readonly string[] = [
  ...["/usr", "/bin", "/sbin", "/lib", "/lib32", "/lib64", "/etc", "/opt", "/nix/store"],
  "/var/lib/gems",
];
/**
 * Folders in the home directory where package managers keep packages and their own programs. They hold no credentials.
 */
const IN_HOME = [
  ...[".local/lib", ".local/share/gem", ".local/share/virtualenvs", ".local/share/uv", ".gem", ".m2/repository"],
  ...[".cache/pypoetry/virtualenvs", ".cache/node/corepack", ".cache/deno", ".nuget/packages", ".rustup", "go/pkg"],
  ...[
    ".m2/wrapper",
    ".gradle/wrapper",
    ".gradle/caches",
    ".gradle/jdks",
    ".sdkman/candidates",
    ".ivy2/cache",
    ".sbt/boot",
  ],
  ...[
    ".cache/coursier",
    ".cargo/registry",
    ".cargo/git",
    ".mix/archives",
    ".hex/packages",
    ".pub-cache/hosted",
    ".dotnet/tools",
  ],
  ...[
    ".yarn/berry/cache",
    ".bun/install",
    ".npm/_npx",
    ".cache/prisma",
    ".cache/uv",
    ".local/share/mise",
    ".cabal/store",
  ],
];
const STATE = ["/var/lib", "/var/cache", "/var/log", "/var/spool", "/var/opt"];
/**
 * Matches the environment variables that commands inherit, which locate a toolchain. Any other variable may name a real
 * server, or hold a secret.
 */
const TOOLCHAIN =
  /^(?:(?:|GEM_|BUNDLE_|NODE_|PYTHON|GO|LD_LIBRARY_)PATH|(?:GEM|JAVA|CARGO|RUSTUP|VOLTA|PNPM|COREPACK)_HOME|(?:PYENV_|RBENV_|DOTNET_|GO)ROOT|(?:PYENV|RBENV)_VERSION|ASDF_DATA_DIR|VIRTUAL_ENV|CONDA_PREFIX)$/;
const PRIVATE = /^\/(?:proc|sys|dev|run)(?:\/|$)|^\/(?:home|var|var\/lib|var\/tmp|mnt)$/;
const LINK_SEARCH = { depthMax: 3, entriesMax: 20_000 };

export function inheritedVariables(): Variables {
  const kept = Object.entries(process.env as Variables).filter(([name]) => TOOLCHAIN.test(name));
  return { ...Object.fromEntries(kept), LANG: "C.UTF-8", TZ: "UTC" };
}

let stateFolders: readonly string[] | undefined;

/**
 * Returns the folders in /var where this user's programs may keep state, such as PHP sessions. A sandbox gets empty
 * ones.
 */
export function writableStateFolders(): readonly string[] {
  const own = process.getuid?.() === 0 ? [] : ["-o", "-writable"];
  const tests = ["-maxdepth", "2", "-type", "d", "(", "-perm", "-o+w", "-o", "-path", "/var/lib/php*", ...own, ")"];
  const search = (): string =>
    spawnSync("find", [...STATE, "-xdev", ...tests, "-print0"], { cwd: "/", timeout: 10_000 }).stdout?.toString() ?? "";
  stateFolders ??= search()
    .split("\0")
    .filter((each) => each !== "");
  return stateFolders;
}

export function isWithin(file: string, folder: string): boolean {
  return `${file}/`.startsWith(folder === "/" ? "/" : `${folder}/`);
}

/**
 * True if a folder must not be exposed, because it holds more than a project or a toolchain, as a home directory does.
 */
export function isTooWide(folder: string): boolean {
  return PRIVATE.test(folder) || [os.homedir(), scratchParent(), "/tmp"].some((each) => isWithin(each, folder));
}

/**
 * Returns the installation folder to which a program or a folder of programs belongs, such as `~/.rbenv` for
 * `~/.rbenv/shims`. Returns `file` itself if there is none.
 */
export function toolchainOf(file: string): string {
  const prefix = /^(.+)\/(?:s?bin|shims|\.bin)(?:\/[^/]*)?$/.exec(file)?.[1];
  return prefix === undefined || isTooWide(prefix) || prefix.endsWith("/.local") ? file : prefix;
}

/**
 * Returns the paths that a project's commands need: the project with its repository, its toolchains, the targets of its
 * links, and `files`.
 */
export function visibleTo({ root, start, prepare = [], env = {}, files = [] }: Launch): string[] {
  const above = ancestorsOf(root).filter((folder) => !isTooWide(folder));
  const pathsIn = (text: string): string[] => text.match(/(?<![^\s"'=:])\/[^\s"':;&|)]+/g) ?? [];
  const named = [...Object.values({ ...inheritedVariables(), ...env }).flatMap((value) => value.split(":"))];
  const programs = [...start, ...prepare].flatMap(pathsIn).filter((file) => toolchainOf(file) !== file);
  const tools = [...named.filter((each) => each.startsWith("/")), ...programs];
  return [
    root,
    ...above.filter((folder) => fs.existsSync(path.join(folder, ".git"))).slice(0, 1),
    ...ancestorsOf(root).map((folder) => path.join(folder, "node_modules")),
    ...files,
    ...IN_HOME.map((each) => path.join(os.homedir(), each)),
    // Follow the links in `bin` folders, because a Python virtual environment links to its interpreter.
    ...[...tools, ...tools.flatMap((each) => linksIn(each, /\/bin$/.test(each) && !isSystem(each) ? 1 : 0))].map(
      toolchainOf,
    ),
    ...linksIn(root, LINK_SEARCH.depthMax).map(toolchainOf),
  ];
}

/**
 * Returns the given paths that exist and may be exposed, each also under its real name. Paths inside another of them
 * are omitted.
 */
export function outermost(files: readonly string[]): string[] {
  const existing = files.map((each) => path.resolve(each)).filter((each) => fs.existsSync(each));
  const usable = existing.filter((each) => !isTooWide(fs.realpathSync(each)) && isPlain(fs.statSync(each)));
  const all = [...new Set(usable.flatMap((each) => [each, fs.realpathSync(each)]))].filter((each) => !isTooWide(each));
  return all.filter((each) => !all.some((other) => other !== each && isWithin(each, other)));
}

function isPlain(stats: fs.Stats): boolean {
  return stats.isFile() || stats.isDirectory();
}

function isSystem(file: string): boolean {
  return SYSTEM.some((folder) => isWithin(file, folder));
}

/** Returns the targets outside of `root` of the symbolic links in its top `depthMax` levels. */
function linksIn(root: string, depthMax: number): string[] {
  const targets: string[] = [];
  let folders = [root];
  let count = 0;
  for (let depth = 0; depth < depthMax; depth++)
    folders = folders.flatMap((folder) => {
      try {
        const entries = count < LINK_SEARCH.entriesMax ? fs.readdirSync(folder, { withFileTypes: true }) : [];
        count += entries.length;
        for (const { name } of entries.filter((each) => each.isSymbolicLink()))
          targets.push(path.resolve(folder, fs.readlinkSync(path.join(folder, name))));
        return entries.filter((each) => each.isDirectory()).map(({ name }) => path.join(folder, name));
      } catch {
        return []; // the folder is missing, or belongs to another user
      }
    });
  return targets.filter((each) => !isWithin(each, root));
}
