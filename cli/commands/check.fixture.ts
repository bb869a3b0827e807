/** `seedbed check` without its child process. It handles neither signals nor running out of memory. */
import { tryFile } from "../check-file.ts";
import { type CheckArguments, printResults, requestOf } from "./check.ts";

export function checkCommand(args: CheckArguments): number {
  const request = requestOf(args);
  const results = args.files.map((file) => tryFile(file, request));
  return printResults(results, args);
}
