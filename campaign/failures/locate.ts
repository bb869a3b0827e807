/**
 * Finds the current location of a repro's scenario file. A repro stores the path relative to the project in which it
 * was recorded, so that it also works in a copy, on another machine, and from another folder of the project.
 */
import { foldersUpTo, isFile } from "../../runtime/files/find-file.ts";
import { toolVersion } from "../../runtime/sources/version.ts";
import * as path from "node:path";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { ancestorsOf, isWithin } from "../../runtime/files/paths.ts";
import { projectOf } from "../corpus/folders.ts";
import type { Repro } from "./repro.ts";
import { changedSources, hashUserFile, type Sources } from "../../runtime/sources/sources.ts";

/** Maximum number of characters of a path in an error message. */
const PLACE_MAX = 200;

export type ScenarioLocation = {
  /** The absolute path of the scenario's file, or null for a built-in scenario. */
  readonly file: string | null;
  /** Hashes of the scenario's file and its imports. Empty for a built-in scenario. */
  readonly sources: Sources;
  /** A sentence that names the file, if it is not at its recorded path under the working folder. Otherwise empty. */
  readonly elsewhere: readonly string[];
};

/**
 * Finds the scenario file of a repro, unless `given` (`--scenario`) names it. The project around the folder `from`
 * comes first. The hashes play no part, because a copy that is still as recorded lacks the fix that the user wants to
 * try. Throws a UsageError that lists the paths tried.
 */
export function locateScenario(
  repro: Repro,
  reproFile: string,
  { given, from = "." }: { readonly given?: string | undefined; readonly from?: string } = {},
): ScenarioLocation {
  if (given !== undefined) {
    if (!isFile(given)) throw new UsageError(`--scenario: there is no file ${quoted(given)}.`);
    return at(path.resolve(given));
  }
  if (repro.file === null) return { file: null, sources: {}, elsewhere: [] };
  const places = candidates(repro.file, reproFile, path.resolve(from));
  const found = places.find(isFile);
  if (found === path.resolve(repro.file)) return at(found);
  if (found !== undefined) {
    const [used, recorded] = [path.relative(".", found), repro.file].map(shortened);
    return { ...at(found), elsewhere: [`the scenario is loaded from ${used}, and was recorded as ${recorded}`] };
  }
  throw new UsageError(
    `${reproFile}: file: the scenario ${quoted(repro.scenario)} comes from ${quoted(repro.file)}, and there is no such file under the working folder ` +
      `or above the repro (looked at: ${places.slice(0, 4).map(shortened).join(", ")}${places.length > 4 ? ", …" : ""}). Give its current path with --scenario FILE.`,
  );
}

function shortened(place: string): string {
  const plain = place.replace(/\p{Cc}/gu, "?");
  return plain.length > PLACE_MAX ? `${plain.slice(0, PLACE_MAX - 1)}…` : plain;
}

function at(file: string): ScenarioLocation {
  return { file, sources: hashUserFile(file), elsewhere: [] };
}

/**
 * Returns the places where a scenario's file may be, in the order in which they are tried. The recorded path is
 * relative to the folder in which its campaign ran. That is `from`, a folder above it in its project, or a folder above
 * the repro in the repro's git checkout. The file may also have moved, so its base name is tried in these folders too.
 */
function candidates(recorded: string, reproFile: string, from: string): string[] {
  const project = projectOf(from);
  const isInProject = (place: string): boolean => isWithin(place, project);
  const home = path.dirname(path.resolve(reproFile));
  const roots = [...ancestorsOf(from).filter(isInProject), ...(foldersUpTo([".git"], home) ?? ancestorsOf(home))];
  const byPath = roots.map((root) => path.resolve(root, recorded));
  const byName = roots.map((root) => path.resolve(root, recorded.split(/[\\/]/).at(-1)!));
  return [...new Set([...byPath.filter(isInProject), byPath[0]!, ...byName.filter(isInProject), ...byPath, ...byName])];
}

/** Returns messages that describe which source files have changed since the repro was recorded. */
export function changedCode(repro: Repro, tool: Sources, located: ScenarioLocation): string[] {
  const changed: string[] = [];
  const others: string[] = [];
  for (const name of changedSources(repro.sources, { ...tool, ...located.sources })) {
    const isGone = !Object.hasOwn(located.sources, name) && !Object.hasOwn(tool, name);
    // Another version of Seedbed is reported by itself. Its many changed folders would hide the user's files.
    if (repro.tool !== toolVersion() && Object.hasOwn(tool, name)) continue;
    if (repro.sources[name] === undefined)
      others.push(`${name} was not part of the scenario when the failure was recorded`);
    else if (isGone) others.push(`${name} is no longer part of the scenario`);
    else changed.push(name);
  }
  if (changed.length === 0) return others;
  const names = changed.length === 1 ? changed[0]! : `${changed.slice(0, -1).join(", ")} and ${changed.at(-1)!}`;
  return [`${names} ${changed.length === 1 ? "has" : "have"} changed since the failure was recorded`, ...others];
}
