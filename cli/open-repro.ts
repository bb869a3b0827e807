/**
 * Opens a repro: loads its scenario, rebuilds the catalogued bug that it was recorded with, if any, and reports what
 * has changed since the recording.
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
import { changedVariables } from "./environment-reads.ts";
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
import type { RunsAs } from "../campaign/shrink/batch-runner.ts";
import { episodeNumber, runsEpisodes } from "../run/episodes/episodes.ts";

export type OpenedRepro = {
  readonly repro: Repro;
  readonly entry: Cataloged;
  /**
   * The kind of failure that the repro represents. Commands describe that kind's property first. Undefined for repros
   * of early releases.
   */
  readonly kind: string | undefined;
  /**
   * The function that executes runs: Seedbed's own, or that of the patched build (mutant) if the repro has a catalogued
   * bug.
   */
  readonly execute: typeof execute;
  /** The runner module of the patched build (mutant). Absent if the repro uses Seedbed's normal runner. */
  readonly runnerEntry?: URL;
  /**
   * What has changed since the repro was recorded, such as the code or Seedbed's version. Each entry is one sentence.
   */
  readonly differences: readonly string[];
  /** A sentence that names the scenario's file, if it was found elsewhere than at its recorded path. */
  readonly elsewhere: readonly string[];
  /** Notes for the user that are not changes since the recording, such as which catalogued bug was applied. */
  readonly notices: readonly string[];
};

/**
 * Reads a repro and loads its scenario. The callback is called twice with what has changed since the repro was
 * recorded: first before the scenario is loaded, also with the place of its file, and then with the changes of its TLA+
 * specification and environment variables. Throws UsageError.
 */
export async function openRepro(
  target: string,
  scenarioFile: string | undefined,
  onDifferences: (differences: readonly string[]) => void,
): Promise<OpenedRepro> {
  const repro = readRepro(target);
  const located = locateScenario(repro, target, { given: scenarioFile });
  const bug = repro.bug === undefined ? null : mutantOf(target, repro.bug, repro.file);
  const differences = [
    ...editedParts(repro).map((part) => `${part} was edited after the failure was recorded`),
    ...changedCode(repro, hashSources(), located),
    ...(repro.tool === toolVersion() ? [] : [`the tool is ${toolVersion()}, it was ${repro.tool}`]),
    ...(bug === null || bug.patchHash === repro.bug?.patch
      ? []
      : [`the patch of the bug ${bug.bug.id} has changed since the failure was recorded`]),
  ];
  onDifferences([...located.elsewhere, ...differences]);
  const ref = { name: repro.scenario, file: located.file };
  const code = bug === null ? { execute, loadScenario } : await loadMutant(bug);
  const scenario = await scenarioOf(target, ref, code.loadScenario);
  // Validate the input here, because the patched build throws its own error classes, which the caller would not
  // recognize.
  if (bug !== null) demandInput(scenario, repro.input, reproPlaces(target));
  const { id, title } = bug?.bug ?? {};
  const applied = title === undefined ? `the correct change ${id}` : `bug ${id} of the bug catalogue (${title})`;
  const notices = bug === null ? [] : [`applied: ${applied}`];
  // Compare the variables only now, because the scenario's file may set some itself, as from a .env file.
  const later = [...differencesOfSpecification(target, repro, scenario), ...changedVariables(repro)];
  onDifferences(later);
  return {
    repro,
    entry: { ref, scenario },
    kind: storedKind(target, repro),
    execute: code.execute,
    ...(bug === null ? {} : { runnerEntry: bug.runnerEntry }),
    differences: [...differences, ...later],
    elsewhere: located.elsewhere,
    notices,
  };
}

/**
 * Returns a note for each deleted design rule that the repro was recorded for. The replayed run is needed to rule out
 * that the repro shows a violated correctness property instead.
 */
export function notesOnDeletedRules(repro: Repro, replayed: RunOutcome): string[] {
  // Repros of early releases store no kinds of failure, only the violated property.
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

/**
 * Wraps the repro's `execute` function, so that each outcome lists the property of the repro's kind of failure first.
 */
export function describing({ execute: run, kind }: Pick<OpenedRepro, "execute" | "kind">): typeof execute {
  return async (...args) => leadingWith(await run(...args), kind);
}

/**
 * Returns the run options with which the repro was recorded. A search for a catalogued bug continues past a monitor's
 * violation, to see what clients would observe; a shrunk run ends at the violation.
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

/** Rebuilds the patched code (mutant) for the repro's catalogued bug. Throws UsageError if that is not possible. */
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

/**
 * Loads the repro's scenario. A UsageError is rethrown with the repro's path, because the scenario name in the repro
 * may be what is wrong.
 */
async function scenarioOf(
  target: string,
  ref: Cataloged["ref"],
  load: typeof loadScenario,
): Promise<Cataloged["scenario"]> {
  try {
    return await load(ref);
  } catch (error) {
    // Compare by name, because a patched build (mutant) has its own UsageError class.
    const isOfUser = error instanceof Error && error.name === UsageError.name;
    throw isOfUser ? new UsageError(`${target}: scenario: ${error.message}`) : error;
  }
}

/**
 * Describes how the scenario's specification has changed since the repro was recorded. Throws UsageError if the repro
 * records a mismatch with a specification that no longer exists.
 */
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

/**
 * Describes how the current Node version or build differs from the recorded one. This rarely changes a run, so commands
 * print it only if the replay differs.
 */
export function differencesOfNode(repro: Repro): string[] {
  const now = process.versions.node;
  const major = (version: string): string => version.split(".")[0] ?? "";
  // Guest programs use Node's own library, which changes with every release, so for them any difference in the version
  // counts.
  const hasGuests = Object.keys(repro.programs ?? {}).some((name) => !name.startsWith(GO_PROGRAM));
  const isOther = hasGuests ? repro.node !== now : major(repro.node) !== major(now);
  if (isOther) return [`Node is ${now}, it was ${repro.node}`];
  // Compare the versions of Node's bundled libraries only for guests and users' scenarios. Built-in systems use none of
  // those libraries.
  const libraries = Object.entries((hasGuests || repro.file !== null ? repro.nodeLibraries : null) ?? {})
    .map(([name, was]) => ({ name, was, version: process.versions[name] ?? "none" }))
    .flatMap(({ name, was, version }) => (version === was ? [] : `${name} is ${version}, it was ${was}`));
  return libraries.length === 0 ? [] : [`this is another build of Node: ${libraries.join("; ")}`];
}

/**
 * True if the repro's run executes a service's episodes. The seed alone does not decide this, because only service
 * scenarios reserve seeds for episodes.
 */
export async function isReproOfEpisodes(file: string, scenarioFile?: string): Promise<boolean> {
  const { seed } = readRepro(file).input;
  if (episodeNumber(seed) === null) return false;
  return runsEpisodes((await openRepro(file, scenarioFile, () => {})).entry.scenario, seed);
}
