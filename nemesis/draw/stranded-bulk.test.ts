import { expect, test } from "vitest";
import { Random } from "../../sim/random.ts";
import { generatePlan } from "./generate.ts";

const nodes = ["n1", "n2", "n3"];
const host = { timeoutsUs: [200_000], points: [], peers: nodes, hasConnections: true, hasDatagrams: false };
const profile = { hosts: { n1: host, n2: host, n3: host }, startUs: 0, operationUs: 1_000 };
const OPTIONS = {
  ...{ kinds: ["partition"], nodes, clients: [], groups: [], targets: [], startUs: 0, endUs: 9_000_000 },
  fitting: { profile, mayHarm: false, bulksUs: [1_234_567] },
  storm: { theme: "churn", hasNoise: false, hasLostReplies: false },
};

test("some storms give way to one cut of the busiest node at a bulk", () => {
  const plansOf = (changes) =>
    [..."123456"].map((seed) => generatePlan(new Random(seed, "plan"), { ...OPTIONS, ...changes }).faults);
  const cut = [expect.objectContaining({ kind: "partition", hosts: ["busiest"], atUs: 1_234_567 })];
  expect(plansOf({})).toContainEqual(cut);
  expect(plansOf({ storm: undefined })).not.toContainEqual(cut);
  expect(plansOf({ kinds: ["pause"] })).not.toContainEqual(cut);
});
