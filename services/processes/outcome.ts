/**
 * Builds the result of a run against real processes, in the same form as for a simulated run. It has no digest and no
 * trace.
 */
import type { HistoryEvent } from "../../checkers/history.ts";
import { CHECKS } from "../../run/episodes/episodes.ts";
import type { RunOutcome } from "../../run/result.ts";
import type { Outcome, PlannedOperation } from "../../run/scenario.ts";
import { SERVERS } from "../../servers/kinds.ts";
import type { Runner } from "../episodes/runner.ts";
import { verdictOf } from "../episodes/scenario.ts";
import { kindsOf, type Processes } from "./definition.ts";
import { requireInstalled } from "./private-server.ts";

export function outcomeOf(
  definition: Processes,
  seed: string,
  runner: Runner,
  outcomes: ReadonlyMap<PlannedOperation, Outcome>,
): RunOutcome {
  const { report: episodes } = runner;
  const verdicts = CHECKS.map((name) => ({ name, verdict: verdictOf(name, runner) }));
  const properties = verdicts.map(({ name, verdict }) => {
    const lines =
      verdict.kind === "invalid" ? verdict.evidence.lines : verdict.kind === "unknown" ? [verdict.reason] : [];
    return { name, verdict: verdict.kind, reason: lines.join("\n"), monitor: true };
  });
  const history = [...outcomes]
    .flatMap(([{ process, f, key = "", value }, outcome]) =>
      [{ type: "invoke" as const }, outcome].map((each) => ({ process, f, key, value, ...each })),
    )
    .map((event, index): HistoryEvent => ({ ...event, index, timeUs: -1 }));
  const ok = history.filter(({ type }) => type === "ok").length;
  // The repro of a failing run keeps only the episodes that produced a finding.
  const failing = [...new Set(episodes.findings.map(({ operation }) => operation))];
  const workload = failing.length > 0 ? failing : [...outcomes.keys()];
  const result: RunOutcome["result"] = {
    scenario: definition.name,
    seed,
    verdict: failing.length > 0 ? "failed" : runner.fatalError === null ? "held" : "unknown",
    ...{ digest: null, events: 0, virtualUs: 0, faults: {}, planned: 0, unstruck: [], thrown: [] },
    ...{ marks: {}, sometimes: {}, counts: {} },
    properties,
    operations: { ok, fail: outcomes.size - ok, info: 0 },
    episodes,
    programs: Object.fromEntries(
      kindsOf(definition).map((kind) => [SERVERS[kind].title, requireInstalled(kind).version]),
    ),
    input: { seed, settings: {}, workload, choices: [], reseeds: [] },
  };
  return { result, history, prints: [], trace: [], verdicts, faultWindows: [] };
}
