import { expect, test } from "vitest";
import { withCluster } from "./cluster.fixture.ts";
import { foundersOf } from "./descriptor.ts";
import { flawOfStep } from "./invariants.ts";
import { Registry } from "./registry.ts";
import { SortedRows } from "./sorted-rows.ts";
import { emptyState, type RangeState } from "./state.ts";

const members = foundersOf(["n1", "n2"].map((node, i) => ({ node, store: i + 1 })));
const descriptor = { id: 2, start: "b", end: "m", generation: 3, revision: 5, members };
const lease = { sequence: 4, member: 1, start: 100, expiration: 200 };
const before: RangeState = { ...emptyState(descriptor, 3, 100), lease, nextMember: 4 };
const revised = (change: object) => ({ descriptor: { ...descriptor, revision: 6, ...change } });

test.each<[string, Partial<RangeState>]>([
  ["floor has fallen", { floor: 99 }],
  ["lease has shrunk", { lease: { ...lease, expiration: 199 } }],
  ["has jumped", { lease: { ...lease, sequence: 3 } }],
  ["overlaps", { lease: { sequence: 5, member: 2, start: 200, expiration: 300 }, floor: 200 }],
  ["first key", revised({ start: "a" })],
  ["generation", revised({ end: "k" })],
  ["new revision", revised({ revision: 5 })],
  ["right neighbour", { next: 0 }],
  ["rows outside", { rows: new SortedRows(["c", "m"].map((key) => ({ key, row: 0, bytes: 1 }))) }],
  ["two on one node", { ...revised({ members: [...members, { id: 4, node: "n1", store: 9 }] }), nextMember: 5 }],
  ["reused", revised({ members: [...members, { id: 3, node: "n3", store: 3 }] })],
  ["more than one", { change: { add: 0, remove: 1 }, freeze: { left: 1, leftGeneration: 1 } }],
  ["names a member", { change: { add: 0, remove: 3 } }],
])("a step is refused with %s", (flaw, change) => {
  expect(flawOfStep(before, before)).toBeNull();
  expect(flawOfStep(before, { ...before, ...change })).toContain(flaw);
});

test("a node that is about to record a destroyed member again ends, and writes nothing", () =>
  withCluster({}, async ({ ask, control, until }) => {
    await ask(async ({ host }) => {
      const registry = await Registry.open(host, "n1", 0);
      registry.tombstones.set(2, 9);
      host.timers.after(50_000, () => void registry.save());
    }, "n1");
    await until(() => control.stateOf("n1") !== "up");
    expect(JSON.stringify(control.world.properties)).toContain("was destroyed before");
    // Had it been written, the same check would end the next boot.
    control.boot("n1");
    await control.run(control.nowUs + 1_000_000);
    expect(await ask(async ({ host }) => (await Registry.open(host, "n1", 0)).tombstones.size, "n1")).toBe(0);
  }));
