/** Checks requests with `idempotent: true`: all successful responses to repeated attempts must have the same body. */
import { pairOperations } from "../checkers/history.ts";
import { validVerdict } from "../run/checks.ts";
import type { Check } from "../run/scenario.ts";

const NAME = "idempotent";
const BODY_MAX = 200;

/**
 * Returns the check for the named requests. The output of each such operation lists the bodies of its successful
 * responses.
 */
export function idempotent(requests: readonly string[]): Check {
  return {
    name: NAME,
    check: ({ history }) => {
      const repeated = pairOperations(history).filter(
        ({ f, output }) => requests.includes(f) && Array.isArray(output) && output.length > 1,
      );
      const differing = repeated.find(({ output }) => new Set(output as string[]).size > 1);
      if (differing === undefined) return validVerdict(NAME, repeated.length);
      const bodies = [...new Set(differing.output as string[])].map((body) => body.slice(0, BODY_MAX));
      const sentence = `a repeated ${differing.f} got two different responses`;
      const evidence = { property: NAME, sentence, lines: [`${sentence}:`, ...bodies], proof: [differing] };
      return { kind: "invalid", checker: NAME, operations: repeated.length, evidence };
    },
  };
}
