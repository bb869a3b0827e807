import { expect, test } from "vitest";
import { inProgram } from "../../kit/program.fixture.ts";
import { type AppliedEvent, startReplica } from "../index.ts";
import { type Hosts, type Options, THREE, withHosts } from "./hosts.fixture.ts";

const MB = 1_000_000;
/** The time for which a state of 100 MB in small records blocks a real process. */
const BLOCK_US = 2_500_000;
const SLOW = { latency: { shape: "constant", minUs: 25_000, meanUs: 25_000 } } as const;

type Pause = { readonly name: string; readonly fromUs: number };

/**
 * A counter with ballast: a negative command sets the size of the state. Encoding a state with ballast blocks the
 * simulated thread for `blockUs`. With `isHidden`, the ballast exists only in the encoding.
 */
function ballasted(hosts: Hosts, name: string, pauses: Pause[], blockUs: number, isHidden = false): Options {
  const stateOf = (total: number, bytes: number) => ({ total, bytes, ballast: new Uint8Array(isHidden ? 0 : bytes) });
  return {
    initial: () => stateOf(0, 0),
    apply: (state, amount) => {
      if (amount < 0) Object.assign(state, stateOf(state.total, -amount));
      else state.total += amount;
      return state.total;
    },
    stateCodec: {
      encode: ({ total, bytes }) => {
        if (bytes > 0) {
          pauses.push({ name, fromUs: hosts.control.nowUs });
          hosts.control.world.block(hosts.control.host(name).incarnation, blockUs);
        }
        return new Uint8Array(Object.assign(new Float64Array(2 + bytes / 8), [total, bytes]).buffer);
      },
      decode: (data) => stateOf(...new Float64Array(data.slice(0, 16).buffer)),
    },
  };
}

/** Founds a group whose state has `bytes`, and returns the list to which its snapshots are added. */
async function found(hosts: Hosts, members, { bytes = 4_200_000, blockUs = BLOCK_US, isHidden = false, raft = {} }) {
  const pauses: Pause[] = [];
  const optionsOf = (name: string) => ({ ...ballasted(hosts, name, pauses, blockUs, isHidden), raft });
  for (const name of members) await hosts.start([name], { ...optionsOf(name), members, canChange: true }, true);
  await hosts.wait(2);
  await hosts.add("n1", -bytes);
  return { pauses, join: (name: string) => hosts.start([name], { ...optionsOf(name), join: members }) };
}

/** Submits `perSecond` commands at a host from now on. Returns the list to which their errors are added. */
function write(hosts: Hosts, name: string, perSecond: number): unknown[] {
  const errors: unknown[] = [];
  hosts.begin(name, async (counter, host) => {
    for (; ; await host.timers.sleep(100_000))
      for (let i = 0; i < perSecond / 10; i++) counter.submit(1).catch((error) => errors.push(error));
  });
  return errors;
}

async function submitMany(hosts: Hosts, count: number): Promise<void> {
  for (let left = count; left > 0; left -= 2_000)
    await hosts.on("n1", (counter) =>
      Promise.all(Array.from({ length: Math.min(left, 2_000) }, () => counter.submit(1))),
    );
}

const termOf = (hosts: Hosts): number => hosts.counters.get("n1")!.status().term;
const marksOf = (hosts: Hosts, name: string): number => hosts.control.world.properties.marks.get(name) ?? 0;
const OFTEN = { snapshotThresholdEntries: 200, snapshotKeepEntries: 20 };

test.each([
  { members: THREE, raft: OFTEN },
  { members: THREE, raft: { ...OFTEN, transport: "datagrams" } },
  { members: [...THREE, "n4", "n5"], raft: OFTEN },
])("members take turns, and only handovers change the term: %j", ({ members, raft }) =>
  withHosts({}, async (hosts) => {
    const { pauses } = await found(hosts, members, { raft });
    const term = termOf(hosts);
    const errors = members.map((name) => write(hosts, name, 10));
    await hosts.wait(40);
    for (const name of members) expect(pauses.filter((pause) => pause.name === name).length).toBeGreaterThan(1);
    for (const [i, { fromUs }] of pauses.slice(1).entries())
      expect(fromUs - pauses[i].fromUs).toBeGreaterThan(BLOCK_US);
    expect(marksOf(hosts, "raft.snapshot-turn-as-leader")).toBe(0);
    expect(termOf(hosts) - term).toBe(marksOf(hosts, "raft.snapshot-handover"));
    expect(errors.flat()).toEqual([]);
  }),
);

test.each([
  { what: "two members", members: ["n1", "n2"] },
  { what: "a member that is down", members: THREE, isOneDown: true },
])("a group that cannot spare a voter keeps its leader: $what", ({ members, isOneDown }) =>
  withHosts({}, async (hosts) => {
    const { pauses } = await found(hosts, members, { raft: OFTEN });
    if (isOneDown) hosts.control.kill(hosts.leader() === "n3" ? "n2" : "n3");
    const term = termOf(hosts);
    const errors = write(hosts, "n1", 20);
    await hosts.wait(40);
    expect(pauses.length).toBeGreaterThan(3);
    expect([termOf(hosts), errors]).toEqual([term, []]);
  }),
);

test("a member's own snapshot does not use up the timeout of its calls", () =>
  withHosts({}, async (hosts) => {
    const { pauses } = await found(hosts, THREE, { raft: OFTEN, blockUs: 6_000_000 });
    const errors = THREE.map((name) => write(hosts, name, 10));
    await hosts.wait(30);
    expect(pauses.length).toBeGreaterThan(2);
    expect(errors.flat()).toEqual([]);
  }));

test("a member that stays silent after its announced pause of 9 s keeps its turn, but not forever", () =>
  withHosts({}, async (hosts) => {
    const { pauses } = await found(hosts, THREE, { raft: OFTEN });
    write(hosts, hosts.leader(), 10);
    while (pauses.length < 1) await hosts.wait(0.5);
    hosts.control.kill(pauses[0].name);
    await hosts.wait(20);
    expect(pauses.length).toBe(1);
    await hosts.wait(12);
    expect(pauses.length).toBeGreaterThan(1);
  }));

test("a first snapshot whose size cannot be foreseen causes no election", () =>
  withHosts({}, async (hosts) => {
    const { pauses } = await found(hosts, THREE, { raft: OFTEN, isHidden: true });
    const term = termOf(hosts);
    const errors = write(hosts, "n1", 20);
    await hosts.wait(15);
    expect([pauses.length, termOf(hosts), errors]).toEqual([3, term, []]);
  }));

test("a leader that crashes during its announced pause is replaced", () =>
  withHosts({}, async (hosts) => {
    const { pauses } = await found(hosts, THREE, { raft: OFTEN });
    const leader = hosts.leader();
    const absent = leader === "n3" ? "n2" : "n3";
    hosts.control.pause(absent);
    write(hosts, leader, 50);
    while (pauses.at(-1)?.name !== leader) await hosts.wait(0.5);
    hosts.control.kill(leader);
    hosts.control.resume(absent);
    await hosts.wait(15);
    expect(hosts.leader()).toBeDefined();
  }));

test.each([
  { raft: {}, count: 1 },
  { raft: { snapshotThresholdEntries: 10_000 }, count: 2 },
  { raft: { snapshotThresholdBytes: 400_000 }, count: 2 },
])("thresholds grow with the state, unless the user sets them: %j", ({ raft, count }) =>
  withHosts({}, async (hosts) => {
    const { pauses } = await found(hosts, ["n1"], { raft, bytes: 8 * MB, blockUs: 0 });
    await submitMany(hosts, 23_000);
    expect(pauses.length).toBe(count);
  }),
);

test.each([
  { members: ["n1"], perSecond: 2_500, bytes: 8 * MB, raft: {} },
  { members: THREE, perSecond: 400, bytes: 20 * MB, raft: { snapshotThresholdEntries: 2_000 } },
])("a member joins over a round trip of 50 ms with one snapshot: %j", ({ members, perSecond, bytes, raft }) =>
  withHosts({}, async (hosts) => {
    const { network } = hosts.control;
    for (const name of members) {
      network.setLink(name, "n4", SLOW);
      network.setLink("n4", name, SLOW);
    }
    const { join } = await found(hosts, members, { raft, bytes, blockUs: 600_000 });
    await submitMany(hosts, (raft.snapshotThresholdEntries ?? 10_000) + 100);
    await hosts.wait(5);
    await join("n4");
    const errors = write(hosts, "n1", perSecond);
    hosts.begin("n1", (counter) => counter.addMember("n4"));
    for (let second = 0; second < 60 && hosts.roleOf("n4") !== "follower"; second++) await hosts.wait(1);
    expect([hosts.roleOf("n4"), marksOf(hosts, "raft.snapshot-sent"), errors]).toEqual(["follower", 1, []]);
  }),
);

test.each([
  { name: "n4", what: "new", bytesPerSecond: 50_000, seconds: 65 },
  { name: "n3", what: "lagging", bytesPerSecond: 50_000, seconds: 65 },
  { name: "n4", what: "new", bytesPerSecond: 20_000, seconds: 200 },
  { name: "n3", what: "lagging", bytesPerSecond: 20_000, seconds: 200 },
])(
  "a $what member gets 2 MB within $seconds s at $bytesPerSecond bytes a second",
  ({ name, bytesPerSecond, seconds }) =>
    withHosts({}, async (hosts) => {
      const { control } = hosts;
      const raft = { snapshotThresholdEntries: 20, snapshotKeepEntries: 2 };
      const { join } = await found(hosts, THREE, { raft, bytes: 2 * MB, blockUs: 0 });
      if (name === "n3") control.kill(name);
      await hosts.wait(2);
      await submitMany(hosts, 30);
      for (const peer of THREE) if (peer !== name) control.network.setLink(peer, name, { bytesPerSecond });
      await join(name);
      if (name === "n4") hosts.begin("n1", (counter) => counter.addMember(name));
      await hosts.wait(seconds);
      expect(hosts.counters.get(name)!.status().applied).toBeGreaterThan(30);
    }),
);

test("the leader keeps its log and its role for a new member that is blocked by installing a snapshot", () =>
  withHosts({}, async (hosts) => {
    const { join } = await found(hosts, THREE, { raft: OFTEN, blockUs: 0 });
    await join("n4");
    const errors = write(hosts, "n1", 200);
    await hosts.wait(3);
    hosts.begin("n1", (counter) => counter.addMember("n4"));
    const { disk } = hosts.control.host("n4");
    while (!disk.fileSizes().some(({ path }) => path.includes("snapshot-"))) await hosts.wait(0.001);
    hosts.control.pause("n4");
    await hosts.wait(4);
    hosts.control.resume("n4");
    await hosts.wait(2);
    expect([hosts.membersAt("n1"), marksOf(hosts, "raft.snapshot-sent"), errors]).toEqual(["n1 n2 n3 n4", 1, []]);
  }));

const LIMITED = { snapshotThresholdEntries: 20, snapshotKeepEntries: 2, snapshotBytesMax: 80_000 };

test("the size limit is announced, refuses a change at every member, and lifts when the state shrinks", () =>
  withHosts({}, async (hosts) => {
    const { join } = await found(hosts, THREE, { raft: LIMITED, bytes: 48_000, blockUs: 0 });
    await submitMany(hosts, 20);
    await hosts.wait(1);
    expect([marksOf(hosts, "raft.snapshot-near-limit"), marksOf(hosts, "raft.snapshot-oversized")]).toEqual([3, 0]);
    await hosts.add("n1", -88_000);
    await submitMany(hosts, 20);
    await join("n4");
    expect(marksOf(hosts, "raft.snapshot-oversized")).toBe(3);
    await hosts.add("n1", -8_000);
    // The snapshot still has the old size, and the refusal makes the members take another.
    const follower = THREE.find((name) => name !== hosts.leader())!;
    const refusal = await hosts.on(follower, (counter) => counter.addMember("n4"));
    expect(refusal).toMatchObject({ code: "refused", message: expect.stringContaining("too large to send") });
    await hosts.wait(2);
    expect(await hosts.on(follower, (counter) => counter.addMember("n4"))).toBeUndefined();
  }));

test("an oversized snapshot is not sent, and the member that lags catches up when the state has shrunk", () =>
  withHosts({}, async (hosts) => {
    await found(hosts, THREE, { raft: LIMITED, bytes: 88_000, blockUs: 0 });
    const absent = hosts.leader() === "n3" ? "n2" : "n3";
    hosts.control.kill(absent);
    await submitMany(hosts, 30);
    hosts.control.boot(absent, false);
    await hosts.wait(5);
    expect(marksOf(hosts, "raft.snapshot-sent")).toBe(0);
    await hosts.add("n1", -8_000);
    await hosts.wait(35);
    expect(await hosts.add(absent, 1)).toBe(31);
  }));

test("a stalled listener delays no other, and gets a notice in place of the commands beyond its backlog", () =>
  inProgram(async (host) => {
    const replica = await startReplica(host, { members: ["n1"], port: 1, initial: () => [], apply: () => null });
    await replica.read(() => null);
    let resume = (): void => {};
    const stall = new Promise<void>((resolve) => (resume = resolve));
    const slow: AppliedEvent<unknown, null>[] = [];
    let count = 0;
    replica.onApplied(({ index, isSnapshot }) => slow.push({ index, isSnapshot } as never) && stall);
    replica.onApplied(() => count++);
    for (let i = 0; i < 12; i++) await replica.submit("x".repeat(8_388_608));
    expect([slow.length, count]).toEqual([1, 12]);
    resume();
    await host.timers.sleep(1_000);
    expect(slow.slice(9)).toEqual([{ index: replica.status().applied, isSnapshot: true }]);
  }));
