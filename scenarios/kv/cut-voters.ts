/**
 * A scenario with a directed plan: a minority of the voters is cut off, in one or both directions, while the leader
 * keeps a quorum. With PreVote and CheckQuorum, these voters must not depose the leader (Raft thesis, sections 4.2.3
 * and 9.6), neither during the partition nor after it, and writes must keep completing. The same applies to a paused
 * voter, whose election timeout has expired when it resumes.
 */
import type { RaftRecords } from "../../checkers/raft/record.ts";
import type { HistoryEvent } from "../../checkers/history.ts";
import type { Verdict } from "../../checkers/verdict.ts";
import type { Control } from "../../sim/control.ts";
import type { Random } from "../../sim/random.ts";
import { invalidVerdict, unknownVerdict, validVerdict } from "../../run/checks.ts";
import { listenTo } from "../../run/monitors.ts";
import { kvScenario } from "./base.ts";
import { type KvContext, type KvExtension, type KvSettingsOverride, LASTING_SESSIONS } from "./settings.ts";
import { kvOperations, kvPace } from "./workload.ts";
import { atPace, type Stretch } from "../pace.ts";
import type { Scenario, Watch, WatchOptions } from "../../run/scenario.ts";
import { listed } from "./index.ts";

/**
 * Start time of the partition. It lasts for most of the chaos phase, but ends within it, because a voter with a higher
 * term would depose the leader when it reconnects.
 */
const CUT_US = 1_000_000;
const CUT_FOR_US = 2_700_000;
const HEAL_US: number = CUT_US + CUT_FOR_US;
const CHAOS_US = 3_800_000;
/**
 * The periods in which clients do not write, from before the partition until well into it. This keeps the logs of the
 * disconnected voters up to date. A voter with a stale log would lose every election anyway, which would not test the
 * rule that followers of a live leader refuse votes.
 *
 * Around the start of the partition, clients do not read either. A read that tries a disconnected voter first waits for
 * its timeout, and could delay the first write until the partition ends. The times are the workload's planned times.
 * Slow operations shift them in a run, so the periods begin early.
 */
const QUIET: readonly Stretch[] = [
  { kind: "read-only", fromUs: 300_000, toUs: 600_000, factor: 1 },
  { kind: "sparse", fromUs: 600_000, toUs: 1_400_000, factor: 1_000 },
];
/**
 * Time allowed for one write, including the client's retries after it has tried a disconnected voter. Writes invoked
 * less than this before the partition heals are not checked.
 */
const WRITE_US_MAX = 1_000_000;

const SETTINGS: KvSettingsOverride = {
  nodes: { kind: "choice", of: [3, 5], about: "members of the group" },
  chaosUs: { kind: "choice", of: [CHAOS_US], about: "the partition heals before the chaos phase ends" },
  latencyUs: { kind: "integer", min: 200, max: 1_500, isLogarithmic: true, about: "mean one-way latency of a link" },
  electionTimeoutUsMin: {
    kind: "integer",
    min: 120_000,
    max: 180_000,
    about: "minimum election timeout; long enough that latency alone causes no election",
  },
  attemptTimeoutUs: {
    kind: "integer",
    min: 60_000,
    max: 200_000,
    about: "timeout after which a client tries the next server",
  },
  pace: { kind: "choice", of: ["usual"], about: "the scenario schedules its own idle period" },
  hasCheckQuorum: { kind: "choice", of: [true], about: "followers ignore candidates while they have a live leader" },
  hasPreVote: { kind: "choice", of: [true], about: "a disconnected voter cannot raise the term" },
  healing: { kind: "choice", of: ["all"], about: "every node is healed" },
  transferEveryUs: {
    kind: "choice",
    of: [0],
    about: "no leadership transfers; only the loss of a quorum changes the leader",
  },
  ...LASTING_SESSIONS,
};

const keptLeader: KvExtension = {
  targets: ["a-follower"],
  start: (control, _context, options) => ({ watch: (earlier) => watchLeader(earlier, control, options) }),
};

export const kvCutVoters: Scenario = kvScenario({
  ...listed("kv-cut-voters"),
  kinds: ["partition", "pause"],
  settings: SETTINGS,
  plan: drawCut,
  extensions: [keptLeader],
  operations: (random, context) => atPace(kvOperations(random, context), QUIET, kvPace(context)),
  checks: [{ name: "writes-complete", check: ({ history }) => writesComplete(history) }],
});

/**
 * Draws a plan with one fault that leaves the leader a quorum. It cuts off a minority in one or both directions, cuts
 * one link from the leader, or pauses one follower.
 */
function drawCut(random: Random, { nodes }: KvContext): unknown {
  const quorum = ["leader", ...Array<string>(Math.floor(nodes.length / 2)).fill("another")];
  const time = { kind: "partition", atUs: CUT_US, forUs: CUT_FOR_US } as const;
  const cuts = [
    { ...time, shape: "halves", hosts: quorum },
    { ...time, shape: "one-way", direction: "out", hosts: quorum },
    { ...time, shape: "one-way", direction: "in", hosts: quorum },
    { ...time, shape: "link", links: ["leader>another"] },
    { ...time, kind: "pause", hosts: ["a-follower"] },
  ];
  return { format: 1, faults: [random.pick(cuts)] };
}

function watchLeader(earlier: Watch, control: Control, options: WatchOptions): Watch {
  const newLeaders: string[] = [];
  let leader: string | null = null;
  if (options.hasMonitors) {
    listenTo<RaftRecords>(control, {
      "raft.state": ({ role, term }, { host, timeUs }) => {
        if (role !== "leader" || leader === `${host} in term ${term}`) return;
        if (leader !== null && timeUs > CUT_US)
          newLeaders.push(`${host} in term ${term} at ${(timeUs / 1000).toFixed(3)} ms`);
        else leader = `${host} in term ${term}`;
      },
    });
  }
  const verdict = (): Verdict => {
    if (newLeaders.length === 0) return validVerdict("keeps-the-leader", leader === null ? 0 : 1);
    return invalidVerdict("keeps-the-leader", 0, [
      `${leader} led when the cut came at ${CUT_US / 1000} ms, heard a quorum all the while, and was deposed by ${newLeaders[0]}.`,
    ]);
  };
  const targets = { "a-follower": () => earlier.targets?.["follower"]?.().slice(0, 1) ?? [] };
  return { targets, monitors: [{ name: "keeps-the-leader", verdict }] };
}

/**
 * Checks that every write invoked during the partition succeeds within `WRITE_US_MAX`, whichever server the client
 * tries first.
 */
function writesComplete(history: readonly HistoryEvent[]): Verdict {
  const name = "writes-complete";
  const open = new Map<number, HistoryEvent>();
  let completed = 0;
  const isChecked = ({ timeUs }: HistoryEvent): boolean => timeUs >= CUT_US && timeUs < HEAL_US - WRITE_US_MAX;
  for (const event of history) {
    if (event.f === "get") continue;
    if (event.type === "invoke") open.set(event.process, event);
    const invoked = open.get(event.process);
    if (event.type === "invoke" || invoked === undefined) continue;
    open.delete(event.process);
    if (!isChecked(invoked)) continue;
    const tookUs = event.timeUs - invoked.timeUs;
    if (event.type !== "ok" || tookUs > WRITE_US_MAX) {
      const what = `${event.f} ${event.key} of process ${event.process} was ${event.type} after ${tookUs / 1000} ms`;
      return invalidVerdict(name, history.length, [`${what}, though the leader had a quorum.`]);
    }
    completed += 1;
  }
  const stuck = [...open.values()].find(isChecked);
  if (stuck !== undefined) return invalidVerdict(name, history.length, [`${stuck.f} ${stuck.key} never completed.`]);
  if (completed === 0) return unknownVerdict(name, history.length, "no write was invoked during the partition");
  return validVerdict(name, completed);
}
