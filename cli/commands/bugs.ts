/** `seedbed bugs`: lists the bug catalogue. */
import { BUGS } from "../../scenarios/bugs.ts";
import { demandSources, patchText } from "../../campaign/bugs/mutant.ts";
import { catalogueLines } from "../report/bugs.ts";
import { EXIT } from "../../runtime/command/errors.ts";
import { makeTerminal } from "../terminal.ts";

export type BugsListArguments = { readonly json: boolean; readonly color?: boolean | undefined };

export function bugsListCommand(args: BugsListArguments): number {
  const terminal = makeTerminal(args);
  if (args.json) {
    demandSources();
    terminal.out(`${JSON.stringify({ bugs: BUGS.map((bug) => ({ ...bug, patch: patchText(bug) })) }, null, 2)}\n`);
    return EXIT.held;
  }
  for (const line of catalogueLines(BUGS)) terminal.out(`${line}\n`);
  return EXIT.held;
}
