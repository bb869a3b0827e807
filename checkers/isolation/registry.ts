/** Defines the checkers of transactional histories, under the names that `--model` accepts. */
import { requireKnownOptions, type NamedChecker } from "../named-checker.ts";
import { ANALYSIS_OPTIONS, type Analysis, readAnalysisOptions } from "./analysis.ts";
import { isolationCheckers } from "./isolation-checkers.ts";
import { anomaliesForbiddenBy, impliedModels } from "./lattice.ts";
import { analyseListAppend } from "./list-append.ts";
import { guarded, toVerdict, unknownVerdict } from "./report.ts";
import { decideRwRegister, REGISTER_OPTIONS, readRegisterOptions, type RegisterResult } from "./rw-register.ts";
import type { CycleWords } from "./sentences.ts";
import type { Verdict } from "../verdict.ts";

const listAppend: NamedChecker = {
  name: "list-append",
  summary: "transactions that append to lists and read them: isolation anomalies, and the models they rule out",
  options: ANALYSIS_OPTIONS,
  check(history, options, budget) {
    requireKnownOptions(options, ANALYSIS_OPTIONS);
    const wanted = readAnalysisOptions(options);
    return guarded("list-append", history.length, () => {
      const verdict = verdictOf("list-append", analyseListAppend(history, wanted, budget), { wrote: "appended" });
      const unchecked = uncheckedModels(wanted.models);
      if (verdict.kind !== "valid" || unchecked.length === 0) return verdict;
      const reason = `list-append cannot detect violations of ${unchecked.join(", ")}; choose an isolation level that implies it, such as strict-serializable`;
      return unknownVerdict("list-append", reason, verdict.operations, verdict.operations);
    });
  },
};

/**
 * Returns the requested models that this checker cannot verify, because they forbid no known anomaly and no verifiable
 * requested model implies them.
 */
function uncheckedModels(models: readonly string[]): readonly string[] {
  const checked = models.filter((model) => anomaliesForbiddenBy([model]).size > 0);
  const implied = new Set(checked.flatMap((model) => [model, ...impliedModels(model)]));
  return models.filter((model) => !implied.has(model));
}

const ALL_REGISTER_OPTIONS = { ...ANALYSIS_OPTIONS, ...REGISTER_OPTIONS };

const INITIAL_HINT = "If the key held that value before the history began, set the option initial-values=any.";

const rwRegister: NamedChecker = {
  name: "rw-register",
  summary:
    "transactions that read and write registers, each value once: isolation anomalies, and the models they rule out",
  options: ALL_REGISTER_OPTIONS,
  jsonOptions: ["transaction-order"],
  check(history, options, budget) {
    requireKnownOptions(options, ALL_REGISTER_OPTIONS);
    const wanted = { ...readAnalysisOptions(options), ...readRegisterOptions(options) };
    return guarded("rw-register", history.length, () => {
      const result = decideRwRegister(history, wanted, budget);
      const verdict = registerVerdict(result);
      const isUnconnected = result.analysis.statuses.includes("empty-transaction-graph");
      if (verdict.kind !== "unknown" || !isUnconnected || options["initial-values"] !== undefined) return verdict;
      // No transaction depends on another, so nothing suggests that a never-written value is initial. Check again with
      // empty initial keys.
      const strict = registerVerdict(decideRwRegister(history, { ...wanted, initialValues: "nil" }, budget));
      if (strict.kind !== "invalid") return verdict;
      return { ...strict, evidence: { ...strict.evidence, lines: [...strict.evidence.lines, INITIAL_HINT] } };
    });
  },
};

function verdictOf(checker: string, analysis: Analysis, words: CycleWords): Verdict {
  if (analysis.records.okCount > 0) return toVerdict(checker, analysis, words);
  return unknownVerdict(checker, "no transaction completed", 0, analysis.records.count);
}

function registerVerdict({ analysis, open }: RegisterResult): Verdict {
  const verdict = verdictOf("rw-register", analysis, { wrote: "wrote" });
  if (verdict.kind !== "valid" || open.length === 0) return verdict;
  const reason = `the search could not decide whether an order of the transactions satisfies ${open.join(", ")}`;
  return unknownVerdict("rw-register", reason, analysis.records.okCount, analysis.records.count);
}

export const transactionCheckers: ReadonlyMap<string, NamedChecker> = new Map(
  [listAppend, rwRegister, ...isolationCheckers].map((checker) => [checker.name, checker]),
);
