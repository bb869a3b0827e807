/**
 * `seedbed bugs run`: builds the system with each catalogued bug, and measures how many runs a campaign needs to find
 * it.
 */
import type { Bug, Patch } from "../../scenarios/bug.ts";
import { BUGS, bugById } from "../../scenarios/bugs.ts";
import { CORRECT_CHANGES } from "../../scenarios/correct-changes.ts";
import { type HuntOracle, hunt } from "../../campaign/bugs/hunt.ts";
import { keepRepros, type KeptHunt, REPROS_FOLDER } from "../../campaign/bugs/keep.ts";
import { buildMutant, demandSources } from "../../campaign/bugs/mutant.ts";
import { PatchError } from "../../campaign/bugs/patch.ts";
import { huntJson, huntLines } from "../report/bugs.ts";
import { EXIT, quoted, UsageError } from "../../runtime/command/errors.ts";
import { searchStrategyOf, workerCount } from "../arguments.ts";
import { millisecondsOf, integerOf } from "../../runtime/command/values.ts";
import { makeTerminal } from "../terminal.ts";

export type BugsRunArguments = {
  readonly json: boolean;
  readonly color?: boolean | undefined;
  readonly ids: readonly string[];
  readonly correct?: boolean;
  readonly seeds?: string | undefined;
  readonly starts?: string | undefined;
  readonly clientSeeds?: string | undefined;
  readonly workers?: string | undefined;
  readonly by?: string | undefined;
  readonly strategy?: string | undefined;
  readonly budget?: string | undefined;
  readonly quiet: boolean;
};

const SEEDS_DEFAULT = 1000;
const SEEDS_OF_CHANGE = 20;
const STARTS_DEFAULT = 3;
const CLIENT_SEEDS_DEFAULT = 300;

export async function bugsRunCommand(args: BugsRunArguments): Promise<number> {
  demandSources();
  const terminal = makeTerminal(args);
  const { correct: isCorrect = false, ids } = args;
  const bugs = ids.length > 0 ? ids.map(isCorrect ? chosenChange : chosen) : isCorrect ? CORRECT_CHANGES : BUGS;
  const number = (flag: string, text: string | undefined, fallback: number): number =>
    text === undefined ? fallback : integerOf(flag, text, 1);
  const by = detectorOf(args.by);
  const interrupt = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => interrupt.abort());
  const options = {
    seedsMax: number("--seeds", args.seeds, isCorrect ? SEEDS_OF_CHANGE : SEEDS_DEFAULT),
    starts: number("--starts", args.starts, isCorrect ? 1 : STARTS_DEFAULT),
    clientSeedsMax: number("--client-seeds", args.clientSeeds, CLIENT_SEEDS_DEFAULT),
    workers: workerCount(args.workers),
    by,
    ...searchStrategyOf(args),
    ...(args.budget === undefined ? {} : { cpuMsMax: millisecondsOf("--budget", args.budget) }),
    signal: interrupt.signal,
    onProgress: (text: string) => {
      if (!args.quiet) terminal.err(`${text}\n`);
    },
  };
  const results: KeptHunt[] = [];
  for (const bug of bugs) {
    if (interrupt.signal.aborted) break;
    try {
      const mutant = buildMutant(bug);
      results.push(keepRepros(mutant, await hunt(bug, mutant, options)));
    } catch (error) {
      if (!(error instanceof PatchError)) throw error;
      terminal.err(`seedbed: the patch of ${bug.id} does not apply to the current sources: ${error.message}\n`);
      return EXIT.internal;
    }
  }
  if (args.json) terminal.out(`${JSON.stringify({ by, bugs: results.map(huntJson) }, null, 2)}\n`);
  else for (const line of huntLines(results, by)) terminal.out(`${line}\n`);
  if (!args.json && !args.quiet && results.some(({ repros }) => repros.some((file) => file !== null)))
    terminal.err(`the first failure of each search is in ${REPROS_FOLDER}; replay FILE applies its bug again\n`);
  if (interrupt.signal.aborted) return EXIT.interrupted;
  const isAsWanted = results.every(({ starts }) =>
    starts.every((it) => (isCorrect ? it.property === null : it.caught)),
  );
  return isAsWanted ? EXIT.held : EXIT.failed;
}

function chosenChange(id: string): Patch {
  const change = CORRECT_CHANGES.find((each) => each.id === id);
  if (change !== undefined) return change;
  throw new UsageError(`there is no correct change ${quoted(id)} (${CORRECT_CHANGES.map((it) => it.id).join(", ")}).`);
}

function chosen(id: string): Bug {
  try {
    return bugById(id);
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}

function detectorOf(text: string | undefined): HuntOracle {
  if (text === undefined || text === "checks" || text === "specification") return text ?? "checks";
  throw new UsageError(`--by: expected checks or specification, found ${quoted(text)}.`);
}
