/** Runs of the etcd store are read as those of any Raft group, and a boot after a repair as RepairedRestart. */
import { listenTo } from "../../run/monitors.ts";
import type { Specification } from "../../run/scenario.ts";
import type { RaftStep } from "../../systems/raft/step.ts";
import { membershipSpecification } from "../raft/membership-specification.ts";
import { RAFT_SPECIFICATION } from "../raft/specification.ts";

type Records = { readonly "raft.step": RaftStep; readonly "raft.repaired": object; readonly "etcd.waiting": object };

/** `founders`: where members come and go. */
export function etcdSpecification(founders: number | undefined): Specification {
  const raft = founders === undefined ? RAFT_SPECIFICATION : membershipSpecification(founders);
  const events = { ...raft.mapping.events, "repaired-boot": { kind: "action", action: "RepairedRestart" } } as const;
  return {
    ...raft,
    mapping: { ...raft.mapping, events },
    observe: (control, context, tell) => {
      const repaired = new Set<string>();
      let boot: RaftStep | null = null;
      // These listeners come first, and so hear of a step before it is told.
      listenTo<Records>(control, {
        "raft.repaired": (_, { host }) => void repaired.add(host),
        "etcd.waiting": (_, { host }) => void repaired.delete(host),
        "raft.step": (step, { host }) => {
          boot = step.name === "boot" && repaired.delete(host) ? step : null;
        },
      });
      raft.observe(control, context, (observation) => {
        if (boot === null || observation.event !== "boot") return tell(observation);
        const [baseIndex = 0] = boot.args;
        tell({ ...observation, event: "repaired-boot", args: [...(observation.args ?? []), baseIndex, boot.term] });
      });
    },
  };
}
