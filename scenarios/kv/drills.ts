/** Runs drills of `seedbed/raft` (raft/replica/drills.ts) next to the store, each with a group of its own. */
import type { Goal } from "../../run/goals/goal.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import { feature, has } from "../features.ts";
import { raftOptions } from "../raft/options.ts";
import { DrillGroup, PROPERTY } from "../raft/replica/drill-group.ts";
import { Drill } from "../raft/replica/drills.ts";
import { briefGoal } from "./goals.ts";
import type { KvExtension } from "./settings.ts";

/** The drills that run at the same time, for each value of the setting `drills`. */
const DRILLS = {
  folders: ["olderCopy", "foundsAgain", "damagedFolder", "damagedSnapshot"],
  groups: ["otherGroup", "removed", "otherBackup", "wrongOptions"],
  code: ["olderCode", "upgradeThrows", "diverges", "replayThrows"],
} as const;

const FIRST_PORT = 7010;
/** The time after the faults within which all drills must end. Each has a few dozen steps and several elections. */
const WITHIN_US = 60_000_000;
const DONE = "kv.drills-done";

function goalOf(what: string, family: keyof typeof DRILLS): Goal {
  return { ...briefGoal(what, DONE, { hasDrills: [true], drills: [family] }), importance: "guarantee" };
}

export const drills: KvExtension = {
  settings: {
    hasDrills: feature(60_000, "members of further groups refuse, wait or halt; no fault damages a disk", {
      nodes: [3, 4, 5, 6, 7],
      healing: ["all"],
      isReplica: [false],
      endsWithDiskRot: [false],
    }),
    drills: {
      kind: "choice",
      of: Object.keys(DRILLS),
      about: "with hasDrills: whether a member has a wrong folder, belongs to the wrong group, or runs wrong code",
    },
  },
  goals: [
    goalOf("a member with a wrong folder", "folders"),
    goalOf("a member with wrong code", "code"),
    goalOf("a member of the wrong group", "groups"),
  ],
  isOn: has("hasDrills"),
  start(control, { nodes, clients, settings }) {
    const members = nodes.slice(0, 3);
    const raft = { ...raftOptions(settings), hasPreVote: true, hasCheckQuorum: true };
    const running = DRILLS[settings["drills"] as keyof typeof DRILLS].map((name, i) => ({
      name,
      group: new DrillGroup(control, {
        ...{ members, port: FIRST_PORT + i, folder: `/${name}`, raft, timeoutUs: 2 * raft.electionTimeoutUsMax },
        initial: () => ({ total: 0, schema: 0 }),
        apply: (state) => ++state.total,
      }),
    }));
    const pending = (): string | null => {
      const open = running.find(({ group }) => group.step !== null);
      return open === undefined ? null : `in the drill ${open.name}, ${open.group.step}`;
    };
    return {
      node(host, program, original) {
        if (members.includes(host.name))
          for (const { name, group } of running) original.spawn(name, () => group.operate(original));
        return program(host);
      },
      clientBoots(host) {
        if (host.name !== clients.at(-1)) return;
        for (const { name, group } of running)
          host.spawn(name, async () => {
            group.host = host;
            await new Drill(group, () => control.nowUs < chaosEndUs(settings))[name]();
            for (const member of members) await group.stop(member);
            group.step = null;
            if (pending() === null) host.mark(DONE);
          });
      },
      watch: () => ({ eventually: [{ name: PROPERTY, withinUs: WITHIN_US, pending }] }),
    };
  },
};
