/** Versions of a replica's state machine, and the detection of commands that threw on only some members. */
import { expect, test } from "vitest";
import { backUpFolder, type ReplicaBackup, type ReplicaStatus, startReplica } from "../index.ts";
import { COUNTER, type Hosts, type Options, THREE, withHosts } from "./hosts.fixture.ts";

const GROUP = { members: THREE, canChange: true };
const OFTEN = { snapshotThresholdEntries: 4, snapshotKeepEntries: 1 };

/** Code in which each migration multiplies the total by 10, and a command adds its amount plus the group's version. */
function release(version: number): Options {
  return {
    version,
    upgrade: (state) => void (state.total *= 10),
    apply: (state, amount, context) => (state.total += amount + context.version),
  };
}

const STRICT: Options = {
  apply: (state, amount) => {
    if (amount < 0) throw new Error("unknown command");
    return (state.total += amount);
  },
};

function statusOf(hosts: Hosts, name: string): ReplicaStatus {
  return hosts.counters.get(name)!.status();
}

function fieldOf(hosts: Hosts, field: keyof ReplicaStatus): unknown[] {
  return THREE.map((name) => statusOf(hosts, name)[field]);
}

function read(hosts: Hosts, name: string): Promise<unknown> {
  return hosts.on(name, (counter) => counter.read(({ total }) => total));
}

async function addZeros(hosts: Hosts, name: string): Promise<void> {
  for (let i = 0; i < 12; i++) await hosts.add(name, 0);
}

test("the group moves to the lowest version of its voters, and migrates once for each version", () =>
  withHosts(GROUP, async (hosts) => {
    await hosts.start(THREE, {}, true);
    await hosts.start(["n1"], release(3));
    await hosts.start(["n2"], release(2));
    expect([await hosts.add("n1", 1), fieldOf(hosts, "version")]).toEqual([1, [0, 0, 0]]);
    await hosts.start(["n3"], release(3));
    expect([await hosts.add("n1", 1), fieldOf(hosts, "version")]).toEqual([103, [2, 2, 2]]);
    await hosts.start(THREE, release(2));
    expect(await read(hosts, "n3")).toBe(103);
  }));

test("without a version, an optional third parameter of apply keeps its default", () =>
  withHosts(GROUP, async (hosts) => {
    await hosts.start(THREE, { apply: (state, amount, factor = 2) => (state.total += amount * factor) }, true);
    expect(await hosts.add("n1", 3)).toBe(6);
  }));

test("a new group starts at its founders' version, without a migration", () =>
  withHosts(GROUP, async (hosts) => {
    await hosts.start(THREE, { ...release(2), initial: () => ({ total: 1 }) }, true);
    expect([await hosts.add("n1", 0), fieldOf(hosts, "version")]).toEqual([3, [2, 2, 2]]);
  }));

test.each([
  ["an entry", {}],
  ["its own snapshot", OFTEN],
])("a member that is rolled back halts at %s, and recovers with newer code", (_, raft) =>
  withHosts({ ...GROUP, raft }, async (hosts) => {
    await hosts.start(THREE, release(1), true);
    await hosts.start(THREE, release(2));
    await addZeros(hosts, "n1");
    await hosts.start(["n3"], release(1));
    const problem = expect.stringMatching(/at version 2, but its code has only version 1/);
    expect(statusOf(hosts, "n3")).toMatchObject({ role: "refused", leader: null, problem });
    expect(await read(hosts, "n3")).toMatchObject({ code: "unavailable", message: problem });
    const files = hosts.filesOf("n3");
    await addZeros(hosts, "n1");
    expect(hosts.filesOf("n3")).toEqual(files);
    const total = await hosts.on("n3", async (counter, host) => {
      await counter.stop();
      const next = await startReplica(host, { ...COUNTER, ...GROUP, raft, ...release(2) } as never);
      return next.read((state) => (state as { total: number }).total);
    });
    expect(total).toBe(48);
  }),
);

test.each([
  ["the log", {}],
  ["a snapshot", OFTEN],
])(
  "a joiner with older code is refused. If rolled back later, it halts on %s, never decodes the state, and gets no vote",
  (_, raft) =>
    withHosts({ raft }, async (hosts) => {
      await hosts.start(THREE, { ...GROUP, ...release(1) }, true);
      await hosts.start(THREE, { ...GROUP, ...release(2) });
      await addZeros(hosts, "n1");
      const stateCodec = {
        encode: (state: unknown) => new TextEncoder().encode(JSON.stringify(state)),
        decode: (bytes: Uint8Array) => {
          const state = JSON.parse(new TextDecoder().decode(bytes));
          return state.total === 0 ? state : expect.fail("The old codec has received a newer state.");
        },
      };
      const old = { join: THREE, ...release(1), ...(raft === OFTEN && { stateCodec }) };
      await hosts.start(["n4"], old);
      const refusal = { code: "refused", message: expect.stringMatching(/n4 has code of version 1.* version, 2/) };
      expect(await hosts.on("n1", (counter) => counter.addMember("n4"))).toMatchObject(refusal);
      expect([hosts.roleOf("n4"), hosts.membersAt("n1")]).toEqual(["waiting", "n1 n2 n3"]);
      await hosts.start(["n4"], { join: THREE, ...release(2) });
      const adding = hosts.begin("n1", (counter) => counter.addMember("n4"));
      while (hosts.roleOf("n4") === "waiting") await hosts.wait(0.0001);
      await hosts.start(["n4"], old, false, 6);
      expect(adding.outcome).toMatchObject({ code: "indeterminate" });
      expect([hosts.roleOf("n4"), hosts.membersAt("n1")]).toEqual(["refused", "n1 n2 n3 n4?"]);
      await hosts.start(["n4"], { join: THREE, ...release(2) });
      expect([await read(hosts, "n4"), hosts.membersAt("n1")]).toEqual([24, "n1 n2 n3 n4"]);
    }),
);

test("a restored group starts at the backup's version, which older code can neither back up nor restore", () =>
  withHosts(GROUP, async (hosts) => {
    await hosts.start(THREE, release(1), true);
    await hosts.add("n1", 1);
    await hosts.start(THREE, release(2));
    const backUp = (version: number): Promise<unknown> =>
      hosts.on("n1", async (counter, host) => {
        await counter.stop();
        return backUpFolder(host, { ...COUNTER, ...release(version) });
      });
    expect(await backUp(1)).toMatchObject({ code: "refused", message: expect.stringMatching(/code of version 2/) });
    const { bytes: restore } = (await backUp(2)) as ReplicaBackup;
    for (const name of THREE) hosts.loseDisk(name);
    let refusal: unknown;
    const start = ((host, options) =>
      startReplica(host, options).catch((error) => (refusal = error))) as typeof startReplica;
    await hosts.start(["n1"], { ...release(1), restore, start }, true);
    expect([String(refusal), hosts.filesOf("n1")]).toEqual([expect.stringMatching(/RangeError.*at least 2/), []]);
    await hosts.start(THREE, { ...release(3), restore }, true);
    expect([await read(hosts, "n2"), fieldOf(hosts, "version")]).toEqual([200, [3, 3, 3]]);
  }));

test("a voter that is rolled back between its report and the entry halts, and the others move", () =>
  withHosts(GROUP, async (hosts) => {
    await hosts.start(THREE, {}, true);
    const [follower, ...others] = THREE.toSorted((a, b) => Number(a === hosts.leader()) - Number(b === hosts.leader()));
    // The leader's trial of the migration shows that all voters have reported.
    let hasReported = false;
    for (const name of others) await hosts.start([name], { version: 1, upgrade: () => void (hasReported = true) });
    await hosts.start([follower!], { version: 1 }, false, 0);
    while (!hasReported) await hosts.wait(0.0001);
    expect(statusOf(hosts, follower!).version).toBe(0);
    await hosts.start([follower!], {});
    expect([hosts.roleOf(follower!), await hosts.add(others[0]!, 1)]).toEqual(["refused", 1]);
  }));

test("a migration that throws in the leader's trial leaves the group serving, and can be rolled back", () =>
  withHosts(GROUP, async (hosts) => {
    await hosts.start(THREE, {}, true);
    await hosts.add("n1", 1);
    await hosts.start(THREE, { version: 1, upgrade: (state) => expect.fail(`total ${(state.total = 7)}`) });
    expect([await hosts.add("n1", 1), fieldOf(hosts, "version")]).toEqual([2, [0, 0, 0]]);
    await hosts.start(THREE, {});
    expect(await hosts.add("n1", 1)).toBe(3);
  }));

test("a member whose migration throws at the entry halts, and stores no half-migrated state", () =>
  withHosts({ ...GROUP, raft: OFTEN }, async (hosts) => {
    await hosts.start(THREE, {}, true);
    await hosts.add("n1", 1);
    const [follower, ...others] = THREE.toSorted((a, b) => Number(a === hosts.leader()) - Number(b === hosts.leader()));
    for (const name of others) await hosts.start([name], release(1));
    await hosts.start([follower!], { version: 1, upgrade: (state) => expect.fail(`total ${(state.total = 7)}`) });
    expect(statusOf(hosts, follower!).problem).toMatch(/upgrade threw on the way from version 0 to 1: "total 7"/);
    await hosts.start([follower!], release(1));
    expect(await read(hosts, follower!)).toBe(10);
  }));

test.each([{ version: -1 }, { version: 1.5 }, { version: 65_536 }, { upgrade: () => {} }, { version: 1, upgrade: 1 }])(
  "the options %o are refused",
  (options) =>
    withHosts(GROUP, async (hosts) => {
      await hosts.start(THREE, {}, true);
      const other = { ...COUNTER, ...GROUP, port: 7001, folder: "/other", ...options };
      expect(await hosts.on("n1", (_, host) => startReplica(host, other as never))).toBeInstanceOf(RangeError);
    }),
);

test("all members report a command that threw on one, until that member has applied it again", () =>
  withHosts(GROUP, async (hosts) => {
    await hosts.start(["n3"], STRICT, true);
    await hosts.start(["n1", "n2"], {}, true);
    await hosts.add("n1", -30);
    await hosts.wait(0.2);
    const names = fieldOf(hosts, "divergence").map((text) => /that of (.*?):/.exec(String(text))?.[1]);
    expect(names).toEqual(["n3", "n3", "n1, n2"]);
    await hosts.start(["n3"], {});
    await hosts.wait(2);
    expect(fieldOf(hosts, "divergence")).toEqual([null, null, null]);
  }));

test("a difference that is in a snapshot is reported again after restarts", () =>
  withHosts({ ...GROUP, raft: { snapshotThresholdEntries: 1 } }, async (hosts) => {
    await hosts.start(["n3"], STRICT, true);
    await hosts.start(["n1", "n2"], {}, true);
    await hosts.add("n3", -30);
    await hosts.wait(1);
    await hosts.start(THREE, {});
    await hosts.wait(2);
    expect(fieldOf(hosts, "divergence")).not.toContain(null);
  }));

test("commands that throw everywhere raise no alarm, despite restarts and snapshots", () =>
  withHosts({ ...GROUP, ...STRICT, raft: OFTEN }, async (hosts) => {
    await hosts.start(THREE, {}, true);
    const alarms: unknown[] = [];
    for (const name of THREE) {
      hosts.control.kill(name);
      await hosts.wait(2);
      for (let i = 0; i < 9; i++) await hosts.add(hosts.leader(), (i % 3) - 1);
      await hosts.start([name], {});
      alarms.push(...fieldOf(hosts, "divergence"));
    }
    expect([new Set(alarms), await read(hosts, "n1")]).toEqual([new Set([null]), 9]);
  }));
