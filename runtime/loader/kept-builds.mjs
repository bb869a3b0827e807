// The bundles that were built from the sources, each in a folder with the list of its sources. One is used again whenever all of
// them have the same content, as after an undone edit or a return to a branch.
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { overlayFolder } from "./overlay.mjs";
import { noteRead } from "./read-files.mjs";

const SOURCES = "sources.json";
/** Followed by the id of a process that may still load parts of the bundle. */
const HELD = "held-by-";
/** The others that no process holds are removed. Each has about 20 MB. */
const KEPT_COUNT = 4;
/** The clock of a file system may lag by this much. */
const CLOCK_MS = 10;

/** The folder of a build of the present sources, or null. All processes of an overlay run its first build. */
export function findBuild(folder, root) {
  const [stampOfName, hashOfName] = [stampOf, hashOf].map((of) => memoized((name) => of(path.join(root, name))));
  const isSame = ([name, stamp, hash]) => stampOfName(name) === stamp || hashOfName(name) === hash;
  for (const build of buildsIn(folder)) {
    const sources = JSON.parse(textOf(path.join(build, SOURCES)) ?? "null");
    // Also those of an outdated build, because a new one may fail.
    for (const [name] of sources ?? []) noteRead(path.join(root, name), "kept");
    if (sources !== null && (overlayFolder() !== null || sources.every(isSame))) return hold(build);
  }
  return null;
}

/** `write` fills the folder that it is given, and returns the files that it has read, relative to `root`. */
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
  // If a source was written meanwhile, nobody knows which form was read.
  if (overlayFolder() !== null || files.every((file) => fs.statSync(file).ctimeMs < startMs - CLOCK_MS)) {
    fs.writeFileSync(path.join(build, "next"), JSON.stringify(sources));
    fs.renameSync(path.join(build, "next"), path.join(build, SOURCES));
  }
  for (const old of buildsIn(folder).slice(KEPT_COUNT))
    if (!isHeld(old)) fs.rmSync(old, { recursive: true, force: true });
  return build;
}

/** The one that was used last comes first. */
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
    // Nobody removes a build from a folder that is read-only.
  }
  return build;
}

function isHeld(build) {
  return holdersOf(build).some(isAlive);
}

function removeStaleMarks(build) {
  for (const pid of holdersOf(build)) if (!isAlive(pid)) fs.rmSync(path.join(build, `${HELD}${pid}`), { force: true });
}

/** The ids of the processes that have marked it. Some may have ended. */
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

/** Nobody can set ctime: a file with the same stamp has the same content. */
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
