/** The drills of `kv` end on the sources, and notice a replica that breaks a promise of the manual. */
import { afterEach, expect, test, vi } from "vitest";
import { run } from "../../run/execute.ts";
import { ImageSender } from "../../systems/raft/image-sender.ts";
import { Acknowledgements } from "../../systems/raft/replica/acknowledgements.ts";
import { Divergence } from "../../systems/raft/replica/divergence.ts";
import { Group } from "../../systems/raft/replica/group.ts";
import { kv } from "./kv.ts";

const SETTINGS = { hasDrills: true, isBrief: true, nodes: 3, hasMembershipChanges: false, hasRestores: false };

async function brokenIn(drills: string, hasFaults: boolean) {
  const { properties, marks } = await run(kv, { seed: "1", settings: { ...SETTINGS, drills, hasFaults } });
  return { marks, broken: properties.filter(({ verdict }) => verdict === "invalid").map(({ name }) => name) };
}

afterEach(() => vi.restoreAllMocks());

test.each(["folders", "groups", "code"])("the drills of %s end under faults", async (drills) => {
  const { marks, broken } = await brokenIn(drills, true);
  expect(broken).toEqual([]);
  expect(marks["kv.drills-done"]).toBe(1);
});

test.each([
  [
    "folders",
    "never looks for lost entries",
    () => {
      vi.spyOn(Acknowledgements.prototype, "onNote").mockReturnValue();
      vi.spyOn(Acknowledgements.prototype, "admits").mockReturnValue(true);
    },
  ],
  ["groups", "never asks its peers", () => vi.spyOn(Group.prototype, "ask").mockReturnValue()],
  ["code", "never compares which commands threw", () => vi.spyOn(Divergence.prototype, "onNote").mockReturnValue()],
])("the drills of %s notice a replica that %s", async (drills, _, plant) => {
  plant();
  expect((await brokenIn(drills, false)).broken).toEqual(["replica-drills"]);
});

test("the group with machines on disk notices a leader that never sends its stored state", async () => {
  vi.spyOn(ImageSender.prototype, "offer").mockReturnValue();
  expect((await brokenIn("code", false)).broken).toEqual(["stored-states-converge"]);
});
