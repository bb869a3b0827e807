/**
 * `seedbed shrink`: makes a recorded failure smaller, as long as it stays the same failure, and keeps the smallest next
 * to the repro.
 */
import * as path from "node:path";
import { makeRepro, Provenance, soleOf } from "../../campaign/repro.ts";
import { type Laboratory, RunnerLaboratory, type RunsAs } from "../../campaign/shrink/laboratory.ts";
import { type Reproduced, reproduce } from "../../campaign/shrink/recorded.ts";
import { everyPass } from "../../campaign/shrink/passes.ts";
import { type Shrunk, shrink } from "../../campaign/shrink/shrink.ts";
import { writeWhole } from "../../campaign/store.ts";
import { printShrunk, unshrunkText } from "../report/shrunk.ts";
import { demandInput, reproPlaces } from "../../run/demand-input.ts";
import { hasSpecification } from "../../run/validation.ts";
import { EXIT, UsageError } from "../../runtime/errors.ts";
import { unhashed } from "../../runtime/sources.ts";
import { workerCount } from "../arguments.ts";
import { isReproFile } from "../input.ts";
import { type OpenedRepro, openRepro } from "../open-repro.ts";
import { attemptsOf, budgetOf } from "../shrink-failures.ts";
import { shellPath } from "../../runtime/shell.ts";
import { makeTerminal } from "../terminal.ts";
import { toolCommand } from "../tool-command.ts";

export type ShrinkArguments = {
  readonly target: string;
  readonly scenario?: string | undefined;
  readonly out?: string | undefined;
  readonly shrinkAttempts?: string | undefined;
  readonly shrinkBudget?: string | undefined;
  readonly timeLimit?: string | undefined;
  readonly workers?: string | undefined;
  readonly json: boolean;
  readonly quiet: boolean;
  readonly verbose: boolean;
  readonly color?: boolean | undefined;
};

export async function shrinkCommand(args: ShrinkArguments): Promise<number> {
  const { target } = args;
  const terminal = makeTerminal(args);
  const workers = workerCount(args.workers);
  const attempts = attemptsOf(args.shrinkAttempts);
  const limitMs = budgetOf(args);
  if (!isReproFile(target))
    throw new UsageError(`shrink ${target}: give the path of a repro.json. A campaign writes one for each failure.`);
  const opened = await openRepro(target, args.scenario, (found) => {
    for (const each of found) terminal.err(`${terminal.style.yellow("differs:")} ${each}\n`);
  });
  demandInput(opened.entry.scenario, opened.repro.input, reproPlaces(target));
  const interrupt = new AbortController();
  const onSignal = (): void => interrupt.abort();
  process.once("SIGINT", onSignal).once("SIGTERM", onSignal);
  const signals = [interrupt.signal, ...(limitMs === null ? [] : [AbortSignal.timeout(limitMs)])];
  const laboratory = new RunnerLaboratory({ workers, signal: AbortSignal.any(signals) }, opened.runnerEntry);
  try {
    const { found, as } = await reproduced(laboratory, opened);
    if (found.kind === "failing") {
      const limits = { ...attempts, pass: everyPass(opened.entry.scenario) };
      const shrunk = await shrink(laboratory, as, found.failing, found.signatures, limits);
      const file = args.out ?? path.join(path.dirname(target), "shrunk.json");
      const document = write(file, opened, shrunk);
      const replay = `${toolCommand()} replay ${shellPath(file)}`;
      if (args.json) terminal.out(`${JSON.stringify({ ...document, written: file }, null, 2)}\n`);
      else printShrunk(terminal, shrunk, replay);
    } else
      terminal.err(`${opened.repro.scenario}: ${unshrunkText(found, opened.repro.property)} Nothing was written.\n`);
    return interrupt.signal.aborted ? EXIT.interrupted : EXIT_OF[found.kind];
  } finally {
    laboratory.close();
    process.off("SIGINT", onSignal).off("SIGTERM", onSignal);
  }
}

/** As `replay` exits. */
const EXIT_OF: { readonly [kind in Reproduced["kind"]]: number } = {
  failing: EXIT.failed,
  held: EXIT.held,
  unknown: EXIT.unknown,
  another: EXIT.failed,
  diverged: EXIT.nondeterminism,
};

/** The recorded run, and how the smaller ones are run. */
async function reproduced(
  laboratory: Laboratory,
  { repro, entry, differences }: OpenedRepro,
): Promise<{ readonly found: Reproduced; readonly as: RunsAs }> {
  const isValidating = repro.isValidated === true && hasSpecification(entry.scenario);
  const as = { scenario: entry.ref, isValidating, ...soleOf(repro) };
  const isAsRecorded = differences.length === 0 && repro.recorded !== undefined && unhashed(repro.sources).length === 0;
  if (repro.bug === undefined || repro.shrunk !== undefined)
    return { found: await reproduce(laboratory, as, repro, isAsRecorded), as };
  // The hunt lets runs of a mutant go on after a monitor fired. What is shrunk is the first violation, and ends there.
  const whole = await reproduce(laboratory, { ...as, goesOnAfterMonitors: true }, repro, isAsRecorded);
  return { found: whole.kind === "failing" ? await reproduce(laboratory, as, repro, false, false) : whole, as };
}

function write(file: string, { repro, entry }: OpenedRepro, { smallest, record }: Shrunk): object {
  const made = makeRepro(entry.ref, smallest.details.result, new Provenance(), repro.bug);
  const document = { ...made, shrunk: record };
  writeWhole(file, `${JSON.stringify(document, null, 1)}\n`);
  return document;
}
