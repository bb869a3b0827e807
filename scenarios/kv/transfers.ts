/**
 * A scenario with repeated leadership transfers and no faults (Raft thesis, section 3.10). The chosen member must
 * become leader in the next term, within an election timeout. No other member may become leader, and clients may notice
 * nothing but a retry.
 */
import type { HistoryEvent } from "../../checkers/history.ts";
import { handOverMonitor } from "../../checkers/kv/transfer-monitor.ts";
import type { Verdict } from "../../checkers/verdict.ts";
import { invalidVerdict, validVerdict } from "../../run/checks.ts";
import { watchMonitors } from "../../run/monitors.ts";
import { kvScenario } from "./base.ts";
import { type KvExtension, type KvSettingsOverride, LASTING_SESSIONS } from "./settings.ts";
import type { Scenario } from "../../run/scenario.ts";
import { listed } from "./index.ts";

const SETTINGS: KvSettingsOverride = {
  nodes: { kind: "choice", of: [3, 5], about: "members of the group" },
  latencyUs: { kind: "integer", min: 200, max: 1_500, isLogarithmic: true, about: "mean one-way latency of a link" },
  electionTimeoutUsMin: {
    kind: "integer",
    min: 120_000,
    max: 180_000,
    about: "minimum election timeout; long enough that latency alone causes no election",
  },
  transferEveryUs: { kind: "choice", of: [150_000, 400_000], about: "mean interval between leadership transfers" },
  ...LASTING_SESSIONS,
  readsMax: { kind: "choice", of: [4_096], about: "more than there are clients, so that no read is refused" },
  hasFaults: { kind: "choice", of: [false], about: "no faults are injected" },
  healing: { kind: "choice", of: ["all"], about: "there are no faults to heal" },
};

const handOvers: KvExtension = {
  start(control, { settings }, options) {
    if (!options.hasMonitors) return {};
    const monitor = handOverMonitor(2 * settings.electionTimeoutUsMin);
    return { watch: () => ({ monitors: watchMonitors(control, [], options, [monitor]).monitors }) };
  },
};

export const kvTransfers: Scenario = kvScenario({
  ...listed("kv-transfers"),
  kinds: [],
  settings: SETTINGS,
  extensions: [handOvers],
  checks: [{ name: "operations-complete", check: ({ history }) => operationsComplete(history) }],
});

function operationsComplete(history: readonly HistoryEvent[]): Verdict {
  const name = "operations-complete";
  for (const { type, f, key, process } of history) {
    if (type === "invoke" || type === "ok") continue;
    return invalidVerdict(name, history.length, [
      `${f} ${key} of process ${process} was ${type}, though nothing failed.`,
    ]);
  }
  return validVerdict(name, history.length);
}
