/** `seedbed diff`: shows the first event at which two recorded runs diverge. */
import { diffLines } from "../report/show.ts";
import { EXIT, UsageError } from "../../runtime/command/errors.ts";
import { isReproFile } from "../input.ts";
import { makeTerminal } from "../terminal.ts";
import { tracedRun } from "../traced-run.ts";

export type DiffArguments = { readonly first: string; readonly second: string; readonly color?: boolean | undefined };

export async function diffCommand({ first, second, color }: DiffArguments): Promise<number> {
  for (const target of [first, second])
    if (!isReproFile(target)) throw new UsageError(`diff compares two repro.json files, and ${target} is not one.`);
  const left = await tracedRun("diff", { target: first, set: [], color });
  const right = await tracedRun("diff", { target: second, set: [], color });
  const lines = diffLines(left.outcome.trace, right.outcome.trace);
  const terminal = makeTerminal({ color });
  for (const line of lines ?? ["Both runs are the same, event by event."]) terminal.out(`${line}\n`);
  return lines === null ? EXIT.held : EXIT.failed;
}
