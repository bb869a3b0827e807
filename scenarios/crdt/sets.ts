/** The scenario `crdt-sets`, which tests replicated sets, flags and registers under faults. */
import {
  concurrentValuesSpec,
  disableWinsSpec,
  enableWinsSpec,
  gSetSpec,
  lwwSpec,
  orSetSpec,
  twoPhaseSetSpec,
} from "../../checkers/crdt/sets.ts";
import { SET_KINDS } from "../../systems/crdt-store/sets.ts";
import { type CrdtType, crdtScenario, type PlannedCall } from "./base.ts";
import { KINDS_WITH_WALL_CLOCK } from "./faults.ts";
import type { Scenario } from "../../run/scenario.ts";
import { listed } from "./index.ts";
import { restartGoal } from "./restarts.ts";
import { LOSSES } from "../../nemesis/draw/last-loss.ts";
import { lossesInModes } from "../last-losses.ts";

const SETTINGS = {
  members: { kind: "integer", min: 1, max: 6, about: "distinct set members that clients add and remove" },
  removePerMille: { kind: "integer", min: 200, max: 600, about: "share of removes among updates" },
} as const;

type Draws = Pick<CrdtType<typeof SETTINGS>, "call" | "always" | "readBasedCalls">;

const members: Draws = {
  call: (random, _serial, { settings }) => {
    const f = random.chance(settings.removePerMille * 1000) ? "remove" : "add";
    return { f, key: `m${random.below(settings.members)}` };
  },
  always: () => ({ f: "add", key: "last" }),
};

const flags: Draws = {
  call: (random) => ({ f: random.pick(["enable", "disable"]) }),
  always: () => ({ f: "enable" }),
  readBasedCalls: ["enable", "disable"],
};

const put = (serial: number): PlannedCall => ({ f: "put", value: `v${serial}` });
const registers: Draws = { call: (_random, serial) => put(serial), always: put };
const multiRegisters: Draws = { ...registers, readBasedCalls: ["put"] };

export const crdtSets: Scenario = crdtScenario({
  ...listed("crdt-sets"),
  kinds: KINDS_WITH_WALL_CLOCK,
  settings: SETTINGS,
  // Cover each kind of data loss in both replication modes. This scenario does it for all store scenarios, because they
  // share the replication code.
  covers: lossesInModes(LOSSES, [{ mode: ["deltas"] }, { mode: ["operations"] }]),
  goals: [restartGoal("a replica without peers that refuses its files", { hasSecondReplica: [true] }, "refusals")],
  types: {
    "or-set": { kind: SET_KINDS["or-set"]!, spec: orSetSpec, ...members, readBasedCalls: ["remove"], weight: 4 },
    "2p-set": {
      kind: SET_KINDS["2p-set"]!,
      spec: twoPhaseSetSpec,
      ...members,
      // A two-phase set cannot re-add a removed member, so each add uses a new member and each remove picks a recent
      // one.
      call: (random, serial) => {
        const member = Math.max(0, serial - random.below(30));
        return random.chance(300_000) ? { f: "remove", key: `m${member}` } : { f: "add", key: `m${serial}` };
      },
    },
    "g-set": {
      kind: SET_KINDS["g-set"]!,
      spec: gSetSpec,
      ...members,
      call: (_random, serial) => ({ f: "add", key: `m${serial}` }),
    },
    "enable-wins-flag": { kind: SET_KINDS["enable-wins-flag"]!, spec: enableWinsSpec, ...flags },
    "disable-wins-flag": { kind: SET_KINDS["disable-wins-flag"]!, spec: disableWinsSpec, ...flags },
    "mv-register": { kind: SET_KINDS["mv-register"]!, spec: concurrentValuesSpec("mv-register"), ...multiRegisters },
    "dvv-set": { kind: SET_KINDS["dvv-set"]!, spec: concurrentValuesSpec("dvv-set"), ...multiRegisters },
    "lww-register": { kind: SET_KINDS["lww-register"]!, spec: lwwSpec, ...registers },
  },
});
