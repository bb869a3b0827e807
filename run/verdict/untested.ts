/** What makes a passing run say little: a host that crashes in a loop, faults without effect, a check without data. */
import { allKindsOf } from "../../nemesis/reach.ts";
import type { HistoryEvent } from "../../checkers/history.ts";
import type { Verdict } from "../../checkers/verdict.ts";
import { writesOf } from "../../checkers/writes.ts";
import type { Exit } from "../../sim/control.ts";
import type { FaultCounts, FaultWindow, RunResult } from "../result.ts";
import type { Scenario } from "../scenario.ts";

export type RunFacts = {
  readonly isHeld: boolean;
  readonly hasFaults: boolean;
  readonly history: readonly HistoryEvent[];
  readonly exits: readonly Exit[];
  readonly faults: FaultCounts;
  readonly windows: readonly FaultWindow[];
  readonly verdicts: readonly { readonly name: string; readonly verdict: Verdict }[];
  readonly counts: RunResult["counts"];
};

/** The reason of an exit that is neither a restart nor part of a loop. */
export const SETUP_DONE = "a setup step has finished";
/** The same for a program that an episode ends between two synchronous statements. */
export const EPISODE_KILL = "an episode kills it";

export const NO_EFFECT = "no fault had an effect";

const LOOP_EXITS = 3;
/** An exit this soon after a fault may still be its consequence. */
const AFTERMATH_US = 2_000_000;

export function untestedIn(
  scenario: Scenario,
  facts: RunFacts,
): Pick<RunResult, "restarts" | "untested" | "failedWrites"> {
  const exits = facts.exits.filter(({ reason }) => reason !== SETUP_DONE && reason !== EPISODE_KILL);
  const restarts = countByHost(exits);
  const reasons = facts.isHeld ? reasonsOf(scenario, { ...facts, exits }) : [];
  const writes = facts.isHeld ? writesOf(facts.history, scenario.floors?.writes) : null;
  return {
    ...(writes === null || writes.hasSucceeded ? {} : { failedWrites: writes.invoked }),
    ...(restarts.size === 0 ? {} : { restarts: Object.fromEntries(restarts) }),
    ...(reasons.length === 0 ? {} : { untested: { reasons, isStrict: scenario.floors?.mustTest === true } }),
  };
}

function reasonsOf(scenario: Scenario, facts: RunFacts): string[] {
  const { hasFaults, history, exits, faults, windows, verdicts, counts } = facts;
  const isUnprovoked = ({ timeUs }: Exit): boolean =>
    !windows.some(({ startUs, endUs }) => timeUs >= startUs && timeUs <= endUs + AFTERMATH_US);
  const looping = [...countByHost(exits.filter(isUnprovoked))].filter(([, count]) => count >= LOOP_EXITS);
  const wantsFaults = allKindsOf(scenario.faults).length > 0 && (hasFaults || scenario.floors?.mustTest !== true);
  const isCalm = wantsFaults && Object.values(faults).every(({ effective }) => effective === 0);
  const blind = verdicts.filter(
    ({ name, verdict }) => verdict.operations === 0 && scenario.checks.some((check) => check.name === name),
  );
  const gap = scenario.floors?.gap?.(history, counts) ?? null;
  const upgradeUs = Math.min(...windows.filter(({ kind }) => kind === "upgrade").map(({ startUs }) => startUs));
  const isEarly =
    Number.isFinite(upgradeUs) && !history.some(({ type, timeUs }) => type === "ok" && timeUs <= upgradeUs);
  return [
    ...(gap === null ? [] : [gap]),
    ...(isEarly ? ["no operation completed before the first upgrade"] : []),
    ...looping.map(([host]) => `${host} crashed in a loop`),
    ...(isCalm ? [NO_EFFECT] : []),
    ...blind.map(({ name }) => `the check ${JSON.stringify(name)} saw no data`),
  ];
}

function countByHost(exits: readonly Exit[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { host } of exits) counts.set(host, (counts.get(host) ?? 0) + 1);
  return counts;
}
