/** Runs in which members come and go, against their specification: what holds, and changes that it must refuse. */
import { expect, it } from "vitest";
import { run } from "../../run/execute.ts";
import type { Scenario, Specification } from "../../run/scenario.ts";
import type { Observation } from "../../tla/index.ts";
import { kvMembership } from "./membership.ts";

/** Three disks are lost in it, and one change is joint. */
const SEED = "sweep/11";

it("a run with joint changes and lost disks is a behaviour", async () => {
  const { specification, verdict } = await run(kvMembership, { seed: SEED }, { isValidating: true });
  expect(verdict).toBe("held");
  expect(specification).toMatchObject({ module: "RaftMembershipTrace", verdict: "valid" });
  const { ChangeGroup, KnowGroup, Follow, Install } = specification!.matched;
  expect([ChangeGroup, KnowGroup, Follow, Install].every((count) => count! > 0)).toBe(true);
});

/** The scenario, with what it tells of groups changed on its way. */
function tampered(change: (observation: Observation) => Observation): Scenario {
  const original: Specification = kvMembership.specification!;
  const specification: Specification = {
    ...original,
    observe: (control, context, tell) => original.observe(control, context, (observation) => tell(change(observation))),
  };
  return { ...kvMembership, specification };
}

type Group = { readonly voters: ReadonlySet<number>; readonly outgoing: ReadonlySet<number> };

it.each<[string, string, string, (group: Group) => Group]>([
  ["a voter that nobody had added", "change-group", "ChangeGroup", (group) => ({ ...group, voters: new Set([1, 16]) })],
  [
    "a node that goes by another group than its log",
    "know-group",
    "KnowGroup",
    (group) => ({ ...group, voters: new Set([1]) }),
  ],
])("%s is refused", async (_what, event, action, change) => {
  const wrong = tampered((observation) => {
    if (observation.event !== event) return observation;
    const [node, group] = observation.args!;
    return { ...observation, args: [node!, change(group as unknown as Group) as unknown as typeof group & {}] };
  });
  const { specification } = await run(wrong, { seed: SEED }, { isValidating: true });
  expect(specification!.mismatch).toMatchObject({ step: event, action });
});
