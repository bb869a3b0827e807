import { expect, test } from "vitest";
import { Scene } from "../../checkers/etcd/scene.fixture.ts";
import { resolveSettings } from "../../run/settings.ts";
import { kvLease } from "./lease.ts";
import { limitsOf, peersOf } from "./options-of.ts";

test.each([
  ["on a disk, which may have stalled", true, /^$/],
  ["in memory", false, /before it expires/],
])("a lease seems to end 170 ms early after a grant by an engine %s", (_, isOnDisk, verdict) => {
  const context = { nodes: ["n1", "n2", "n3"], settings: resolveSettings(kvLease, "1", { isOnDisk }) };
  const { engineUsMax } = limitsOf(context, peersOf(context));
  const scene = new Scene({ engineUsMax }).wait(1_000_000).grants("7", 1).wait(830_000);
  scene.tell("etcd.proposed", { kind: "lease_revoke", request: { ID: "7" }, isExpiry: true });
  expect(scene.verdictOf("etcd.lease-clock")).toMatch(verdict);
});
