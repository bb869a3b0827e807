import { expect, test } from "vitest";
import { execute } from "../../run/execute.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import { kv } from "./kv.ts";

const settings = { hasMembershipChanges: true, isReplica: false, nodes: 4, chaosUs: 1_000_000, sessions: "ample" };

test.each(["3", "6"])("the operator spares a group whose voter is quarantined but undamaged (%s)", async (seed) => {
  const atUs = chaosEndUs(settings) - 10_000;
  const fault = { kind: "disk-misdirect", hosts: ["follower"], atUs, forUs: 1, perMillion: 1 };
  let lost = () => [];
  const watch = (control, context, options) => {
    lost = () => [...control.quarantined].map((host) => control.host(host).disk.hasLastingHarm);
    return kv.watch(control, context, options);
  };
  const { result } = await execute({ ...kv, watch }, { seed, settings, plan: { format: 1, faults: [fault] } });
  expect(lost()).toEqual([false]);
  expect(result.properties.filter(({ verdict }) => verdict === "invalid")).toEqual([]);
  expect(result.properties.find(({ name }) => name === "store-operable").verdict).toBe("valid");
});
