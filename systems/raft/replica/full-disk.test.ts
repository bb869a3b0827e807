/** A replica on a disk that is too small for its snapshot, or for its log. */
import { expect, test } from "vitest";
import { startReplica } from "../index.ts";
import { DISK_FULL } from "./full-disk.ts";
import { COUNTER, type Hosts, THREE, withHosts } from "./hosts.fixture.ts";

/** A counter whose state has `bytes` of padding, and which takes a snapshot after every ten commands. */
const padded = (bytes: number, members = ["n1"], chunkBytes = 65_536) => ({
  members,
  initial: () => ({ total: 0, padding: "x".repeat(bytes) }),
  raft: { snapshotThresholdEntries: 10, snapshotKeepEntries: 0, chunkBytes },
});

function limit(hosts: Hosts, name: string, freeBytes: number): () => void {
  const fault = { index: 0, kind: "disk-full", effects: 0 };
  return hosts.control.host(name).disk.setFault({ kind: "disk-full", freeBytes, shrinkBytesPerSecond: 0, fault });
}

const draftsOf = (hosts: Hosts, name: string): string[] =>
  hosts.control
    .host(name)
    .disk.fileSizes()
    .flatMap(({ path }) => (path.endsWith(".tmp") ? [path] : []));
const problemOf = (hosts: Hosts, name: string) => hosts.counters.get(name)!.status().problem;
const snapshotOf = (hosts: Hosts, name: string) => hosts.counters.get(name)!.health().snapshotIndex;

test.each([100_000, 400_000])("a snapshot of %i bytes that does not fit is postponed, and writes go on", (bytes) =>
  withHosts(padded(bytes), async (hosts) => {
    await hosts.start(["n1"], {}, true);
    const heal = limit(hosts, "n1", 80_000);
    const before = snapshotOf(hosts, "n1");
    for (let total = 1; total <= 30; total++) expect(await hosts.add("n1", 1)).toBe(total);
    expect([snapshotOf(hosts, "n1"), draftsOf(hosts, "n1"), problemOf(hosts, "n1")]).toEqual([before, [], null]);
    heal();
    await hosts.wait(11);
    expect(snapshotOf(hosts, "n1")).toBeGreaterThan(30);
  }),
);

test("a snapshot that leaves no space for the log gives way, wherever the disk ends", async () => {
  for (let freeBytes = 400_000; freeBytes < 460_000; freeBytes += 4_096)
    await withHosts(padded(400_000), async (hosts) => {
      await hosts.start(["n1"], {}, true);
      limit(hosts, "n1", freeBytes);
      const writes = hosts.on("n1", async (counter, host) => {
        const sent = [];
        for (let i = 0; i < 40; i++) {
          sent.push(counter.submit("0".repeat(1_000) as never));
          await host.timers.sleep(300);
        }
        return (await Promise.all(sent)).length;
      });
      expect(await writes, `${freeBytes}`).toBe(40);
    });
});

test("a member that cannot write reports that, serves reads, starts again, and recovers by itself", () =>
  withHosts({ members: ["n1"] }, async (hosts) => {
    await hosts.start(["n1"], {}, true);
    await hosts.add("n1", 1);
    const reported = [];
    await hosts.on("n1", (counter) => counter.subscribe(({ problem }) => reported.push(problem)));
    let heal = limit(hosts, "n1", 0);
    const large = "0".repeat(20_000) as never;
    hosts.begin("n1", (counter) => counter.submit(large));
    await hosts.wait(1);
    expect(await hosts.on("n1", (counter) => counter.read(({ total }) => total))).toBe(1);
    heal();
    await hosts.wait(1);
    expect(reported.filter((problem, i) => problem !== reported[i - 1])).toEqual([null, DISK_FULL, null]);

    const total = await hosts.on("n1", (counter) => counter.read((state) => state.total));
    heal = limit(hosts, "n1", 0);
    hosts.counters.clear();
    await hosts.start(["n1"], {});
    expect(await hosts.add("n1", 1)).toMatchObject({
      code: "unavailable",
      message: expect.stringContaining(DISK_FULL),
    });
    await hosts.on("n1", async (counter, host) => {
      await counter.stop();
      hosts.counters.set("n1", await startReplica(host, { ...COUNTER, members: ["n1"] }));
    });
    expect(problemOf(hosts, "n1")).toBe(DISK_FULL);
    heal();
    await hosts.wait(2);
    expect([problemOf(hosts, "n1"), await hosts.on("n1", (counter) => counter.read((state) => state.total))]).toEqual([
      null,
      total,
    ]);
  }));

test("a first start waits until it has formatted the folder", () =>
  withHosts({ members: ["n1"] }, async (hosts) => {
    const heal = limit(hosts, "n1", 0);
    await hosts.start(["n1"], {}, true);
    expect(hosts.counters.size).toBe(0);
    heal();
    await hosts.wait(2);
    expect(await hosts.add("n1", 1)).toBe(1);
  }));

test("a follower without room for the leader's snapshot reports that, and still stores a new term", () =>
  withHosts(padded(400_000, [...THREE], 4_096), async (hosts) => {
    await hosts.start(THREE, {}, true, 5);
    const leader = hosts.leader();
    const [late, other] = THREE.filter((name) => name !== leader) as [string, string];
    hosts.control.kill(late);
    for (let i = 0; i < 25; i++) await hosts.add(leader, 1);
    await hosts.wait(5);
    const heal = limit(hosts, late, 100_000);
    await hosts.start([late], {}, false, 5);
    expect(problemOf(hosts, late)).toBe(DISK_FULL);
    const [draft] = draftsOf(hosts, late);
    await hosts.on(hosts.leader(), (counter) => counter.transferLeadership(hosts.leader() === leader ? other : leader));
    await hosts.wait(5);
    expect(draftsOf(hosts, late)).not.toContain(draft);
    heal();
    await hosts.wait(5);
    expect([problemOf(hosts, late), await hosts.add(late, 1)]).toEqual([null, 26]);
  }));
