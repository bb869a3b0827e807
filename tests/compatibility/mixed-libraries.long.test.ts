/** Rolling upgrades of the core's libraries: an earlier release and today's code run in one simulated cluster. */
import * as fs from "node:fs";
import { afterAll, expect, test } from "vitest";
import { SECOND, withCluster } from "../../systems/membership/cluster.fixture.ts";
import { startMembership } from "../../systems/membership/node.ts";
import { THREE, withHosts } from "../../systems/raft/replica/hosts.fixture.ts";
import { temporaryFolder } from "../cli/seedbed.ts";
import { librariesOf } from "./releases.ts";

const folder = temporaryFolder();
afterAll(() => fs.rmSync(folder, { recursive: true }));

const load = librariesOf("c91bbcab", folder);
const RELEASED = { raft: await load("raft"), membership: await load("membership") };

const SETUPS = [
  ["connections, no snapshot", {}],
  ["datagrams, snapshots", { transport: "datagrams", snapshotThresholdEntries: 2, snapshotKeepEntries: 0 }],
] as const;

test.each(SETUPS)("a group of 0.11.0 on %s is upgraded, rolled back and changed member by member", (_, raft) =>
  withHosts({ raft, canChange: true }, async (hosts) => {
    const start = RELEASED.raft.startReplica;
    let total = 0;
    const write = async (names: readonly string[]): Promise<void> => {
      for (const name of names) {
        const options = { client: "c", sequence: ++total };
        for (const at of new Set([name, ...names]))
          expect(await hosts.on(at, (it) => it.submit(1, options))).toBe(total);
      }
      for (const name of names) expect(await hosts.on(name, (it) => it.read((state) => state.total))).toBe(total);
    };
    await hosts.start(THREE, { members: THREE, start }, true);
    await write(THREE);
    const { group } = hosts.counters.get("n1").status();
    for (const name of ["n1", "n2"]) {
      await hosts.start([name], { members: THREE });
      await write(THREE);
    }
    // The old member must catch up from what upgraded members have written.
    hosts.control.kill("n3");
    await hosts.wait(3);
    for (let round = 0; round < 3; round++) await write(["n1", "n2"]);
    for (const name of ["n3", "n1"]) {
      await hosts.start([name], { members: THREE, start });
      await write(THREE);
    }
    await hosts.start(["n4"], { join: THREE });
    expect(await hosts.on("n1", (it) => it.addMember("n4"))).toBe(undefined);
    for (const name of ["n1", "n3"]) {
      await hosts.start([name], { members: THREE });
      await write([...THREE, "n4"]);
    }
    for (const counter of hosts.counters.values()) expect(counter.status()).toMatchObject({ group, problem: null });
  }),
);

test("nodes of 0.11.0 and of today exchange tags and a leave", () => {
  const start = (host, options) =>
    (["n1", "n2"].includes(host.name) ? RELEASED.membership : { startMembership }).startMembership(host, {
      ...options,
      tags: { name: host.name },
    });
  return withCluster({ nodes: 4, start }, async (cluster) => {
    expect(await cluster.callAll(["n2", "n4"], ({ leave }) => leave())).toEqual([true, true]);
    await cluster.run(10 * SECOND);
    for (const name of ["n1", "n3"]) {
      const members = cluster.nodes.get(name).members();
      const listed = members.map(({ tags, status }) => `${tags.name} ${status}`);
      expect(listed).toEqual(["n1 alive", "n2 left", "n3 alive", "n4 left"]);
    }
  });
});
