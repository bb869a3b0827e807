/** Formats the result of a `seedbed live` run as text and as JSON. */
import type { Where } from "../../nemesis/kinds/record.ts";
import type { Fault } from "../../nemesis/plan.ts";
import type { LiveInput } from "../../run/live/input.ts";
import type { LiveOutcome } from "../../run/live/run.ts";
import { toolVersion } from "../../runtime/sources/version.ts";
import { clientsOf } from "../../run/clients/client-names.ts";
import { formatFailure } from "../report/failure.ts";
import { detailsOf } from "../report/html/faults-data.ts";
import { counted } from "../../runtime/text/numbers.ts";
import type { Terminal } from "../report/reporters.ts";
import { warningsOf } from "../report/run.ts";

export type LiveSummary = {
  readonly input: LiveInput;
  readonly outcome: LiveOutcome;
  readonly folder: string;
  readonly again: string;
  /** Real time from the start of the command to the start of the workload. */
  readonly readyMs: number;
  readonly isInterrupted: boolean;
};

export function seconds(timeUs: number): string {
  return `${(timeUs / 1e6).toFixed(1)} s`;
}

export function describeHealed(fault: Fault, { hosts, links }: Where, effects: number): string {
  const details = detailsOf(fault);
  const what = [fault.kind, ...hosts, ...links, ...(details === "" ? [] : [`(${details})`])].join(" ");
  const dropped = effects === 0 ? ": no effect" : `: ${counted(effects, "packet")} dropped`;
  const effect = fault.kind === "partition" || fault.kind === "loss" ? dropped : "";
  return `${seconds(fault.atUs ?? 0).padStart(9)}  ${what} for ${seconds(fault.forUs)}${effect}`;
}

export function printLive(terminal: Terminal, { input, outcome, folder, again, isInterrupted }: LiveSummary): void {
  const { result, verdicts, faultWindows, effects, idleUs } = outcome;
  const unstruck = result.unstruck.filter(({ code }) => !(isInterrupted && code === "after-end"));
  const warnings = warningsOf({ ...result, unstruck });
  for (const [node, times] of Object.entries(result.restarts ?? {}))
    warnings.push(`${node} exited by itself ${counted(times, "time")}, and was started again`);
  if (idleUs !== null && idleUs < input.durationUs * 0.9)
    warnings.push(`the workload had no operations left after ${seconds(idleUs)} of ${seconds(input.durationUs)}`);
  for (const warning of warnings) terminal.err(`${warning}\n`);
  const { ok, fail, info } = result.operations;
  const lines =
    result.verdict === "held"
      ? [
          `${terminal.style.green.bold("held")}  ${result.scenario}  seed ${JSON.stringify(result.seed)}`,
          `  checked: ${result.properties.map(({ name }) => name).join(", ")}`,
          `  faults: ${faultWindows.length} injected, ${effects.filter((count) => (count ?? 0) > 0).length} with an effect`,
          `  ops: ${ok} ok, ${fail} fail (no effect), ${info} info (outcome unknown) in ${seconds(result.virtualUs)}`,
          `  run the plan again: ${again}`,
        ]
      : formatFailure(
          { result, verdicts, faultWindows, replay: again, isLive: true, clients: clientsOf(outcome.trace) },
          terminal.style,
        );
  if (isInterrupted) lines.unshift("Interrupted. This verdict covers only the operations until then.");
  lines.push(`A live run cannot be replayed exactly. Its history, plan, logs and report.html are in ${folder}`);
  terminal.out(`${lines.join("\n")}\n`);
}

export function liveDocument({ input, outcome, folder, again, readyMs, isInterrupted }: LiveSummary): object {
  const { verdict, seed, properties, operations, faults, unstruck, thrown, restarts = {}, virtualUs } = outcome.result;
  const { settings, plan } = outcome.result.input;
  return {
    ...{ tool: "seedbed", version: toolVersion(), format: 1, target: input.target.name, workload: input.workload },
    ...{ verdict, isInterrupted, isReplayable: false, seed, settings, rate: input.rate, readyMs, elapsedUs: virtualUs },
    ...{ properties, operations, faults, unstruck, thrown, restarts, folder, again },
    injected: (plan?.faults ?? []).flatMap((fault, index) =>
      fault.struck === undefined ? [] : [{ index, ...fault, effects: outcome.effects[index] ?? 0 }],
    ),
  };
}
