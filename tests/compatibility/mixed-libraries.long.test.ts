/** Rolling upgrades of the core's libraries: the code of 0.9.0 and today's run in one simulated cluster. */
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { afterAll, expect, test } from "vitest";
import { SECOND, withCluster } from "../../systems/membership/cluster.fixture.ts";
import { startMembership } from "../../systems/membership/node.ts";
import { THREE, withHosts } from "../../systems/raft/replica/hosts.fixture.ts";
import { temporaryFolder } from "../cli/seedbed.ts";
import { repository } from "../docs/pages.ts";

const RELEASE = "91c5f7f9";
const folder = temporaryFolder();
afterAll(() => fs.rmSync(folder, { recursive: true }));

const parts = ["package.json", "systems/kit", "systems/raft", "systems/crdt", "systems/membership", "checkers/raft"];
const archive = execFileSync("git", ["archive", RELEASE, ...parts], { cwd: repository, maxBuffer: 1 << 28 });
execFileSync("tar", ["-x", "-C", folder], { input: archive });
// Both versions must see the errors and the interface of the simulator that runs them.
fs.symlinkSync(path.join(repository, "sim"), path.join(folder, "sim"));
const oldRaft = await import(path.join(folder, "systems/raft/index.ts"));
const oldMembership = await import(path.join(folder, "systems/membership/index.ts"));

test.each([
  ["connections, no snapshot", {}],
  ["datagrams, snapshots", { transport: "datagrams", snapshotThresholdEntries: 2, snapshotKeepEntries: 0 }],
])("a group on %s keeps its writes, and can change only once all members are upgraded", (_, raft) =>
  withHosts({ raft }, async (hosts) => {
    await hosts.start(THREE, { members: THREE, start: oldRaft.startReplica }, true);
    await hosts.start(["n4"], { join: THREE }, true);
    let total = 0;
    for (const name of THREE) {
      for (const writer of THREE) expect(await hosts.add(writer, 1)).toBe(++total);
      await hosts.start([name], { members: THREE, canChange: true });
      if (name !== "n3") expect(await hosts.on(name, (it) => it.addMember("n4"))).toMatchObject({ code: "refused" });
    }
    expect(await hosts.on("n1", (it) => it.addMember("n4"))).toBe(undefined);
    expect([await hosts.add("n4", 1), hosts.membersAt("n4")]).toEqual([total + 1, "n1 n2 n3 n4"]);
  }),
);

test("tags and a leave pass through an old node, which can then be upgraded", () => {
  const old = new Set(["n1", "n2"]);
  const start = (host, options) =>
    old.has(host.name)
      ? oldMembership.startMembership(host, oldMembership.productionOptions(["n1"]))
      : startMembership(host, options);
  return withCluster({ nodes: 5, start }, async (cluster) => {
    const seenBy = (name, other) =>
      cluster.nodes
        .get(name)
        .members()
        .find((it) => it.name === other);
    await cluster.call("n3", ({ setTags }) => setTags({ zone: "a" }));
    expect(await cluster.call("n5", ({ leave }) => leave(SECOND))).toBe(true);
    cluster.kill("n5");
    await cluster.run(10 * SECOND);
    expect([seenBy("n4", "n3").tags, seenBy("n4", "n5").status]).toEqual([{ zone: "a" }, "left"]);
    expect(cluster.nodes.get("n1").routes.reachableNodes()).toEqual(["n1", "n2", "n3", "n4"]);
    old.delete("n2");
    cluster.kill("n2");
    cluster.boot("n2");
    await cluster.run(10 * SECOND);
    expect([seenBy("n2", "n3").tags, seenBy("n2", "n5").status]).toEqual([{ zone: "a" }, "left"]);
    expect([seenBy("n2", "n1").status, seenBy("n3", "n2").status]).toEqual(["alive", "alive"]);
  });
});
