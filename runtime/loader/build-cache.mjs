// A cache of the bundles that were built from the sources. Each bundle has a folder with the list of its source files.
// It is reused whenever all those files have the same content again, as after undoing an edit or returning to a branch.
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { overlayFolder } from "./overlay.mjs";
import { noteRead } from "./read-files.mjs";

const SOURCES = "sources.json";
/**
 * Prefix of a marker file in a bundle's folder. The ID of a process that may still load parts of the bundle follows it.
 */
const HELD = "held-by-";
/**
 * Number of recently used bundles to keep, at about 20 MB each. Older bundles are removed unless a process uses them.
 */
const KEPT_COUNT = 4;
/** Margin for the timestamps of a file system, which may lag behind `Date.now()`. */
const CLOCK_MS = 10;

/**
 * Returns the folder of a cached bundle that matches the current sources, or null. With an overlay of patched files,
 * any complete bundle matches, so all its processes run the first build.
 */
export function findBuild(folder, root) {
  const [stampOfName, hashOfName] = [stampOf, hashOf].map((of) => memoized((name) => of(path.join(root, name))));
  const isSame = ([name, stamp, hash]) => stampOfName(name) === stamp || hashOfName(name) === hash;
  for (const build of buildsIn(folder)) {
    const { location, sources } = JSON.parse(textOf(path.join(build, SOURCES)) ?? "{}");
    if (location !== locationOf(root)) continue;
    // Report the sources to `--watch` even if this bundle is outdated, because the next build may fail before it lists
    // them.
    for (const [name] of sources) noteRead(path.join(root, name), "kept");
    if (overlayFolder() !== null || sources.every(isSame)) return hold(build);
  }
  return null;
}

/**
 * Adds a bundle to the cache, and returns its folder. `write` builds the bundle in the folder that it is given, and
 * returns its input files, relative to `root`.
 */
export async function addBuild(folder, root, write) {
  const startMs = Date.now();
  const build = path.join(folder, `${startMs.toString(36)}-${process.pid}`);
  fs.mkdirSync(build, { recursive: true });
  const names = await write(hold(build)).catch((error) => {
    fs.rmSync(build, { recursive: true, force: true });
    for (const { location } of error.errors ?? []) if (location) noteRead(path.join(root, location.file), "kept");
    throw error;
  });
  const files = names.map((name) => path.join(root, name));
  for (const file of files) noteRead(file, "kept");
  const sources = files.map((file, i) => [names[i], stampOf(file), hashOf(file)]);
  // Make the bundle reusable only if no source changed during the build. Otherwise it may contain either version.
  if (overlayFolder() !== null || files.every((file) => fs.statSync(file).ctimeMs < startMs - CLOCK_MS)) {
    fs.writeFileSync(path.join(build, "next"), JSON.stringify({ location: locationOf(root), sources }));
    fs.renameSync(path.join(build, "next"), path.join(build, SOURCES));
  }
  for (const old of buildsIn(folder).slice(KEPT_COUNT))
    if (!isHeld(old)) fs.rmSync(old, { recursive: true, force: true });
  return build;
}

/**
 * Returns the location for which a bundle is valid. A bundle has the absolute URLs of its sources and of this loader,
 * so in a copied or moved clone it would load the files of the original.
 */
function locationOf(root) {
  return `${fs.realpathSync(root)}\n${import.meta.url}`;
}

/** Returns the folders of the cached bundles, most recently used first. */
function buildsIn(folder) {
  const builds = fs.existsSync(folder) ? fs.readdirSync(folder).map((name) => path.join(folder, name)) : [];
  const usedMs = memoized((build) => fs.statSync(build, { throwIfNoEntry: false })?.mtimeMs ?? 0);
  return builds.sort((x, y) => usedMs(y) - usedMs(x));
}

function hold(build) {
  try {
    removeStaleMarks(build);
    fs.writeFileSync(path.join(build, `${HELD}${process.pid}`), "");
  } catch {
    // The cache is read-only. No marker is needed then, because no process can remove the bundle either.
  }
  return build;
}

function isHeld(build) {
  return holdersOf(build).some(isAlive);
}

function removeStaleMarks(build) {
  for (const pid of holdersOf(build)) if (!isAlive(pid)) fs.rmSync(path.join(build, `${HELD}${pid}`), { force: true });
}

/** Returns the IDs of the processes that have marked this bundle as in use. Some of them may have exited. */
function holdersOf(build) {
  const names = fs.statSync(build, { throwIfNoEntry: false })?.isDirectory() ? fs.readdirSync(build) : [];
  return names.flatMap((name) => (name.startsWith(HELD) ? Number(name.slice(HELD.length)) : []));
}

function isAlive(pid) {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return error.code === "EPERM";
  }
}

/**
 * Returns a file's size and timestamps as a string. Programs cannot set ctime, so an equal stamp implies equal content.
 */
function stampOf(file) {
  const stat = fs.statSync(file, { throwIfNoEntry: false });
  return stat === undefined ? "" : `${stat.size} ${stat.mtimeMs} ${stat.ctimeMs}`;
}

function hashOf(file) {
  const text = textOf(file);
  return text === null ? "" : createHash("sha256").update(text).digest("base64");
}

function textOf(file) {
  try {
    return fs.readFileSync(file, "utf8");
  } catch {
    return null;
  }
}

function memoized(compute) {
  const known = new Map();
  return (key) => known.get(key) ?? known.set(key, compute(key)).get(key);
}
