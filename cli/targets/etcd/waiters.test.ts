import { expect, test } from "vitest";
import { Story } from "../../../checkers/etcd/story.fixture.ts";
import type { RunData } from "../../../run/scenario.ts";
import { etcdLeases } from "../../../scenarios/etcd/checks.ts";

/** A key with a live lease disappears after a request for the lock `k.a` with that lease has timed out. */
function verdictOn(key: string, dropsWaiters: boolean): string {
  const story = new Story();
  story.answered(0, "lease/grant", { TTL: 9 }, 1, { ID: "26", TTL: 9 });
  story.add(0, "invoke", "lock/lock", { name: "k.a" });
  story.add(0, "info", "lock/lock", { name: "k.a" });
  const kv = { key, value: "", create_revision: 2, mod_revision: 2, version: 1, lease: "26" };
  story.changes.set(2, [{ type: "PUT", kv }]);
  story.changes.set(3, [{ type: "DELETE", kv: { ...kv, create_revision: 0, mod_revision: 3, version: 0, lease: "" } }]);
  story.watched(1, 1);
  return etcdLeases(dropsWaiters).check({ history: story.events, clients: ["c1", "c2"] } as unknown as RunData).kind;
}

test("only the key of the abandoned request may go early, and only on a server that drops waiters", () => {
  expect(verdictOn("k.a/1a", true)).toBe("valid");
  expect(verdictOn("k.a/1a", false)).toBe("invalid");
  expect(verdictOn("k.b/1a", true)).toBe("invalid");
});
