/**
 * Scenarios with directed plans: the leader can send but not receive, or receive but not send. Real switches fail in
 * one direction like this. A leader that gets no responses must step down, or its heartbeats prevent the election of
 * another (TiKV issue 6254).
 */
import type { HistoryEvent } from "../../checkers/history.ts";
import type { Verdict } from "../../checkers/verdict.ts";
import { invalidVerdict, unknownVerdict, validVerdict } from "../../run/checks.ts";
import { kvScenario } from "./base.ts";
import type { KvSettingsOverride } from "./settings.ts";
import { kvOperations, withWrites } from "./workload.ts";
import type { Scenario } from "../../run/scenario.ts";
import { listed } from "./index.ts";

const NAME = "replaces-the-leader";
const CUT_US = 1_000_000;
const CUT_FOR_US = 2_600_000;
/** Time allowed to replace the leader: several times what a step-down, an election and the clients' retries need. */
const RECOVERY_US_MAX = 1_800_000;

const SETTINGS: KvSettingsOverride = {
  nodes: { kind: "choice", of: [3, 5], about: "members of the group" },
  chaosUs: { kind: "choice", of: [3_200_000], about: "the partition heals shortly before the chaos phase ends" },
  pace: { kind: "choice", of: ["usual"], about: "clients are active throughout the run" },
  hasCheckQuorum: {
    kind: "choice",
    of: [true],
    about: "without CheckQuorum, a leader that cannot receive would never step down",
  },
  hasPreVote: {
    kind: "choice",
    of: [true],
    about: "without PreVote, the deposed leader would disrupt every election",
  },
  healing: { kind: "choice", of: ["all"], about: "every node is healed" },
  transferEveryUs: {
    kind: "choice",
    of: [0],
    about: "no leadership transfers; only the loss of a quorum changes the leader",
  },
  sessions: { kind: "choice", of: ["ample"], about: "enough sessions that no write fails for lack of one" },
};

export const kvDeafLeader: Scenario = kvScenario({
  ...listed("kv-deaf-leader"),
  kinds: ["partition"],
  settings: SETTINGS,
  operations: (random, context) => withWrites(kvOperations(random, context)),
  plan: () => cut("in"),
  checks: [{ name: NAME, check: ({ history }) => replacesTheLeader(history) }],
});

export const kvMuteLeader: Scenario = kvScenario({
  ...listed("kv-mute-leader"),
  kinds: ["partition"],
  settings: SETTINGS,
  operations: (random, context) => withWrites(kvOperations(random, context)),
  plan: () => cut("out"),
  checks: [{ name: NAME, check: ({ history }) => replacesTheLeader(history) }],
});

function cut(direction: "in" | "out"): unknown {
  const fault = { kind: "partition", shape: "one-way", direction, hosts: ["leader"], atUs: CUT_US, forUs: CUT_FOR_US };
  return { format: 1, faults: [fault] };
}

/**
 * Checks that the group replaced its partitioned leader: some write invoked more than `RECOVERY_US_MAX` after the
 * partition began must succeed before it heals.
 */
export function replacesTheLeader(history: readonly HistoryEvent[]): Verdict {
  const pending = new Map<number, HistoryEvent>();
  const healUs = CUT_US + CUT_FOR_US;
  let invokedCount = 0;
  for (const event of history) {
    if (event.type === "invoke") pending.set(event.process, event);
    const invoked = pending.get(event.process);
    // Every operation except a read is committed through the log, even a compare-and-set whose comparison fails.
    if (event.f === "get" || invoked === undefined) continue;
    const isChecked = invoked.timeUs > CUT_US + RECOVERY_US_MAX && invoked.timeUs < healUs;
    if (!isChecked) continue;
    if (event.type === "invoke") invokedCount += 1;
    if (event.type === "ok" && event.timeUs < healUs) return validVerdict(NAME, history.length);
  }
  const within = `${RECOVERY_US_MAX / 1000} ms after the leader was cut off in one direction`;
  if (invokedCount === 0)
    return unknownVerdict(NAME, history.length, `no write was invoked later than ${within} and before the heal`);
  return invalidVerdict(NAME, history.length, [`No write invoked later than ${within} succeeded before the heal.`]);
}
