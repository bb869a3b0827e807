/**
 * Opens a repro: finds its scenario, builds its catalogued bug again where it has one, and says what is not as it
 * was.
 */
import { BUGS } from "../scenarios/bugs.ts";
import { CORRECT_CHANGES } from "../scenarios/correct-changes.ts";
import { buildMutant, demandSources, loadMutant, type Mutant } from "../campaign/bugs/mutant.ts";
import { PatchError } from "../campaign/bugs/patch.ts";
import { type Cataloged, loadScenario } from "../campaign/catalog.ts";
import { deletedRulesOf, OR_OBLIGATION } from "../campaign/failures/deleted-rules.ts";
import { changedCode, locateScenario } from "../campaign/failures/locate.ts";
import { editedParts, readRepro, type Repro, soleOf } from "../campaign/failures/repro.ts";
import { exampleKindOf } from "../campaign/failures/numbered-failures.ts";
import { describeKinds, describeSignature } from "../campaign/failures/signature.ts";
import { leadingWith } from "./report/leading-kind.ts";
import { demandInput, reproPlaces } from "../run/definition/demand-input.ts";
import { execute } from "../run/execute.ts";
import type { RunOutcome } from "../run/result.ts";
import { hashSpecification } from "../run/specification/specification-files.ts";
import { hasSpecification, SPECIFICATION_PROPERTY } from "../run/specification/validation.ts";
import { quoted, UsageError } from "../runtime/command/errors.ts";
import { hashSources } from "../runtime/sources/sources.ts";
import { GO_PROGRAM } from "../runtime/engine/undecided.ts";
import { toolVersion } from "../runtime/sources/version.ts";
import { isSameHash } from "../runtime/sources/line-endings.ts";
import { recordedAs } from "../campaign/workers/job.ts";
import type { RunsAs } from "../campaign/shrink/laboratory.ts";
import { episodeNumber, runsEpisodes } from "../run/episodes/episodes.ts";

export type OpenedRepro = {
  readonly repro: Repro;
  readonly entry: Cataloged;
  /** The kind of failure that it stands for, whose property commands describe. Repros of early releases have none. */
  readonly kind: string | undefined;
  /** Runs the scenario: the tool's, or that of the mutant whose bug was built in. */
  readonly execute: typeof execute;
  /** The runner of that mutant; absent: the tool's. */
  readonly runnerEntry?: URL;
  /** What is not as it was when it was recorded, a sentence each. */
  readonly differences: readonly string[];
  /** What a reader should know and what is as it was. */
  readonly notices: readonly string[];
};

/** Reads a repro and finds its scenario; `tell` hears what differs before the scenario is loaded. Throws UsageError. */
export async function openRepro(
  target: string,
  scenarioFile: string | undefined,
  tell: (differences: readonly string[]) => void,
): Promise<OpenedRepro> {
  const repro = readRepro(target);
  const located = locateScenario(repro, target, scenarioFile);
  const bug = repro.bug === undefined ? null : mutantOf(target, repro.bug, repro.file);
  const differences = [
    ...editedParts(repro).map((part) => `${part} was edited after the failure was recorded`),
    ...changedCode(repro, hashSources(), located),
    ...(repro.tool === toolVersion() ? [] : [`the tool is ${toolVersion()}, it was ${repro.tool}`]),
    ...(bug === null || bug.patchHash === repro.bug?.patch
      ? []
      : [`the patch of the bug ${bug.bug.id} has changed since the failure was recorded`]),
  ];
  tell(differences);
  const ref = { name: repro.scenario, file: located.file };
  const code = bug === null ? { execute, loadScenario } : await loadMutant(bug);
  const scenario = await scenarioOf(target, ref, code.loadScenario);
  // Its errors would be classes of the mutant: what is wrong with the input is found here.
  if (bug !== null) demandInput(scenario, repro.input, reproPlaces(target));
  const { id, title } = bug?.bug ?? {};
  const applied = title === undefined ? `the correct change ${id}` : `bug ${id} of the bug catalogue (${title})`;
  const notices = bug === null ? [] : [`applied: ${applied}`];
  const later = differencesOfSpecification(target, repro, scenario);
  tell(later);
  return {
    repro,
    entry: { ref, scenario },
    kind: storedKind(target, repro),
    execute: code.execute,
    ...(bug === null ? {} : { runnerEntry: bug.runnerEntry }),
    differences: [...differences, ...later],
    notices,
  };
}

/** A note for each deleted design rule that the repro was recorded for. Only its replay rules out an obligation. */
export function notesOnDeletedRules(repro: Repro, replayed: RunOutcome): string[] {
  // Repros of early releases name only their property.
  const kinds = repro.kinds ?? repro.shrunk?.signatures.map(describeSignature) ?? [repro.property ?? []].flat();
  const rerun = { kinds: describeKinds(replayed), digest: replayed.result.digest };
  return deletedRulesOf({ ...repro, kinds }, rerun).map(
    ({ kind, isCertain }) =>
      `note: the design rule of this failure has been deleted (${kind})${isCertain ? "" : OR_OBLIGATION}`,
  );
}

function storedKind(target: string, { shrunk, kinds }: Repro): string | undefined {
  const [kept] = shrunk?.signatures ?? [];
  if (kept !== undefined) return describeSignature(kept);
  return (kinds?.length ?? 0) > 1 ? (exampleKindOf(target) ?? kinds![0]) : kinds?.[0];
}

/** Executes runs so that the property of the repro's kind comes first in their outcome. */
export function describing({ execute: run, kind }: Pick<OpenedRepro, "execute" | "kind">): typeof execute {
  return async (...args) => leadingWith(await run(...args), kind);
}

/**
 * How the run of a repro was recorded. The hunt lets runs of a mutant go on when a monitor fires, to see what clients
 * would see; a shrunk one ended there.
 */
export function recordedOptions({ repro, entry }: OpenedRepro): Omit<RunsAs, "scenario"> {
  const { scenario: _, ...options } = recordedAs(repro, entry);
  const goesOn = repro.bug !== undefined && repro.shrunk === undefined;
  return {
    ...options,
    ...(goesOn ? { goesOnAfterMonitors: true } : {}),
    ...soleOf(repro),
  };
}

/** Builds the bug of a repro again. Throws UsageError where that cannot be done. */
function mutantOf(target: string, { id }: NonNullable<Repro["bug"]>, file: string | null): Mutant {
  if (file !== null)
    throw new UsageError(
      `${target}: bug: catalogued bugs apply only to built-in scenarios, but file names ${quoted(file)}.`,
    );
  demandSources();
  const bug = [...BUGS, ...CORRECT_CHANGES].find((each) => each.id === id);
  if (bug === undefined)
    throw new UsageError(
      `${target}: bug.id: the bug catalogue has no bug ${quoted(id)}. Run seedbed bugs to list them.`,
    );
  try {
    return buildMutant(bug);
  } catch (error) {
    if (!(error instanceof PatchError)) throw error;
    throw new UsageError(`${target}: the patch of ${id} does not apply to the current sources: ${error.message}`);
  }
}

/** Throws UsageError that names the repro too: the name in it may be what is wrong. */
async function scenarioOf(
  target: string,
  ref: Cataloged["ref"],
  load: typeof loadScenario,
): Promise<Cataloged["scenario"]> {
  try {
    return await load(ref);
  } catch (error) {
    // By name: the UsageError of a mutant is a class of its own.
    const isOfUser = error instanceof Error && error.name === UsageError.name;
    throw isOfUser ? new UsageError(`${target}: scenario: ${error.message}`) : error;
  }
}

/** Throws UsageError if the recorded failure can no longer be checked. */
function differencesOfSpecification(target: string, repro: Repro, scenario: Cataloged["scenario"]): string[] {
  if (repro.isValidated !== true) return [];
  if (hasSpecification(scenario)) {
    const isSame =
      repro.specificationHash === undefined || isSameHash(repro.specificationHash, hashSpecification(scenario));
    return isSame ? [] : ["the specification has changed since the failure was recorded"];
  }
  if (repro.property !== SPECIFICATION_PROPERTY)
    return ["the run was validated, but the scenario has no specification"];
  throw new UsageError(
    `${target} records a mismatch with a specification, but ${scenario.name} has no specification. Restore it in the scenario, or delete the repro.`,
  );
}

/** Another version or build of Node rarely changes a run, so commands mention it only if the run differs. */
export function differencesOfNode(repro: Repro): string[] {
  const now = process.versions.node;
  const major = (version: string): string => version.split(".")[0] ?? "";
  // Guests run on the library of Node itself, which changes with every release.
  const hasGuests = Object.keys(repro.programs ?? {}).some((name) => !name.startsWith(GO_PROGRAM));
  const isOther = hasGuests ? repro.node !== now : major(repro.node) !== major(now);
  if (isOther) return [`Node is ${now}, it was ${repro.node}`];
  // A built-in system on `Host` uses none of these libraries.
  const libraries = Object.entries((hasGuests || repro.file !== null ? repro.nodeLibraries : null) ?? {})
    .map(([name, was]) => ({ name, was, version: process.versions[name] ?? "none" }))
    .flatMap(({ name, was, version }) => (version === was ? [] : `${name} is ${version}, it was ${was}`));
  return libraries.length === 0 ? [] : [`this is another build of Node: ${libraries.join("; ")}`];
}

/** Only a service reserves the seeds of episodes, so such a seed alone does not decide it. */
export async function isReproOfEpisodes(file: string, scenarioFile?: string): Promise<boolean> {
  const { seed } = readRepro(file).input;
  if (episodeNumber(seed) === null) return false;
  return runsEpisodes((await openRepro(file, scenarioFile, () => {})).entry.scenario, seed);
}
