/** The faults that a user's `watch` injects through `Control`. No plan has them, but a report must not deny them. */
import type { Control } from "../sim/control.ts";
import { isFromUserCode } from "./place.ts";
import type { FaultCounts, FaultWindow, RunOutcome } from "./result.ts";

const KINDS = { kill: "kill", restart: "kill", powerLoss: "power-loss", pause: "pause", stop: "stop", wipe: "wipe" };

/** Adds the beginning of each such fault of a process or a link to `windows`. */
export function followUnplanned(control: Control, windows: FaultWindow[]): void {
  const note = (kind: string, hosts: string[]): void => {
    if (isFromUserCode(new Error())) windows.push({ kind, hosts, startUs: control.nowUs, endUs: control.nowUs });
  };
  for (const method of Object.keys(KINDS) as (keyof typeof KINDS)[]) {
    const real = control[method].bind(control) as Control["kill"];
    control[method] = (name: string, reason?: string) => {
      // The nemesis holds a host down before it ends its process.
      const { isHeldDown, state } = control.host(name);
      if (!isHeldDown && (state !== "down" || method === "powerLoss" || method === "wipe")) note(KINDS[method], [name]);
      return real(name, reason);
    };
  }
  const addRule = control.network.addRule.bind(control.network);
  control.network.addRule = (rule) => {
    const isQuarantine = "pairs" in rule && rule.pairs.every(([from]) => control.quarantined.has(from));
    if (rule.fault === null && !isQuarantine)
      note(rule.props.block ? "partition" : Object.keys(rule.props).join(", "), []);
    return addRule(rule);
  };
}

/** Their windows follow those of the plan. */
export function unplannedIn({ result, faultWindows }: Pick<RunOutcome, "result" | "faultWindows">): FaultWindow[] {
  return faultWindows.slice(result.planned - result.unstruck.length).filter(({ isKeptDown }) => !isKeptDown);
}

/** Counts those of hosts. The effects of a rule without a fault are not known. */
export function withUnplanned(planned: FaultCounts, windows: readonly FaultWindow[]): FaultCounts {
  const counts = { ...planned };
  for (const { kind } of windows.filter(({ hosts }) => hosts?.length))
    counts[kind] = { injected: (counts[kind]?.injected ?? 0) + 1, effective: (counts[kind]?.effective ?? 0) + 1 };
  return counts;
}
