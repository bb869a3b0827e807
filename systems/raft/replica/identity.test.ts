/** The identity and first state of a group, backups and restores. The scenario `kv` tests them under faults. */
import { describe, expect, test, vi } from "vitest";
import { backUpFolder, type ReplicaBackup, startReplica } from "../index.ts";
import { COUNTER, fromSample, type Hosts, type Options, THREE, withHosts } from "./hosts.fixture.ts";

const GROUP = { members: THREE, canChange: true };
const OLD_GROUP = { ...GROUP, start: fromSample("59b3b328/group-log") };
const failure = (code: string, text: string): object => ({ code, message: expect.stringContaining(text) });
const startingAt = (total: number): Options => ({ initial: () => ({ total }) });
const read = (hosts: Hosts, name: string): Promise<unknown> => hosts.on(name, (it) => it.read(({ total }) => total));
const groupOf = (hosts: Hosts, name: string): string | null => hosts.counters.get(name)!.status().group;
const backUp = async (hosts: Hosts, name: string): Promise<Uint8Array> =>
  ((await hosts.on(name, (it) => it.backup())) as ReplicaBackup).bytes;

/** Leaves n3 as the stopped survivor of a group with a total of 100. */
async function loseQuorum(hosts: Hosts, isOld: boolean = false): Promise<void> {
  await hosts.start(isOld ? ["n3"] : THREE, isOld ? OLD_GROUP : GROUP, true);
  if (!isOld) await hosts.add("n3", 100);
  hosts.control.kill("n3");
  for (const name of ["n1", "n2"]) hosts.loseDisk(name);
}

describe.each<[string, Options]>([
  ["connections, no snapshot", {}],
  ["datagrams, snapshots", { raft: { transport: "datagrams", snapshotThresholdEntries: 2, snapshotKeepEntries: 0 } }],
])("with %s", (_, common) => {
  test.each([
    ["this release", false, false],
    ["this release that runs during the founding", false, true],
    ["0.10.0", true, false],
    ["0.10.0 that runs during the founding", true, true],
  ])("a new group refuses a survivor of %s, and no call erases it", (_, isOld, isRunning) =>
    withHosts(common, async (hosts) => {
      await loseQuorum(hosts, isOld);
      if (isRunning) await hosts.start(["n3"], GROUP);
      await hosts.start(["n1", "n2"], GROUP, true);
      expect(await hosts.add("n1", 1)).toBe(1);
      const { term } = hosts.counters.get("n1")!.status();
      await hosts.start(["n3"], GROUP, true);
      const files = hosts.filesOf("n3");
      expect(await read(hosts, "n3")).toMatchObject(failure("unavailable", "belongs to another group"));
      expect(await hosts.on("n1", (it) => it.replaceMember("n3"))).toMatchObject(failure("refused", "another group"));
      expect([hosts.roleOf("n3"), hosts.filesOf("n3")]).toEqual(["refused", files]);
      expect([await hosts.add("n2", 1), hosts.counters.get("n1")!.status().term]).toEqual([2, term]);
      hosts.loseDisk("n3");
      await hosts.start(["n3"], { join: THREE });
      expect([await hosts.on("n1", (it) => it.replaceMember("n3")), await read(hosts, "n3")]).toEqual([undefined, 2]);
    }),
  );

  test.each([false, true])("a damaged disk of another group (of 0.10.0: %s) is refused too", (isOld) =>
    withHosts(common, async (hosts) => {
      await loseQuorum(hosts, isOld);
      await hosts.start(["n3"], GROUP);
      await hosts.on("n3", (_, { disk }) => disk.unlink("/raft/extent").then(() => disk.syncDir("/raft")));
      await hosts.start(["n3"], GROUP);
      const files = hosts.filesOf("n3");
      await hosts.start(["n1", "n2"], GROUP, true);
      expect(await hosts.on("n1", (it) => it.replaceMember("n3"))).toMatchObject(failure("refused", "another group"));
      expect([hosts.roleOf("n3"), hosts.filesOf("n3")]).toEqual(["refused", files]);
    }),
  );

  test("a foreign member with a leader makes no member refuse itself, even one without a leader", () =>
    withHosts(common, async (hosts) => {
      await hosts.start(["n1", "n2"], GROUP, true);
      await hosts.start(["n3"], { members: ["n3"] }, true);
      hosts.control.kill("n2");
      await hosts.wait(5);
      expect(hosts.roleOf("n1")).toBe("follower");
    }));

  test("all members start from one first state, whatever their `initial` returns then or later", () =>
    withHosts(common, async (hosts) => {
      const large = (total: number): Options => ({ initial: () => ({ total, padding: "x".repeat(100_000) }) });
      for (const [i, name] of THREE.entries()) await hosts.start([name], { ...GROUP, ...large(i + 1) }, true);
      const total = await read(hosts, "n1");
      await hosts.start(THREE, { ...GROUP, ...startingAt(-1) });
      await hosts.start(["n4"], { join: THREE, ...startingAt(-2) });
      await hosts.on("n1", (it) => it.addMember("n4"));
      expect([1, 2]).toContain(total);
      for (const name of [...THREE, "n4"]) expect(await read(hosts, name)).toBe(total);
    }));

  test.each(["91c5f7f9/group-log", "91c5f7f9/group-snapshots", "59b3b328/group-log", "59b3b328/group-snapshots"])(
    "two of three stopped members of %s start with every write, and then ignore `initial`",
    (sample) =>
      withHosts(common, async (hosts) => {
        const old = { ...GROUP, start: fromSample(sample) };
        await hosts.start(["n2", "n3"], old, false, 0.2);
        expect(await hosts.on("n2", (it) => it.submit(1, { client: "a", sequence: 1 }))).toBe(101);
        await hosts.start(["n1"], old);
        expect(THREE.map((name) => groupOf(hosts, name))).toEqual(Array(3).fill(expect.stringMatching(/^\w{20}$/)));
        await hosts.start(["n4"], { join: THREE, ...startingAt(-1) });
        await hosts.on("n1", (it) => it.addMember("n4"));
        await hosts.start(THREE, { ...GROUP, ...startingAt(-2) });
        for (const name of [...THREE, "n4"]) expect(await read(hosts, name)).toBe(101);
      }),
  );

  test("an upgraded group does not take a new disk for a founder that it has not seen since", () =>
    withHosts(common, async (hosts) => {
      await hosts.start(["n2", "n3"], OLD_GROUP);
      await hosts.start(["n1"], GROUP, true, 3);
      expect(hosts.roleOf("n1")).toBe("waiting");
    }));

  test("a group is restored from a stopped survivor, which stays out", () =>
    withHosts(common, async (hosts) => {
      await loseQuorum(hosts);
      await hosts.start(["n3"], GROUP);
      expect(await hosts.on("n3", (_, host) => backUpFolder(host, COUNTER))).toBeInstanceOf(RangeError);
      await hosts.on("n3", (it) => it.stop());
      const files = hosts.filesOf("n3");
      const { bytes: restore, group } = (await hosts.on("n3", (_, host) =>
        backUpFolder(host, COUNTER),
      )) as ReplicaBackup;
      expect([hosts.filesOf("n3"), group]).toEqual([files, groupOf(hosts, "n3")]);
      await hosts.start(THREE, { ...GROUP, restore }, true);
      expect(await hosts.add("n1", 1)).toBe(101);
      expect(await read(hosts, "n3")).toMatchObject(failure("unavailable", "needs an empty folder"));
      await hosts.start(["n1", "n2"], { ...GROUP, restore }, true);
      hosts.loseDisk("n3");
      await hosts.start(["n3"], { join: THREE });
      await hosts.on("n1", (it) => it.replaceMember("n3"));
      expect([await read(hosts, "n3"), groupOf(hosts, "n3") === group]).toEqual([101, false]);
    }));
});

test.each([500, 0])("an upgrade reports members that started from 500 and %i only if that differs", (total) =>
  withHosts({}, async (hosts) => {
    const messages: string[] = [];
    const start: typeof startReplica = (host, options) => {
      vi.spyOn(host, "log").mockImplementation((message) => void messages.push(message));
      return OLD_GROUP.start(host, options);
    };
    await hosts.start(["n1", "n2"], { ...GROUP, start, ...startingAt(500) }, true);
    await hosts.start(["n3"], { ...GROUP, start, ...startingAt(total) }, true);
    expect(groupOf(hosts, "n1")).not.toBe(null);
    expect(messages.some((message) => message.includes("different results"))).toBe(total !== 500);
  }),
);

test("a backup of a changed group restores a group with other members", () =>
  withHosts({}, async (hosts) => {
    await hosts.start(THREE, GROUP, true);
    await hosts.on("n1", (it) => it.removeMember("n3"));
    await hosts.add("n1", 100);
    const restore = await backUp(hosts, "n2");
    await hosts.start(["n4"], { members: ["n4"], canChange: true, restore }, true);
    await hosts.start(["n5"], { join: ["n4"] });
    await hosts.on("n4", (it) => it.addMember("n5"));
    expect([await hosts.add("n5", 1), hosts.membersAt("n5"), await read(hosts, "n1")]).toEqual([101, "n4 n5", 100]);
    hosts.loseDisk("n4");
    await hosts.start(["n4"], { members: ["n4"], canChange: true, restore });
    expect(hosts.roleOf("n4")).toBe("waiting");
  }));

test("founders without the backup found no empty group beside one that has it", () =>
  withHosts({}, async (hosts) => {
    await hosts.start(["n5"], { members: ["n5"], ...startingAt(7) }, true);
    await hosts.start(["n1"], { ...GROUP, restore: await backUp(hosts, "n5") }, true);
    await hosts.start(["n2", "n3"], GROUP, true);
    expect(await read(hosts, "n2")).toMatchObject(failure("unavailable", "first state differs from that of n1"));
    expect(THREE.map((name) => hosts.roleOf(name))).toEqual(["refused", "refused", "refused"]);
    hosts.control.kill("n1");
    await hosts.wait(3);
    expect(await read(hosts, "n2")).toBe(0);
  }));

test("a founder that lacks the backup of a restored group says so, and joins once it has it", () =>
  withHosts({}, async (hosts) => {
    await hosts.start(["n5"], { members: ["n5"], ...startingAt(7) }, true);
    const restoring = { ...GROUP, restore: await backUp(hosts, "n5") };
    await hosts.start(["n1", "n2"], restoring, true);
    await hosts.start(["n3"], GROUP, true);
    const problem = expect.stringContaining("option restore");
    expect(hosts.counters.get("n3")!.status()).toMatchObject({ role: "refused", problem });
    hosts.loseDisk("n3");
    await hosts.start(["n3"], restoring, true);
    expect(await read(hosts, "n3")).toBe(7);
  }));

test("a restore that loses power at any time gives the backup's state, or says what is missing", async () => {
  const outcomes = new Set<unknown>();
  for (let us = 250; us < 40_000; us *= 1.3)
    await withHosts({}, async (hosts) => {
      await hosts.start(["n5"], { members: ["n5"], ...startingAt(7) }, true);
      const options = { members: ["n1"], restore: await backUp(hosts, "n5") };
      await hosts.start(["n1"], options, true, us / 1_000_000);
      hosts.control.powerLoss("n1");
      await hosts.start(["n1"], options);
      const outcome = await read(hosts, "n1");
      outcomes.add(outcome instanceof Error ? /only with isClusterFirst/.test(outcome.message) : outcome);
    });
  expect(outcomes).toEqual(new Set([true, 7]));
});

test("founders that restart at any time of the founding agree on one identity", async () => {
  for (let us = 10_000; us < 600_000; us *= 1.25)
    await withHosts({}, async (hosts) => {
      await hosts.start(THREE, GROUP, true, us / 1_000_000);
      hosts.control.kill("n3");
      await hosts.start(["n1", "n2"], GROUP, true);
      await hosts.start(["n3"], GROUP, true);
      expect([await hosts.add("n3", 1), new Set(THREE.map((name) => groupOf(hosts, name))).size]).toEqual([1, 1]);
    });
});

test("a damaged or unreadable backup is refused before anything is written", () =>
  withHosts({}, async (hosts) => {
    await hosts.start(["n1"], { members: ["n1"] }, true);
    const bytes = await backUp(hosts, "n1");
    const files = hosts.filesOf("n1");
    const stateCodec = {
      encode: () => new Uint8Array(1),
      decode: (it: Uint8Array) => (it.length > 1 ? JSON.parse("") : {}),
    };
    const attempt = (options: object): Promise<unknown> =>
      hosts.on("n1", (_, host) =>
        startReplica(host, { ...COUNTER, members: ["n1"], port: 1, folder: "/new", ...options }).catch(String),
      );
    expect(await attempt({ restore: bytes.subarray(0, -1) })).toContain("damaged or incomplete");
    expect(await attempt({ restore: new Uint8Array(0) })).toContain("not a backup");
    expect(await attempt({ restore: "text" })).toContain("a Uint8Array");
    expect(await attempt({ restore: bytes, members: undefined, join: ["n2"] })).toContain("not join");
    expect(await attempt({ restore: bytes, stateCodec })).toContain("cannot be decoded");
    expect(await hosts.on("n1", (_, host) => backUpFolder(host, { ...COUNTER, folder: "/new" }))).toMatchObject(
      failure("refused", "holds no member"),
    );
    expect(hosts.filesOf("n1")).toEqual(files);
  }));

test("three of five founders can remove the other two, once a leader has seen all with canChange", () =>
  withHosts({}, async (hosts) => {
    const members = [...THREE, "n4", "n5"];
    await hosts.start(members, { members, canChange: true }, true, 3);
    for (const name of ["n4", "n5"]) hosts.loseDisk(name);
    await hosts.start(THREE, { members, canChange: true });
    for (const name of ["n4", "n5"]) expect(await hosts.on("n1", (it) => it.removeMember(name))).toBe(undefined);
    expect(hosts.membersAt("n1")).toBe("n1 n2 n3");
  }));

test("a folder whose erasure was interrupted is not taken for the disk of another group", () =>
  withHosts(GROUP, async (hosts) => {
    await hosts.start(THREE, {}, true);
    await hosts.add("n1", 1);
    await hosts.on("n3", async (counter, { disk }) => {
      await counter.stop();
      for (const name of ["identity", "founders"]) await disk.unlink(`/raft/${name}`);
      await disk.syncDir("/raft");
    });
    await hosts.start(["n3"]);
    expect(await hosts.on("n1", (it) => it.replaceMember("n3"))).toBeUndefined();
    expect(await read(hosts, "n3")).toBe(1);
  }));

test("a follower that has missed an acknowledged command gives no backup without it", () =>
  withHosts({}, async (hosts) => {
    await hosts.start(THREE, GROUP, true);
    const leader = hosts.leader();
    const lagging = THREE.find((name) => name !== leader)!;
    hosts.control.network.addRule({ pairs: [[leader, lagging]], props: { block: true }, fault: null });
    expect(await hosts.add(leader, 5)).toBe(5);
    expect(await hosts.on(lagging, (it) => it.backup())).toMatchObject({ code: "unavailable" });
  }));

test("a restored group remembers the commands of client ids", () =>
  withHosts({}, async (hosts) => {
    const submit = (name: string) => hosts.on(name, (it) => it.submit(5, { client: "a", sequence: 1 }));
    await hosts.start(["n5"], { members: ["n5"] }, true);
    expect(await submit("n5")).toBe(5);
    await hosts.start(THREE, { ...GROUP, restore: await backUp(hosts, "n5") }, true);
    expect([await submit("n2"), await read(hosts, "n2")]).toEqual([5, 5]);
  }));
