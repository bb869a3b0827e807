/** `seedbed show`: prints the trace records that led to a failure, or the records that the flags select. */
import { showLines } from "../report/show.ts";
import { EXIT, quoted, UsageError } from "../../runtime/command/errors.ts";
import { recordWhole } from "../../explain/explain-run.ts";
import { COLUMNS, wholeStory } from "../../explain/story/whole.ts";
import { knownLoopOf } from "../../run/stuck/hangs.ts";
import { interruptible } from "../interruptible.ts";
import { targetOf } from "../latest-campaign.ts";
import { makeTerminal } from "../terminal.ts";
import { eventNumber, type TracedArguments, tracedRun } from "../traced-run.ts";
import { runLabel } from "../../campaign/runs/run-name.ts";

export type ShowArguments = TracedArguments & {
  readonly around?: string | undefined;
  readonly follow: readonly string[];
  readonly host: readonly string[];
  readonly type: readonly string[];
  readonly only?: string | undefined;
};

export async function showCommand(given: ShowArguments): Promise<number> {
  const args = { ...given, target: targetOf("show", given.target, given.seed).target };
  const { host, type, only } = args;
  const around = eventNumber(args.around);
  if (args.follow.length > 0) return follow(args);
  const { outcome, replay } = await tracedRun("show", args);
  const terminal = makeTerminal(args);
  const lines = showLines(outcome, {
    ...(around === undefined ? {} : { around }),
    hosts: host,
    types: type,
    only: only?.split(",") ?? [],
  });
  if (lines === null) {
    const hosts = [...new Set(outcome.trace.map((record) => record.host ?? "nemesis"))].join(", ");
    terminal.err(`No record in this run matches. It has ${outcome.result.events} events, on ${hosts}.\n`);
    return EXIT.nothingMatched;
  }
  const { verdict, scenario, seed } = outcome.result;
  terminal.out(`${verdict}  ${scenario}  ${runLabel({ seed, isRepro: args.seed === undefined }, quoted)}\n`);
  for (const line of lines) terminal.out(`${line}\n`);
  if (lines.length === 0)
    terminal.out("No operation shows a failure in this run. Select records with --around, --host, --type or --only.\n");
  terminal.err(`the whole run: ${replay} --verbose\n`);
  return EXIT.held;
}

async function follow(args: ShowArguments): Promise<number> {
  if ((args.around ?? args.only ?? args.host[0] ?? args.type[0]) !== undefined)
    throw new UsageError("--follow selects the steps itself. Give it without --around, --host, --type and --only.");
  if (args.follow.includes("")) throw new UsageError('--follow: expected a value, a key or an operation, found "".');
  const run = await tracedRun("show", args, { isTracingContents: false });
  const as = { ...run.as, ...knownLoopOf(run.outcome.result) };
  const lines = wholeStory(await interruptible(() => recordWhole({ ...run, as })), args.follow);
  const terminal = makeTerminal(args);
  if (lines.length === 0) {
    terminal.err(`No step of this run has ${args.follow.map((word) => quoted(word)).join(" or ")} as a whole word.\n`);
    return EXIT.nothingMatched;
  }
  terminal.out(`${[`Columns: ${COLUMNS}.`, ...lines].join("\n")}\n`);
  return EXIT.held;
}
