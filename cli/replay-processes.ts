/** Replays a run against real processes several times, and counts how often its failure recurs. */
import { CHECKS, gapRecordsOf } from "../run/episodes/episodes.ts";
import { demandSimulated, withSession } from "../run/real-time.ts";
import type { RunInput, RunResult } from "../run/result.ts";
import type { Scenario } from "../run/scenario.ts";
import { integerOf } from "../runtime/command/values.ts";
import { exitOfVerdict } from "../runtime/command/errors.ts";
import { changedPrograms, type Repro } from "../campaign/failures/repro.ts";
import type { ReplayArguments } from "./commands/replay.ts";
import { episodeLines, episodeRemarks } from "./report/episodes.ts";
import { withProgress } from "./report/progress.ts";
import { counted } from "./report/style.ts";
import { makeTerminal } from "./terminal.ts";

const TIMES = { usual: "3", max: 1_000 };

export async function replayProcesses(
  args: ReplayArguments,
  scenario: Scenario,
  input: RunInput,
  repro?: Repro,
): Promise<number> {
  demandSimulated(scenario, {
    "--until": args.until,
    "--validate": args.validate,
    "--plan": args.plan,
    "--strategy": args.strategy,
    "--set": args.set[0],
  });
  const times = integerOf("--times", args.times ?? TIMES.usual, 1, TIMES.max);
  const terminal = makeTerminal(args);
  const results: RunResult[] = [];
  await withProgress(terminal, (show) => {
    const onProgress = (text: string): void => show(`replay ${results.length + 1} of ${times}: ${text}`);
    return withSession(scenario, { isIsolated: args.isolation, onProgress }, async (session) => {
      while (results.length < times) results.push((await session.execute(input)).result);
    });
  });
  const checks: readonly string[] = repro?.property ? [repro.property] : CHECKS;
  const failed = results.filter(({ verdict }) => verdict === "failed");
  const recurred = failed.filter(({ episodes }) => episodes!.findings.some(({ check }) => checks.includes(check)));
  const unreached = results.filter((each) => !failed.includes(each) && !isReached(each));
  const shown = recurred[0] ?? failed[0] ?? unreached[0] ?? results[0]!;
  const verdict = failed.length > 0 ? "failed" : unreached.length > 0 ? "unknown" : "held";
  const warnings = repro === undefined ? [] : changedPrograms(repro, shown.programs);
  const replays = { times, recurred: recurred.length, failed: failed.length, unreached: unreached.length };
  const all = counted(times, "replay");
  const lines = [
    ...episodeLines(shown.episodes!, terminal),
    ...episodeRemarks(shown.episodes!),
    ...shown.properties.flatMap((each) => (each.verdict === "unknown" ? `unknown: ${each.reason}` : [])),
    ...warnings.map((each) => `differs: ${each}`),
    ...(failed.length > 0 ? [`the failure recurred in ${recurred.length} of ${all}`] : []),
    ...(failed.length > recurred.length ? [`another check failed in ${failed.length - recurred.length}`] : []),
    ...(unreached.length > 0 ? [`the schedule was not reached in ${unreached.length} of ${all}`] : []),
    ...(verdict === "held" ? [`the schedule was reached, with no failure in ${all}`] : []),
  ];
  terminal.out(`${args.json ? JSON.stringify({ ...shown, verdict, replays, warnings }, null, 2) : lines.join("\n")}\n`);
  return exitOfVerdict(verdict);
}

function isReached({ verdict, operations, episodes }: RunResult): boolean {
  const { untested = [], ineffective = [] } = episodes!;
  const isMissed = gapRecordsOf(episodes!).some(({ kind }) => kind === "suspensions" || kind === "routes");
  return verdict === "held" && operations.fail + untested.length + ineffective.length === 0 && !isMissed;
}
