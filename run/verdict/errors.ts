/**
 * Attaches the system's errors to the evidence of a verdict. campaign/failures/signature.ts turns them into kinds of
 * failure.
 */
import type { Verdict } from "../../checkers/verdict.ts";

export function withErrors(verdict: Verdict, errors: readonly string[]): Verdict {
  return verdict.kind === "invalid" ? { ...verdict, evidence: { ...verdict.evidence, errors } } : verdict;
}

/**
 * Reduces a stack trace to its message and the program's innermost frame. If a built-in function threw the error, only
 * its name is kept, because the message varies with the input and with Node's version.
 */
export function summarizeStack(stack: string): string {
  const [message = "", ...lines] = stack.split("\n");
  const frames = lines.filter((line) => /^\s+at /.test(line));
  const caller = frames.find((frame) => !/[( ](node:|<anonymous>\)?$)/.test(frame));
  const name = caller === frames[0] ? undefined : /^(Syntax|Type|Range|URI)Error/.exec(message)?.[0];
  return caller === undefined ? message : `${name ?? message}\n${caller}`;
}
