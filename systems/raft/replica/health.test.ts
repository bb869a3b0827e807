/** The health figures and the log lines of a replica, and replicas on unusual hosts. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import type { Host } from "../../../sim/host.ts";
import { onSinglePort } from "../../kit/single-port.ts";
import { type ReplicaHealth, startReplica } from "../index.ts";
import { COUNTER, type Hosts, type Options, THREE, withHosts } from "./hosts.fixture.ts";

/** Returns options that start the replica on a changed host. */
function onHost(change: (host: Host) => Partial<Host>): Options {
  return { start: (host, options) => startReplica({ ...host, ...change(host) }, options) };
}

function logging(lines: string[]): Options {
  return onHost(({ name }) => ({ log: (message, _, level) => void lines.push(`${name} ${level} ${message}`) }));
}

function healthAt(hosts: Hosts, name: string): Promise<ReplicaHealth> {
  return hosts.on(name, (counter) => counter.health()) as Promise<ReplicaHealth>;
}

function followers(hosts: Hosts): string[] {
  return THREE.filter((name) => name !== hosts.leader());
}

test("the leader sees a member fall behind and catch up, and the figures cause no notification", () =>
  withHosts({ members: THREE }, async (hosts) => {
    await hosts.start(THREE, {}, true);
    const leader = hosts.leader();
    const [down, other] = followers(hosts) as [string, string];
    const before = await healthAt(hosts, leader);
    hosts.control.kill(down);
    for (let i = 0; i < 5; i++) await hosts.add(leader, 1);
    let notices = 0;
    await hosts.on(leader, (counter) => void counter.subscribe(() => notices++));
    await hosts.wait(3);
    const after = await healthAt(hosts, leader);
    const figuresOf = ({ members }: ReplicaHealth, name: string) => members.find((member) => member.name === name)!;
    expect([after.commit - before.commit, after.logEntries - before.logEntries, notices]).toEqual([5, 5, 1]);
    expect(after.logBytes - before.logBytes).toBeGreaterThan(5 * '{"command":1}'.length);
    expect([leader, down, other].map((name) => figuresOf(after, name).lag)).toEqual([0, 5, 0]);
    expect(figuresOf(after, down).silentUs).toBeGreaterThan(3_000_000);
    expect(figuresOf(after, other).silentUs).toBeLessThan(100_000);
    expect(figuresOf(await healthAt(hosts, other), leader)).toMatchObject({ lag: null, silentUs: expect.any(Number) });
    await hosts.start([down], {});
    expect(figuresOf(await healthAt(hosts, leader), down).lag).toBe(0);
    await hosts.on(leader, (counter) => counter.transferLeadership(other));
    await hosts.wait(1);
    expect((await healthAt(hosts, leader)).leaderChanges).toBe(before.leaderChanges + 1);
  }));

test.each([true, false])(
  "with CheckQuorum %s, an outage is logged at its start, after a minute and at its end",
  (hasCheckQuorum) => {
    const lines: string[] = [];
    return withHosts({ members: THREE, raft: { hasCheckQuorum }, ...logging(lines) }, async (hosts) => {
      await hosts.start(THREE, {}, true);
      const leader = hosts.leader();
      const [first, second] = followers(hosts) as [string, string];
      const take = (): string[] => lines.splice(0).filter((line) => line.startsWith(leader));
      await hosts.wait(10);
      expect(take()).toEqual([expect.stringContaining(`info ${leader} was elected leader in term`)]);
      hosts.control.kill(first);
      await hosts.wait(10);
      expect(take()).toEqual([expect.stringContaining(`warn ${first} has not responded for 1.`)]);
      hosts.control.kill(second);
      await hosts.wait(130);
      expect(take().filter((line) => line.includes("quorum"))).toEqual([
        expect.stringMatching(
          `warn This member has had no leader with a quorum .* No contact with ${first}, ${second}.`,
        ),
        expect.stringMatching(/error This member has had no leader with a quorum for 60.* the option restore/),
      ]);
      await hosts.start([first, second], {});
      const text = take().join("\n");
      expect(text).toMatch(/info The group has a quorum again after (129|13\d)\.\d s/);
      expect(text).toMatch(`info ${first} responds again after 14`);
    });
  },
);

test("a follower that was blocked itself reports no outage", () => {
  const lines: string[] = [];
  return withHosts({ members: THREE, ...logging(lines) }, async (hosts) => {
    await hosts.start(THREE, {}, true);
    const [follower] = followers(hosts) as [string];
    const { control } = hosts;
    const apply = () => {
      control.world.block(control.host(follower).incarnation, 3_000_000);
      return 0;
    };
    await hosts.start([follower], { apply });
    await hosts.add(hosts.leader(), 1);
    await hosts.wait(5);
    expect(lines.filter((line) => line.includes("quorum"))).toEqual([]);
  });
});

test("changes and snapshots are logged, at a limited rate", () => {
  const lines: string[] = [];
  const raft = { snapshotThresholdEntries: 2, snapshotKeepEntries: 0, hasGrowingSnapshotThreshold: false };
  return withHosts({ raft, ...logging(lines) }, async (hosts) => {
    await hosts.start(["n1"], { members: ["n1"], canChange: true }, true);
    for (let i = 0; i < 40; i++) await hosts.add("n1", 1);
    await hosts.start(["n2"], { join: ["n1"] });
    await hosts.on("n1", (counter) => counter.addMember("n2"));
    await hosts.on("n1", (counter) => counter.removeMember("n2"));
    await hosts.wait(10);
    const { snapshotIndex, snapshotBytes } = await healthAt(hosts, "n1");
    const taken = lines.filter((line) => line.startsWith("n1 info Took"));
    expect(taken).toHaveLength(11);
    expect(taken.at(-1)).toMatch(
      new RegExp(`of ${snapshotBytes} bytes at index ${snapshotIndex}. .\\d+ similar lines`),
    );
    expect(lines.filter((line) => line.startsWith("n1 info The group has changed."))).toEqual([
      "n1 info The group has changed. Voters: n1. Learners: n2.",
      "n1 info The group has changed. Voters: n1, n2.",
      "n1 info The group has changed. Voters: n1.",
    ]);
    expect(lines.join("\n")).toMatch(/n2 info Installed the leader's snapshot.*n2 warn This member has been removed/s);
  });
});

test("the manual's check allows a restart only once the other members respond and have caught up", () =>
  withHosts({ members: THREE }, async (hosts) => {
    const page = readFileSync(new URL("../../../docs/libraries/raft-operations.md", import.meta.url), "utf8");
    const source = /```js may-restart.mjs\n(.*?)```/s.exec(page)![1]!.replace("export ", "");
    const obstacles = new Function(`${source}; return obstacles;`)();
    await hosts.start(THREE, {}, true);
    const leader = hosts.leader();
    const [first, next] = followers(hosts) as [string, string];
    const check = (at: string, name: string) => hosts.on(at, (counter, host) => obstacles(host, counter, name));
    expect(await check(first, next)).toEqual([`Ask the leader, which is ${leader}.`]);
    hosts.control.kill(first);
    await hosts.wait(0.01);
    expect([await check(leader, next), await check(leader, first)]).toEqual([[`${first} does not respond.`], []]);
    await hosts.start([first], {});
    const fault = { index: 0, kind: "disk-full", effects: 0 } as const;
    const { disk } = hosts.control.host(first);
    const heal = disk.setFault({ kind: "disk-full", freeBytes: 0, shrinkBytesPerSecond: 0, fault });
    await hosts.on(leader, (counter) => counter.submit("1".repeat(20_000) as never));
    expect(await check(leader, next)).toEqual([`${first} is catching up.`]);
    heal();
    await hosts.wait(2);
    expect([await check(leader, next), await check(leader, leader)]).toEqual([[], []]);
  }));

test("a member that is stopping has a role that serves no calls", () =>
  withHosts({}, async (hosts) => {
    await hosts.start(THREE, { members: THREE }, true);
    const status = await hosts.on(hosts.leader(), (counter) => {
      void counter.stop();
      return counter.status();
    });
    expect(status).toMatchObject({ role: "stopped", leader: null, problem: "This replica has been stopped." });
  }));

test("a follower reads and writes after any incarnation, even if its ids are lower than before", () =>
  withHosts({ members: THREE }, async (hosts) => {
    await hosts.start(THREE, {}, true);
    const [follower] = followers(hosts) as [string];
    let total = 0;
    for (const incarnation of [65_535, 65_536, 2 ** 20, 2 ** 32, 1_800_000_000_000, Number.MAX_SAFE_INTEGER]) {
      await hosts.start(
        [follower],
        onHost(() => ({ boot: { incarnation, isClusterFirst: false } })),
      );
      expect(await hosts.add(follower, 1)).toBe(++total);
      expect(await hosts.on(follower, (counter) => counter.read((state) => state.total))).toBe(total);
      // Make the leader forget some ids of the first boot, which has the highest ids.
      for (let i = 0; incarnation === 65_535 && i < 5; i++)
        await hosts.on(follower, (counter) => Promise.all(Array.from({ length: 1_000 }, () => counter.submit(0))));
    }
  }));

test("a missing address is named, whichever side lacks it", () =>
  withHosts({}, async (hosts) => {
    const lines: string[] = [];
    const lacking = onHost(() => ({ hasAddress: () => false, log: (message) => void lines.push(message) }));
    await hosts.start(["n1"], { members: ["n1"], canChange: true, ...lacking }, true);
    const error = (await hosts.on("n1", (counter) => counter.addMember("n3"))) as Error;
    expect(error.message).toMatch(/^The group has not changed. n1 has no address for n3. Give .* setPeer.$/);
    await hosts.start(["n2"], { join: ["n1"], ...lacking });
    await hosts.on("n1", (counter) => counter.addMember("n2"));
    expect(lines.filter((line) => line.startsWith("n2 has no address for n1."))).toHaveLength(1);
  }));

test("on a host of onSinglePort, connections are refused, and datagrams work", () =>
  withHosts({}, async (hosts) => {
    const members = THREE.map((name) => `${name}:7100`);
    const start: Options["start"] = async (real, options) => {
      const host = onSinglePort(real, { port: 7100, name: `${real.name}:7100`, cluster: "test" });
      await expect(startReplica(host, { ...COUNTER, members })).rejects.toThrow(/transport: "datagrams"/);
      return startReplica(host, options);
    };
    await hosts.start(THREE, { members, raft: { transport: "datagrams" }, start }, true);
    expect(await hosts.add("n2", 4)).toBe(4);
  }));

test.each([{}, { snapshotThresholdEntries: 1, snapshotKeepEntries: 0 }])("a new member logs only names: %j", (raft) => {
  const lines: string[] = [];
  return withHosts({ canChange: true, raft, ...logging(lines) }, async (hosts) => {
    await hosts.start(THREE, { members: THREE }, true);
    await hosts.start(["n4", "n5"], { join: THREE });
    for (const name of ["n4", "n5"]) await hosts.on("n1", (counter) => counter.addMember(name));
    await hosts.wait(1);
    expect(lines.filter((line) => /member \d|undefined/.test(line))).toEqual([]);
    expect(lines).toContain("n5 info The group has changed. Voters: n1, n2, n3, n4, n5.");
  });
});
