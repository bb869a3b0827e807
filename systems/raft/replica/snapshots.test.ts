/** Snapshots that are longer than a block, and so are written, sent and restored through files. */
import { expect, test } from "vitest";
import { readFile, replaceFile } from "../../kit/files.ts";
import { startReplica } from "../index.ts";
import { decodeBackup } from "./backup.ts";
import { unwrap } from "./envelope.ts";
import { type Hosts, type Options, THREE, withHosts } from "./hosts.fixture.ts";

/** A counter that also lists its commands, after a history that fills about 50 blocks. */
const LISTING: Options = {
  members: THREE,
  initial: () => ({ total: 0, list: Array.from({ length: 500 }, (_, i) => ({ i })) }),
  apply: (state, amount) => {
    state.list.unshift({ amount });
    return (state.total += amount);
  },
  raft: { snapshotThresholdEntries: 10, snapshotKeepEntries: 0, chunkBytes: 50 },
};

const marksOf = (hosts: Hosts, name: string): number => hosts.control.world.properties.marks.get(`raft.${name}`) ?? 0;
const filesOf = (hosts: Hosts, name: string): string[] =>
  hosts.control
    .host(name)
    .disk.fileSizes()
    .map(({ path }) => path);

/** Founds the group, and submits enough for a snapshot while a follower is down. Returns that follower. */
async function leaveBehind(hosts: Hosts): Promise<string> {
  await hosts.start(THREE, {}, true, 3);
  const absent = hosts.leader() === "n3" ? "n2" : "n3";
  hosts.control.kill(absent);
  await hosts.wait(1);
  for (let i = 0; i < 12; i++) await hosts.add(hosts.leader(), 1);
  await hosts.wait(1);
  return absent;
}

async function expectEqualStates(hosts: Hosts): Promise<void> {
  await hosts.wait(5);
  const [first, ...others] = THREE.map((name) => hosts.counters.get(name)!.readLocal((state) => state));
  expect(others).toEqual([first, first]);
  expect(first.list.length).toBe(500 + first.total);
  expect(THREE.flatMap((name) => filesOf(hosts, name)).filter((path) => /(taken|incoming).*\.tmp$/.test(path))).toEqual(
    [],
  );
}

test.each(["snapshot-chunk-read", "snapshot-block-written", "restore-slice"])(
  "a member catches up although it loses power at %s",
  (mark) =>
    withHosts(LISTING, async (hosts) => {
      const absent = await leaveBehind(hosts);
      const before = marksOf(hosts, mark);
      hosts.control.boot(absent, false);
      for (let i = 0; i < 5_000 && marksOf(hosts, mark) === before; i++) await hosts.wait(0.000_2);
      expect(marksOf(hosts, mark)).toBeGreaterThan(before);
      hosts.control.powerLoss(absent);
      hosts.control.boot(absent, false);
      await expectEqualStates(hosts);
    }),
);

test("commands that arrive during a snapshot are not in it twice after a restart", () =>
  withHosts(LISTING, async (hosts) => {
    await hosts.start(THREE, {}, true, 3);
    await hosts.on("n1", async (counter, host) => {
      for (let i = 0; i < 100; i++) {
        void counter.submit(1);
        await host.timers.sleep(300);
      }
    });
    await hosts.wait(2);
    expect(marksOf(hosts, "snapshot-slice")).toBeGreaterThan(100);
    await hosts.start(THREE, {});
    await expectEqualStates(hosts);
    expect(await hosts.add("n1", 0)).toBe(100);
  }));

test("a leader whose snapshot file is damaged takes another, and sends that", () =>
  withHosts(LISTING, async (hosts) => {
    const absent = await leaveBehind(hosts);
    const leader = hosts.leader();
    const path = filesOf(hosts, leader).find((each) => each.includes("snapshot-"))!;
    await hosts.on(leader, async (_, host) => {
      const bytes = (await readFile(host, path))!;
      bytes[2_000] ^= 1;
      await replaceFile(host, { folder: "/raft", name: path.slice("/raft/".length) }, bytes);
    });
    hosts.control.boot(absent, false);
    await expectEqualStates(hosts);
    expect([marksOf(hosts, "snapshot-unreadable") > 0, marksOf(hosts, "snapshot-damaged")]).toEqual([true, 0]);
    await hosts.start([leader], {});
    await expectEqualStates(hosts);
  }));

test("a large backup is encoded in slices, has the state of one index, and lets the commands continue", () => {
  const initial = () => ({ total: 0, ballast: [], last: 0 });
  const apply = (state, amount) => {
    if (amount === 0) state.ballast = Array.from({ length: 20_000 }, (_, i) => `${i}`.padEnd(100));
    state.last += amount;
    return (state.total += amount);
  };
  return withHosts({ members: THREE, initial, apply }, async (hosts) => {
    await hosts.start(THREE, {}, true, 3);
    await hosts.add(hosts.leader(), 0);
    // A pause takes a millisecond, so that commands are committed during the backup.
    let pauses = 0;
    const start = (host, options) => {
      const sleep = (us) => host.timers.sleep(us === 0 && ++pauses > 0 ? 1_000 : us);
      return startReplica({ ...host, timers: { ...host.timers, sleep } }, options);
    };
    const follower = hosts.leader() === "n3" ? "n2" : "n3";
    await hosts.start([follower], { start });
    const { backup, totals } = await hosts.on(follower, async (replica) => {
      const totals = [];
      pauses = 0;
      const taking = replica.backup();
      for (let i = 0; i < 10; i++) totals.push(await replica.submit(1));
      return { backup: await taking, totals };
    });
    const state = JSON.parse(new TextDecoder().decode(unwrap(decodeBackup(backup.bytes).state).state));
    expect([state.ballast.length, state.last, totals.at(-1)]).toEqual([20_000, state.total, 10]);
    expect(pauses).toBeGreaterThan(10);
  });
});
