/** Rolling upgrades of the core's libraries: an earlier release and today's code run in one simulated cluster. */
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import { canonical, drawHistory, sync } from "../../systems/crdt/document/histories.fixture.ts";
import * as crdt from "../../systems/crdt/index.ts";
import { SECOND, withCluster } from "../../systems/membership/cluster.fixture.ts";
import { startMembership } from "../../systems/membership/node.ts";
import { type Hosts, THREE, withHosts } from "../../systems/raft/replica/hosts.fixture.ts";
import { temporaryFolder } from "../cli/seedbed.ts";
import { repository } from "../docs/pages.ts";

const folder = temporaryFolder();
afterAll(() => fs.rmSync(folder, { recursive: true }));

/** Loads the libraries of a release from the repository's history. */
async function librariesOf(commit: string) {
  const root = path.join(folder, commit);
  const parts = ["package.json", "systems/kit", "systems/raft", "systems/crdt", "systems/membership", "checkers/raft"];
  const archive = execFileSync("git", ["archive", commit, ...parts], { cwd: repository, maxBuffer: 1 << 28 });
  fs.mkdirSync(root);
  execFileSync("tar", ["-x", "-C", root], { input: archive });
  // Both versions must see the errors and the interface of the simulator that runs them.
  fs.symlinkSync(path.join(repository, "sim"), path.join(root, "sim"));
  return {
    raft: await import(path.join(root, "systems/raft/index.ts")),
    crdt: await import(path.join(root, "systems/crdt/index.ts")),
    membership: await import(path.join(root, "systems/membership/index.ts")),
  };
}

const RELEASES = { "0.9.0": await librariesOf("91c5f7f9"), "0.10.0": await librariesOf("59b3b328") };

const SETUPS = [
  ["connections, no snapshot", {}],
  ["datagrams, snapshots", { transport: "datagrams", snapshotThresholdEntries: 2, snapshotKeepEntries: 0 }],
] as const;

test.each(SETUPS)(
  "a group of 0.9.0 on %s keeps its writes, and can change only once all members are upgraded",
  (_, raft) =>
    withHosts({ raft }, async (hosts) => {
      await hosts.start(THREE, { members: THREE, start: RELEASES["0.9.0"].raft.startReplica }, true);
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

describe.each(SETUPS)("a group of 0.10.0 on %s", (setup, raft) => {
  const FIRST_TOTAL = 100;
  const common = { raft, canChange: true, initial: () => ({ total: FIRST_TOTAL }) };
  const start = RELEASES["0.10.0"].raft.startReplica;
  const groupsAt = (hosts: Hosts, names: readonly string[]) =>
    names.map((name) => hosts.counters.get(name).status().group);

  /** Returns a function that adds 1 at each of the given members, and checks the totals that they return and read. */
  function writerOf(hosts: Hosts): (names: readonly string[]) => Promise<void> {
    let total = FIRST_TOTAL;
    return async (names) => {
      for (const name of names) expect(await hosts.add(name, 1)).toBe(++total);
      for (const name of names) expect(await hosts.on(name, (it) => it.read((state) => state.total))).toBe(total);
    };
  }

  test("is upgraded member by member, and then no longer depends on `initial`", () =>
    withHosts(common, async (hosts) => {
      const write = writerOf(hosts);
      await hosts.start(THREE, { members: THREE, start }, true);
      await write(THREE);
      expect(hosts.filesOf("n1").some((file) => /^\S*snap/.test(file))).toBe(!setup.includes("no snapshot"));
      for (const name of THREE) {
        await hosts.start([name], { members: THREE });
        await write(THREE);
        if (name !== "n3") expect(groupsAt(hosts, [name])).toEqual([null]);
      }
      const [group] = groupsAt(hosts, THREE);
      expect(group).toEqual(expect.any(String));

      const initial = () => ({ total: 0 });
      await hosts.start(THREE, { members: THREE, initial });
      await hosts.start(["n4"], { join: THREE, initial }, true);
      expect(await hosts.on("n1", (it) => it.addMember("n4"))).toBe(undefined);
      await write([...THREE, "n4"]);
      expect(groupsAt(hosts, [...THREE, "n4"])).toEqual(Array(4).fill(group));
    }));

  test("can be rolled back until its last member is upgraded, and refuses client ids and versions until then", () =>
    withHosts(common, async (hosts) => {
      const write = writerOf(hosts);
      const upgraded = ["n1", "n2"];
      await hosts.start(THREE, { members: THREE, start }, true);
      await write(THREE);
      // The totals show that the group does not move to this version.
      const versioned = { version: 1, upgrade: (state) => void (state.total += 1_000) };
      for (const name of upgraded) await hosts.start([name], { members: THREE, ...versioned });
      // The old member is down, so it must later catch up from what upgraded members have written.
      hosts.control.kill("n3");
      await hosts.wait(5);
      for (let round = 0; round < 3; round++) await write(upgraded);
      const withId = await hosts.on("n1", (it) => it.submit(1, { client: "c", sequence: 1 }));
      expect(withId).toMatchObject({ code: "refused" });
      await hosts.start(["n3"], { members: THREE, start });
      await write(THREE);
      expect(groupsAt(hosts, upgraded)).toEqual([null, null]);

      for (const name of upgraded) {
        await hosts.start([name], { members: THREE, start });
        await write(THREE);
      }
      for (const name of THREE) await hosts.start([name], { members: THREE });
      await write(THREE);
      expect(groupsAt(hosts, THREE)).toEqual(Array(3).fill(expect.any(String)));
    }));

  test("can add a member of 0.10.0 during the upgrade, and then waits for that member", () =>
    withHosts(common, async (hosts) => {
      const write = writerOf(hosts);
      const four = [...THREE, "n4"];
      await hosts.start(THREE, { members: THREE, start }, true);
      await write(THREE);
      for (const name of ["n1", "n2"]) await hosts.start([name], { members: THREE });
      await hosts.start(["n4"], { join: THREE, start }, true);
      expect(await hosts.on("n1", (it) => it.addMember("n4"))).toBe(undefined);
      await hosts.start(["n3"], { members: THREE });
      await write(four);
      expect(groupsAt(hosts, THREE)).toEqual([null, null, null]);
      await hosts.start(["n4"], { join: THREE });
      await write(four);
      expect(groupsAt(hosts, four)).toEqual(Array(4).fill(expect.any(String)));
    }));
});

test("tags and a leave pass through a node of 0.9.0, which can then be upgraded", () => {
  const oldMembership = RELEASES["0.9.0"].membership;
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

test("nodes of 0.10.0 and of today exchange tags and a leave", () => {
  const start = (host, options) =>
    (["n1", "n2"].includes(host.name) ? RELEASES["0.10.0"].membership : { startMembership }).startMembership(host, {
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

/** Returns a record with nested fields of every kind that an undo can revert, built with a release's own types. */
function documentFieldsOf(library: typeof crdt) {
  const { crdtMap, crdtRecord, crdtTable, fugueText, integerCodec, movableList, textCodec } = library;
  return {
    text: fugueText,
    cards: movableList(crdtRecord({ text: library.rgaText, due: library.mvRegister(integerCodec) })),
    notes: crdtTable(textCodec, fugueText),
    sets: crdtMap(textCodec, library.orSet(textCodec).store),
    counts: crdtMap(textCodec, library.counter.store),
    flag: library.enableWinsFlag,
  };
}

test("documents without the option format exchange all their bytes with 0.10.0, and later move to format 2", () => {
  const released = RELEASES["0.10.0"].crdt;
  let undone = 0;
  for (let seed = 0; seed < 60; seed++) {
    const { random, type, create, edit } = drawHistory(seed, documentFieldsOf(crdt));
    const oldType = drawHistory(seed, documentFieldsOf(released)).type;
    const oldRecord = released.crdtRecord(oldType.fields);
    const logBytesMax = random.pick([0, 200, 65_536]);
    const old = new released.CrdtDocument(oldRecord, { logBytesMax, random });
    const [a, b] = [create(logBytesMax), create(logBytesMax)];
    const follower = new released.CrdtDocument(oldRecord, { random });
    const stored = [];
    a.subscribe(({ changes }) => follower.receive(changes));
    old.subscribe(({ changes }) => stored.push(changes));
    const histories = [a, b].map((document) => new crdt.UndoHistory(document));
    for (let step = 0; step < 60; step++) {
      const action = random.below(6);
      if (action < 3) [a, b, old][action].update(edit);
      else if (action === 3) sync(...random.shuffle([a, b, old]));
      else undone += Number(tryUndo(random.pick(histories)));
      for (const history of histories) history.endStep();
    }
    for (const other of [b, old, b]) sync(a, other);
    const upgraded = new crdt.CrdtDocument(type, { format: 2, random });
    for (const bytes of stored) upgraded.receive(bytes);
    const loaded = [released.CrdtDocument.load(oldRecord, b.save()), crdt.CrdtDocument.load(type, upgraded.save())];
    loaded.push(crdt.CrdtDocument.load(type, crdt.CrdtDocument.load(type, old.save(), { format: 2 }).save()));
    for (const document of [b, old, follower, ...loaded])
      expect(canonical(document.read()), `seed ${seed}`).toEqual(canonical(a.read()));
    expect([a.format, b.format]).toEqual([1, 1]);
    expect(() => old.receive(upgraded.save())).toThrow("the document has format 2");
  }
  expect(undone).toBeGreaterThan(100);
});

/** Format 1 cannot undo the first write of a register. */
function tryUndo(history: crdt.UndoHistory): boolean {
  try {
    return history.undo();
  } catch (error) {
    expect(error.message).toContain("cannot be undone");
    return false;
  }
}
