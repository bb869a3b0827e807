/** `seedbed mutate`: maps flags and signals to `conductMutation`, and prints its progress and report. */
import * as path from "node:path";
import { BaselineError } from "../../campaign/mutation/baseline.ts";
import { conductMutation } from "../../campaign/mutation/conduct.ts";
import { type Prepared, prepare } from "../../campaign/mutation/prepare.ts";
import { MutationStore, mutationFolder, readConfig } from "../../campaign/mutation/store.ts";
import { EXIT, UsageError } from "../../runtime/command/errors.ts";
import { shellFlag, shellPath } from "../../runtime/text/shell.ts";
import { abortOnSignals } from "../abort-on-signals.ts";
import { workerCount } from "../arguments.ts";
import { choiceOf, demandSameChoice, type MutateArguments, minScoreOf } from "../mutate-arguments.ts";
import { mutationProgress, mutationText } from "../report/mutation.ts";
import type { Terminal } from "../report/reporters.ts";
import { makeTerminal } from "../terminal.ts";
import { baseOf } from "../../campaign/runs/run-name.ts";
import { isFromCorpus, nameOf } from "../../campaign/runs/run-plan.ts";

export async function mutateCommand(args: MutateArguments): Promise<number> {
  const terminal = makeTerminal(args);
  const workers = workerCount(args.workers);
  const minScore = minScoreOf(args.minScore);
  const earlier = args.resume === undefined ? null : readConfig(args.resume);
  if (earlier !== null) demandSameChoice(args, earlier.choice);
  const choice = earlier?.choice ?? choiceOf(args);
  const prepared = await prepare(choice, earlier?.sources ?? null, (message) => terminal.err(`${message}\n`));

  const config = earlier === null ? { choice, sources: prepared.sources } : null;
  const store = new MutationStore(mutationFolder(args.resume ?? args.out), config);
  const shown = path.relative(process.cwd(), store.folder) || ".";
  const interrupt = new AbortController();
  const releaseSignals = abortOnSignals(interrupt);
  // Also stop when the terminal closes, because a runner process whose mutant loops forever would otherwise keep
  // running.
  process.once("SIGHUP", () => interrupt.abort());
  const progress = mutationProgress(prepared, shown, terminal);
  try {
    const report = await conductMutation(prepared, {
      store,
      workers,
      signal: interrupt.signal,
      onEvent: progress.onEvent,
    });
    progress.end();
    terminal.out(args.json ? `${JSON.stringify(report, null, 2)}\n` : mutationText(report, terminal));
    if (report.counts.pending === 0) return report.score! >= minScore ? EXIT.held : EXIT.failed;
    terminal.err(`interrupted; continue with: ${terminal.command(`mutate ${shellFlag("--resume", shown)}`)}\n`);
    return EXIT.interrupted;
  } catch (error) {
    progress.end();
    if (!(error instanceof BaselineError)) throw error;
    const command = commandFor(prepared, error.index, terminal);
    throw new UsageError(`${error.message}\nA mutation test needs scenarios that pass. To see the failure: ${command}`);
  } finally {
    releaseSignals();
    store.close();
  }
}

/** Returns the `seedbed campaign` command that repeats the run at `index`. */
function commandFor({ runs, choice }: Prepared, index: number, terminal: Terminal): string {
  const run = runs.at(index);
  const { entry, input } = run;
  const { name, file } = entry.ref;
  const base = baseOf(nameOf(run));
  const words = [
    shellPath(file === null ? name : path.relative(process.cwd(), file)),
    isFromCorpus(run)
      ? "--seeds 1"
      : base === undefined
        ? shellFlag("--seed", input.seed)
        : `${shellFlag("--base", base)} --seeds ${index + 1}`,
    ...Object.entries(choice.set).map(([setting, value]) => shellFlag("--set", `${setting}=${value}`)),
    ...(choice.validate === "all" ? ["--validate all"] : []),
  ];
  return terminal.command(`campaign ${words.join(" ")}`);
}
