// Records the files other than modules that a process of `campaign --watch` accesses, by wrapping the functions of
// node:fs.
//
// This file is also a loader hook. It is registered before tsx, so it sees each path that tsx tries, and the files that
// tsx reads.
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import * as path from "node:path";
import { fileURLToPath } from "node:url";
import { isMainThread } from "node:worker_threads";
import { noteLookup, noteRead } from "./read-files.mjs";

const FUNCTIONS = {
  read: ["readFile", "open", "createReadStream", "openAsBlob"],
  list: ["readdir", "opendir"],
  probe: ["exists", "access", "stat", "lstat", "realpath", "readlink"],
  write: ["writeFile", "appendFile", "createWriteStream", "utimes", "unlink", "rm"],
  copy: ["rename", "copyFile", "cp"],
};
const CODE = /\.[cm]?[jt]sx?$/;
/** Matches paths in hidden folders and node_modules, where Seedbed keeps its results and caches. */
const OWN_FOLDER = /(?:^|[\\/])(?:\.\w[^\\/]*|node_modules)[\\/]|\.seedbed$/;
const FRAMES_MAX = 8;

/**
 * Wraps node:fs to record file accesses. Call it before the guards are installed. `ownUrl` is the folder of Seedbed's
 * running code.
 */
export function noteRealReads(ownUrl) {
  const ownUrls = [ownUrl, new URL(".", import.meta.url).href];
  const ownPlaces = [...ownUrls, ...ownUrls.map((url) => fileURLToPath(url))];
  for (const [use, names] of Object.entries(FUNCTIONS)) {
    const apply = (real, self, args) => {
      const caller = callersOf(apply).find((file) => !ownPlaces.some((place) => file.startsWith(place)));
      if (!caller?.startsWith("node:")) noteCall(use, real.name, args, caller);
      return Reflect.apply(real, self, args);
    };
    for (const owner of [fs, fs.promises])
      for (const name of names.flatMap((each) => [each, `${each}Sync`]))
        if (name in owner) owner[name] = new Proxy(owner[name], { apply });
  }
  const { mkdtempSync } = fs;
  const { mkdtemp } = fs.promises;
  fs.mkdtempSync = (...args) => asTemporary(mkdtempSync(...args));
  fs.promises.mkdtemp = (...args) => mkdtemp(...args).then(asTemporary);
  const { loadEnvFile } = process;
  process.loadEnvFile &&= (file) => {
    noteRead(pathOf(file ?? ".env"), "consulted");
    loadEnvFile(file);
  };
  syncBuiltinESMExports();
}

/** Records one call of node:fs. `caller` is the file that made the call, or undefined if Seedbed made it. */
function noteCall(use, name, [first, second], caller) {
  if (typeof first !== "string" && first?.protocol !== "file:") return;
  const file = pathOf(first);
  const isOwn = caller === undefined;
  if (isOwn && OWN_FOLDER.test(path.relative(".", file))) return;
  if (use === "copy") noteRead(pathOf(second), "written");
  if (use === "write" || (name.startsWith("open") && /^[wa]/.test(second))) noteRead(file, "written");
  // Ignore Seedbed's own searches of folders and source files. They serve reports, and do not affect runs.
  else if (isOwn && (CODE.test(file) || (use !== "read" && name !== "existsSync"))) return;
  else if (use === "probe") noteRead(file, "probed");
  // If a package reads a file, it may cache the content, and packages are not reloaded: record that as "consulted".
  // Source files are exempt, because a compiler reads them again.
  else noteRead(file, caller?.includes("node_modules") && !CODE.test(file) ? "consulted" : "data");
  if (use === "list" && second?.recursive)
    for (const folder of foldersIn(file)) noteCall(use, name, [folder, second], caller);
}

function asTemporary(folder) {
  noteRead(pathOf(folder), "temporary");
  return folder;
}

function foldersIn(folder) {
  try {
    return fs
      .readdirSync(folder, { withFileTypes: true })
      .flatMap((entry) => (entry.isDirectory() ? path.join(folder, entry.name) : []));
  } catch {
    return [];
  }
}

function pathOf(file) {
  return file instanceof URL ? fileURLToPath(file) : path.resolve(`${file}`);
}

/**
 * Returns the files of the two nearest callers of `called`; two, because one may be a guard. Node's own frames are
 * skipped, except those of its module loader and of node:fs.
 */
function callersOf(called) {
  const { prepareStackTrace, stackTraceLimit } = Error;
  Object.assign(Error, { prepareStackTrace: (_, sites) => sites, stackTraceLimit: FRAMES_MAX });
  const holder = {};
  Error.captureStackTrace(holder, called);
  // `holder.stack` is a string instead of call sites if Node is already formatting another stack trace.
  const files = Array.isArray(holder.stack) ? holder.stack.map((site) => site.getFileName()) : [];
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  return files.filter((file) => file && !/^node:(?!fs|internal\/modules)/.test(file)).slice(0, 2);
}

export function initialize(ownUrl) {
  if (!isMainThread) noteRealReads(ownUrl);
}

export function resolve(specifier, context, nextResolve) {
  const { parentURL } = context;
  if (parentURL?.startsWith("file:")) {
    const isUrl = /^(?:\.{0,2}\/|file:)/.test(specifier);
    noteLookup(isUrl ? fileURLToPath(new URL(specifier, parentURL)) : specifier, fileURLToPath(parentURL));
  }
  return nextResolve(specifier, context);
}
