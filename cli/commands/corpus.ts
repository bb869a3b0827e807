/** `seedbed corpus add`: puts repros into the corpus of the working folder, one a line. */
import { addToCorpus } from "../../campaign/corpus-add.ts";
import { corpusLines } from "../report/corpus.ts";
import { EXIT } from "../../runtime/errors.ts";
import { makeTerminal } from "../terminal.ts";

export type CorpusArguments = { readonly repros: readonly string[]; readonly color?: boolean | undefined };

export function corpusAddCommand(args: CorpusArguments): number {
  const terminal = makeTerminal(args);
  for (const line of corpusLines(addToCorpus(args.repros))) terminal.out(`${line}\n`);
  return EXIT.held;
}
