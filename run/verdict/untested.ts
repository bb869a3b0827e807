/** What makes a passing run say little: a host that crashes in a loop, faults without effect, a check without data. */
import { countsOf } from "../../checkers/values.ts";
import { allKindsOf } from "../../nemesis/reach.ts";
import type { HistoryEvent } from "../../checkers/history.ts";
import type { Verdict } from "../../checkers/verdict.ts";
import { writesOf } from "../../checkers/writes.ts";
import type { Exit } from "../../sim/control.ts";
import type { LastingHarm } from "../../sim/disk/fault-ledger.ts";
import type { FaultCounts, FaultWindow, RunResult } from "../result.ts";
import type { Scenario } from "../scenario.ts";

export type RunFacts = {
  readonly isHeld: boolean;
  readonly hasFaults: boolean;
  readonly history: readonly HistoryEvent[];
  readonly exits: readonly Exit[];
  readonly damageOf: (host: string) => readonly LastingHarm[];
  readonly faults: FaultCounts;
  readonly windows: readonly FaultWindow[];
  readonly verdicts: readonly { readonly name: string; readonly verdict: Verdict }[];
  readonly counts: RunResult["counts"];
};

/** The reason of an exit that is neither a restart nor part of a loop. */
export const SETUP_DONE = "a setup step has finished";
/** The same for a program that an episode ends between two synchronous statements. */
export const EPISODE_KILL = "an episode kills it";

const NO_EFFECT = "no fault had an effect";
const DAMAGED = "kept restarting after lasting damage to its disk";

const LOOP_EXITS = 3;
const ERROR_LENGTH_MAX = 160;
/** An exit this soon after a fault may still be its consequence. */
const AFTERMATH_US = 2_000_000;

export function untestedIn(
  scenario: Scenario,
  facts: RunFacts,
): Pick<RunResult, "restarts" | "untested" | "failedWrites"> {
  const exits = facts.exits.filter(({ reason }) => reason !== SETUP_DONE && reason !== EPISODE_KILL);
  const restarts = countsOf(exits.map(({ host }) => host));
  const loops = crashLoops({ ...facts, exits });
  const reasons = facts.isHeld ? reasonsOf(scenario, facts, [...loops.keys()]) : [];
  const errors = loops.size === 0 ? {} : { errors: Object.fromEntries(loops) };
  const writes = facts.isHeld ? writesOf(facts.history, scenario.floors?.writes) : null;
  return {
    ...(writes === null || writes.hasSucceeded ? {} : { failedWrites: writes.invoked }),
    ...(restarts.size === 0 ? {} : { restarts: Object.fromEntries(restarts) }),
    ...(reasons.length === 0 ? {} : { untested: { reasons, isStrict: scenario.floors?.mustTest === true, ...errors } }),
  };
}

/** Some seeds draw no fault on purpose, and others damage a disk so that its node is right not to start. */
export function isExpectedInSomeRuns(reason: string): boolean {
  return reason === NO_EFFECT || reason.includes(DAMAGED);
}

/** Returns a reason for each host that exited repeatedly while no fault was active, with its last error. */
function crashLoops({ exits, windows, damageOf }: RunFacts): Map<string, string> {
  const unprovoked = exits.filter(
    ({ timeUs }) => !windows.some(({ startUs, endUs }) => timeUs >= startUs && timeUs <= endUs + AFTERMATH_US),
  );
  const loops = new Map<string, string>();
  for (const [host, count] of countsOf(unprovoked.map(({ host }) => host))) {
    if (count < LOOP_EXITS) continue;
    const own = unprovoked.filter((exit) => exit.host === host);
    // Damage does not explain a loop that had begun before it.
    const damage = damageOf(host).findLast(({ atUs }) => atUs <= own[LOOP_EXITS - 1]!.timeUs);
    const { error, reason = "exit" } = own.at(-1)!;
    const what = damage === undefined ? "crashed in a loop" : `${DAMAGED} by ${damage.kind}`;
    loops.set(`${host} ${what}`, (error ?? reason).slice(0, ERROR_LENGTH_MAX));
  }
  return loops;
}

function reasonsOf(scenario: Scenario, facts: RunFacts, loops: readonly string[]): string[] {
  const { hasFaults, history, faults, windows, verdicts, counts } = facts;
  const wantsFaults = allKindsOf(scenario.faults).length > 0 && hasFaults;
  const isCalm =
    wantsFaults && scenario.script?.search !== false && Object.values(faults).every(({ effective }) => effective === 0);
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
    ...loops,
    ...(isCalm ? [NO_EFFECT] : []),
    ...blind.map(({ name }) => `the check ${JSON.stringify(name)} saw no data`),
  ];
}
