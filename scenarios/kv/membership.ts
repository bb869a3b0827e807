/**
 * The store while its group changes: an operator adds hosts, promotes, replaces and removes members, and faults strike all
 * the while. A host whose disk was lost comes back as a new member and takes the place of the old one.
 */
import { FAULT_KINDS } from "../../nemesis/kinds/registry.ts";
import type { RaftRecords, RaftStateRecord } from "../../checkers/raft/record.ts";
import { listenTo } from "../../run/monitors.ts";
import type { Eventually, Scenario, Watch, WatchOptions } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import { listed } from "./index.ts";
import { kvScenario } from "./base.ts";
import { operateGroup } from "./group-operator.ts";
import { FREQUENT_INPUT_CHECKS, type KvContext, type KvSettingsOverride } from "./settings.ts";
import { watchRaft } from "../raft/watch.ts";

const FOUNDERS = 3;
/** An election, and two entries. */
const SETTLED_US_MAX = 15_000_000;

const SETTINGS: KvSettingsOverride = {
  ...FREQUENT_INPUT_CHECKS,
  nodes: { kind: "choice", of: [5, 6, 7], about: "hosts; three form the initial group, and an operator adds others" },
  hasPreVote: { kind: "choice", of: [true], about: "a removed member cannot raise the term" },
  hasCheckQuorum: { kind: "choice", of: [true], about: "a member with a live leader ignores a removed member" },
  healing: {
    kind: "choice",
    of: ["all"],
    about: "all hosts are healed, because a majority of hosts may not be a majority of the group",
  },
  transferEveryUs: {
    kind: "choice",
    of: [0, 0, 0, 300_000],
    about: "mean interval between leadership transfers; 0 disables them",
  },
};

export const kvMembership: Scenario = kvScenario({
  ...listed("kv-membership"),
  kinds: FAULT_KINDS,
  settings: SETTINGS,
  founders: FOUNDERS,
  watch: watchGroup,
  operate: operateGroup,
  // A group of three survives the loss of one disk; that host may be struck again once another member has its place.
  lastingHarmMax: 1,
  intensityPerMille: 1700,
});

/** Counts what the operator has achieved, too. */
function watchGroup(control: Control, context: KvContext, options: WatchOptions): Watch {
  const watch = watchRaft(control, context, options, FOUNDERS);
  const { marks } = control.world.properties;
  const counts = (): { readonly [name: string]: number } => ({
    ...watch.counts?.(),
    groupChanges: marks.get("kv.group-changed") ?? 0,
    jointChanges: marks.get("raft.joint-left") ?? 0,
    replacedDisks: marks.get("raft.began-again") ?? 0,
  });
  const settles = groupSettles(control);
  return {
    ...watch,
    counts,
    silently: [...(watch.silently ?? []), settles],
    eventually: [...(watch.eventually ?? []), settles],
  };
}

/** Whatever change was under way comes to its end, though the operator has gone home. */
function groupSettles(control: Control): Eventually {
  let newest: RaftStateRecord | null = null;
  listenTo<RaftRecords>(control, {
    "raft.state": (record) => {
      if (record.role === "leader" && record.term >= (newest?.term ?? 0)) newest = record;
    },
  });
  const pending = (): string | null => {
    const outgoing = newest?.configuration?.outgoing ?? [];
    return outgoing.length === 0
      ? null
      : `${newest?.host} leads, and voters of before (${outgoing.join(" ")}) have a say`;
  };
  return { name: "group-settles", withinUs: SETTLED_US_MAX, pending };
}
