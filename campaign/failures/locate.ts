/**
 * Finds the current location of a repro's scenario file. A repro stores the path relative to the project in which it
 * was recorded, so that it also works in a copy, on another machine, and from another folder of the project.
 */
import { toolVersion } from "../../runtime/sources/version.ts";
import * as fs from "node:fs";
import * as path from "node:path";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import type { Repro } from "./repro.ts";
import { changedSources, hashUserFile, type Sources } from "../../runtime/sources/sources.ts";
import { isSameHash } from "../../runtime/sources/line-endings.ts";

/** Maximum number of characters of a path in an error message. */
const PLACE_MAX = 200;

export type ScenarioLocation = {
  /** The absolute path of the scenario's file, or null for a built-in scenario. */
  readonly file: string | null;
  /** Hashes of the scenario's file and its imports. Empty for a built-in scenario. */
  readonly sources: Sources;
};

/**
 * Finds the scenario file of a repro, unless `given` (`--scenario`) names it. Tries the recorded path if it is
 * absolute, then the working folder, then each folder above the repro, each also with the file's base name alone.
 * Returns the first file whose hashes match the repro, or else the first that exists. Throws a UsageError that lists
 * the paths tried.
 */
export function locateScenario(repro: Repro, reproFile: string, given?: string): ScenarioLocation {
  if (given !== undefined) {
    if (!isFile(given)) throw new UsageError(`--scenario: there is no file ${quoted(given)}.`);
    return at(path.resolve(given));
  }
  if (repro.file === null) return { file: null, sources: {} };
  const places = candidates(repro.file, reproFile);
  const present = places.filter(isFile);
  const located = present.map(at);
  const same = located.find(({ sources }) => isAsRecorded(repro.sources, sources));
  const found = same ?? located[0];
  if (found !== undefined) return found;
  throw new UsageError(
    `${reproFile}: file: the scenario ${quoted(repro.scenario)} comes from ${quoted(repro.file)}, and there is no such file under the working folder ` +
      `or above the repro (looked at: ${places.slice(0, 4).map(shortened).join(", ")}${places.length > 4 ? ", …" : ""}). Give its current path with --scenario FILE.`,
  );
}

function shortened(place: string): string {
  const plain = place.replace(/\p{Cc}/gu, "?");
  return plain.length > PLACE_MAX ? `${plain.slice(0, PLACE_MAX - 1)}…` : plain;
}

/**
 * Returns true if `place` is a file. An invalid path (too long, or with a zero byte) gives false, since a repro may
 * contain any text.
 */
function isFile(place: string): boolean {
  try {
    return fs.statSync(place).isFile();
  } catch {
    return false;
  }
}

function at(file: string): ScenarioLocation {
  return { file, sources: hashUserFile(file) };
}

function isAsRecorded(then: Sources, now: Sources): boolean {
  return Object.keys(now).every((name) => isSameHash(then[name], now[name]));
}

function candidates(recorded: string, reproFile: string): string[] {
  const isAbsolute = path.isAbsolute(recorded);
  const name = recorded.split(/[\\/]/).at(-1)!;
  const wanted = isAbsolute ? [name] : [recorded, name];
  const roots = [process.cwd()];
  for (let folder = path.dirname(path.resolve(reproFile)); ; folder = path.dirname(folder)) {
    roots.push(folder);
    if (path.dirname(folder) === folder) break;
  }
  const places = roots.flatMap((root) => wanted.map((each) => path.resolve(root, each)));
  return [...new Set(isAbsolute ? [recorded, ...places] : places)];
}

/** Returns messages that describe which source files have changed since the repro was recorded. */
export function changedCode(repro: Repro, tool: Sources, located: ScenarioLocation): string[] {
  const changed: string[] = [];
  const others: string[] = [];
  for (const name of changedSources(repro.sources, { ...tool, ...located.sources })) {
    const isGone = !Object.hasOwn(located.sources, name) && !Object.hasOwn(tool, name);
    // Another version of Seedbed may not have had this folder of its own sources. That is no change of the user's
    // scenario.
    if (repro.tool !== toolVersion() && repro.sources[name] === undefined && Object.hasOwn(tool, name)) continue;
    if (repro.sources[name] === undefined)
      others.push(`${name} was not part of the scenario when the failure was recorded`);
    else if (isGone) others.push(`${name} is no longer part of the scenario`);
    else changed.push(name);
  }
  if (changed.length === 0) return others;
  const names = changed.length === 1 ? changed[0]! : `${changed.slice(0, -1).join(", ")} and ${changed.at(-1)!}`;
  return [`${names} ${changed.length === 1 ? "has" : "have"} changed since the failure was recorded`, ...others];
}
