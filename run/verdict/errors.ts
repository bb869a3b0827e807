/** Errors of the system as evidence. campaign/failures/signature.ts turns them into kinds of failure. */
import type { Verdict } from "../../checkers/verdict.ts";

export function withErrors(verdict: Verdict, errors: readonly string[]): Verdict {
  return verdict.kind === "invalid" ? { ...verdict, evidence: { ...verdict.evidence, errors } } : verdict;
}

/**
 * Returns the message and the program's innermost frame. A built-in function that rejects its input words the error by
 * that input and by Node's version, so only the name of such an error is kept.
 */
export function summarizeStack(stack: string): string {
  const [message = "", ...lines] = stack.split("\n");
  const frames = lines.filter((line) => /^\s+at /.test(line));
  const caller = frames.find((frame) => !/[( ](node:|<anonymous>\)?$)/.test(frame));
  const name = caller === frames[0] ? undefined : /^(Syntax|Type|Range|URI)Error/.exec(message)?.[0];
  return caller === undefined ? message : `${name ?? message}\n${caller}`;
}
