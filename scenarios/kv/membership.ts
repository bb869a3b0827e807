/**
 * The KV store under membership changes: an operator adds, promotes, replaces and removes members while faults are
 * injected. A host that has lost its disk rejoins as a new member, which replaces its old one.
 */
import { FAULT_KINDS } from "../../nemesis/kinds/registry.ts";
import type { Scenario } from "../../run/scenario.ts";
import type { SettingsSpec } from "../../run/settings.ts";
import { HEALING_ALL, outsiders } from "../features.ts";
import { listed } from "./index.ts";
import { kvScenario } from "./base.ts";
import { membershipChanges } from "./group-operator.ts";
import { lostLeader } from "./lost-leader.ts";
import { FREQUENT_INPUT_CHECKS, type KvSettingsOverride } from "./settings.ts";

const SETTINGS: KvSettingsOverride & SettingsSpec = {
  ...FREQUENT_INPUT_CHECKS,
  nodes: { kind: "choice", of: [5, 6, 7], about: "hosts; three form the initial group, and an operator adds others" },
  hasPreVote: { kind: "choice", of: [true], about: "a removed member cannot raise the term" },
  hasCheckQuorum: { kind: "choice", of: [true], about: "a member with a live leader ignores a removed member" },
  healing: HEALING_ALL,
  hasMembershipChanges: { kind: "choice", of: [true], about: "an operator adds, replaces and removes members" },
  hasOutsiders: outsiders(300_000),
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
  extensions: [lostLeader(350_000), membershipChanges({ changesFolders: true })],
  intensityPerMille: 1700,
});
