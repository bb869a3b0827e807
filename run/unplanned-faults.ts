/**
 * Records the faults that a user's `watch` injects directly through `Control`. They are in no plan, but reports must
 * still show them.
 */
import type { Control } from "../sim/control.ts";
import { isFromUserCode } from "./place.ts";
import type { FaultCounts, FaultWindow, RunOutcome } from "./result.ts";

const KINDS = { kill: "kill", restart: "kill", powerLoss: "power-loss", pause: "pause", stop: "stop", wipe: "wipe" };

/**
 * Intercepts the process and network faults that user code injects through `control`, and appends the start of each to
 * `windows`.
 */
export function followUnplanned(control: Control, windows: FaultWindow[]): void {
  const note = (kind: string, hosts: string[]): void => {
    if (isFromUserCode(new Error())) windows.push({ kind, hosts, startUs: control.nowUs, endUs: control.nowUs });
  };
  for (const method of Object.keys(KINDS) as (keyof typeof KINDS)[]) {
    const real = control[method].bind(control) as Control["kill"];
    control[method] = (name: string, reason?: string) => {
      // Skip hosts that are held down: the nemesis sets that flag before it ends a process, so such a fault is planned.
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

/**
 * Returns the windows of the faults that `watch` injected outside the plan. In `faultWindows`, they follow the plan's.
 */
export function unplannedIn({ result, faultWindows }: Pick<RunOutcome, "result" | "faultWindows">): FaultWindow[] {
  return faultWindows.slice(result.planned - result.unstruck.length).filter(({ isKeptDown }) => !isKeptDown);
}

/**
 * Adds the unplanned faults of hosts to the plan's fault counts. Unplanned network rules are omitted, because their
 * effects are not tracked.
 */
export function withUnplanned(planned: FaultCounts, windows: readonly FaultWindow[]): FaultCounts {
  const counts = { ...planned };
  for (const { kind } of windows.filter(({ hosts }) => hosts?.length))
    counts[kind] = { injected: (counts[kind]?.injected ?? 0) + 1, effective: (counts[kind]?.effective ?? 0) + 1 };
  return counts;
}
