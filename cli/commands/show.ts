/** `seedbed show`: what led to a failure, or the records that are asked for, in the terminal. */
import { showLines } from "../report/show.ts";
import { EXIT, quoted } from "../../runtime/errors.ts";
import { makeTerminal } from "../terminal.ts";
import { eventNumber, type TracedArguments, tracedRun } from "../traced-run.ts";
import { runLabel } from "../../campaign/runs/run-name.ts";

export type ShowArguments = TracedArguments & {
  readonly around?: string | undefined;
  readonly host: readonly string[];
  readonly type: readonly string[];
  readonly only?: string | undefined;
};

export async function showCommand(args: ShowArguments): Promise<number> {
  const { host, type, only } = args;
  const around = eventNumber(args.around);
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
