/**
 * What a replica refuses, and its commands across a change of leader. docs/libraries/replication.md runs it in a
 * campaign.
 */
import { expect, test } from "vitest";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import { inProgram } from "../kit/program.fixture.ts";
import { commandBytesMax, RAFT_DEFAULTS } from "./options.ts";
import { type Replica, type ReplicaOptions, startReplica } from "./index.ts";
import { toJson } from "./replica-json.ts";

type Log = Replica<string[], string, number>;
type Group = {
  readonly control: Control;
  /** Runs a call on a member for some seconds, and returns its result or its error. */
  on(name: string, call: (log: Log) => unknown): Promise<unknown>;
};

const MEMBERS = ["n1", "n2", "n3"];

function withGroup(raft: ReplicaOptions<never, never, never>["raft"], body: (group: Group) => Promise<void>) {
  return withNodeEngine({ isCheckingClaims: true }, async (engine) => {
    const control = new Control({ seed: "replica", engine });
    control.network.limitDatagrams(({ sizeBytes }) => expect.fail(`a datagram of ${sizeBytes} bytes`));
    const logs = new Map<string, Log>();
    const apply = (lines: string[], line: string): number => {
      if (line === "") throw new Error("empty line");
      if (line === "NaN") return lines.push(Number.NaN as never);
      if (line === "clear") return lines.splice(0).length;
      return lines.push(line.slice(0, 5));
    };
    for (const name of MEMBERS) {
      const options = { members: MEMBERS, port: 1, initial: () => [], apply, raft };
      control.addHost({ name, program: async (host) => void logs.set(name, await startReplica(host, options)) });
      control.boot(name, true);
    }
    await control.run(2_000_000);
    const on: Group["on"] = async (name, call) => {
      let outcome: unknown = "pending";
      const keep = (value: unknown): void => void (outcome = value);
      const run = (): void => void Promise.resolve(call(logs.get(name)!)).then(keep, keep);
      const owner = control.host(name).incarnation;
      control.world.at(control.nowUs, { owner, kind: { name: "call", sync: false, run } });
      for (let i = 0; i < 60 && outcome === "pending"; i++) await control.run(control.nowUs + 100_000);
      return outcome;
    };
    await body({ control, on });
    expect(control.world.properties.uncaught).toEqual([]);
  });
}

test("on datagrams, the largest commands fit in UDP and a larger one is refused", () =>
  withGroup({ ...RAFT_DEFAULTS }, async ({ on }) => {
    const envelope = toJson({ from: 1, number: 2 ** 32, command: "" }).length;
    const largest = "x".repeat(commandBytesMax(RAFT_DEFAULTS) - envelope);
    for (const [i, name] of MEMBERS.entries()) expect(await on(name, (log) => log.submit(largest))).toBe(i + 1);
    expect(await on("n1", (log) => log.submit(`${largest}x`))).toMatchObject({ code: "too-large" });
    const batch = Array.from({ length: 300 }, () => "y".repeat(975));
    expect(await on("n1", (log) => Promise.all(batch.map((line) => log.submit(line))))).toHaveLength(300);
  }));

test("an error of apply goes to the caller, and a read returns a copy", () =>
  withGroup({}, async ({ on }) => {
    expect(await on("n2", (log) => log.submit(""))).toMatchObject({ message: "empty line" });
    const before = await on("n2", (log) => log.read((lines) => lines));
    expect([await on("n2", (log) => log.submit("a")), before]).toEqual([1, []]);
  }));

test("a command for a leader that is cut off takes effect once under the next; the old leader cannot tell", () =>
  withGroup({}, async ({ control, on }) => {
    const leader = (await on("n1", (log) => log.leader())) as string;
    const others = MEMBERS.filter((name) => name !== leader);
    const pairs = others.flatMap((other) => [[leader, other] as const, [other, leader] as const]);
    control.network.addRule({ pairs, props: { block: true }, fault: null });
    let stranded: Promise<unknown> | undefined;
    await on(leader, (log) => void (stranded = log.submit("lost").catch((error: unknown) => error)));
    expect(await on(others[0]!, (log) => log.submit("moved"))).toBe(1);
    expect(await on(leader, () => stranded)).toMatchObject({ code: "indeterminate" });
    expect(await on(leader, (log) => log.submit("late"))).toMatchObject({ code: "unavailable" });
    expect(await on(others[1]!, (log) => log.read((lines) => lines))).toEqual(["moved"]);
  }));

test.each([new Map(), { at: new Date(0) }, [Number.NaN], [undefined], { big: 1n }])("%o is not JSON data", (value) => {
  expect(() => toJson({ value })).toThrow("must be JSON data");
});

test("a state that cannot be stored postpones snapshots, also after a restart, until it is repaired", () =>
  withGroup({ snapshotThresholdEntries: 2 }, async ({ control, on }) => {
    const taken = (): number => control.world.properties.marks.get("raft.snapshot-taken") ?? 0;
    for (const line of ["NaN", "a", "b"]) await on("n1", (log) => log.submit(line));
    const atFounding = taken();
    for (const name of MEMBERS) control.kill(name);
    for (const name of MEMBERS) control.boot(name);
    await control.run(control.nowUs + 2_000_000);
    expect(await on("n2", (log) => log.submit("clear"))).toBe(3);
    expect(taken()).toBe(atFounding);
    await control.run(control.nowUs + 11_000_000);
    expect(taken()).toBe(atFounding + 3);
  }));

test("a follower waits for no heartbeat, and forwards each large command once", () =>
  withGroup({}, async ({ control, on }) => {
    const follower = (await on("n1", (log) => log.leader())) === "n1" ? "n2" : "n1";
    const startUs = control.nowUs;
    const endUs = await on(follower, async (log) => {
      for (let i = 0; i < 10; i++) await log.submit("a");
      return control.nowUs;
    });
    expect(endUs).toBeLessThan(startUs + 200_000);
    let forwards = 0;
    control.world.onObservation(
      "raft.turn",
      (_host, _boot, { input }) => (forwards += Number(input.kind === "submit")),
    );
    const lines = Array.from({ length: 8 }, () => "x".repeat(500_000));
    expect(await on(follower, (log) => Promise.all(lines.map(log.submit)))).toHaveLength(8);
    expect(forwards).toBe(8);
  }));

const ALONE = { members: ["n1"], port: 1, initial: () => ({}), apply: () => null, raft: { heartbeatUs: undefined } };

test("large commands bring on a snapshot", () =>
  inProgram(async (host, control) => {
    const replica = await startReplica(host, ALONE);
    for (let i = 0; i < 18; i++) await replica.submit("x".repeat(1_000_000));
    expect(control.world.properties.marks.get("raft.snapshot-taken")).toBe(1);
  }));

test.each([
  [{ members: "n1" }, "members: expected an array"],
  [{ apply: async () => 1 }, "synchronous"],
  [{ initial: () => 0 }, "an object that apply can change"],
  [{ stateCodec: { encode: JSON.stringify, decode: JSON.parse } }, "Uint8Array"],
  [{ raft: { transport: "udp" } }, "raft.transport"],
  [{ port: 2 }, "not yet in use"],
])("a second replica with %o is refused", (change, message) =>
  inProgram(async (host) => {
    await startReplica(host, ALONE);
    expect(await startReplica(host, { ...ALONE, ...change }).catch(String)).toContain(message);
  }),
);

test("results that cannot be copied and reordered members are explained", () =>
  inProgram(async (host) => {
    const replica = await startReplica(host, { ...ALONE, apply: () => Symbol() });
    expect(await replica.submit(1).catch(String)).toContain("was applied");
    expect(await replica.read(() => Promise.reject()).catch(String)).toContain("synchronous");
    const moved = await startReplica({ ...host, boot: { incarnation: 2 } }, { ...ALONE, members: ["n2", "n1"] });
    expect(await moved.submit(1).catch(String)).toMatch(/belongs to node 1.*reordered/);
  }));

test("only the leader transfers its leadership, and only to another member", () =>
  withGroup({}, async ({ on }) => {
    const leader = (await on("n1", (log) => log.leader())) as string;
    const other = MEMBERS.find((name) => name !== leader)!;
    expect(await on(other, (log) => log.transferLeadership(leader))).toBe(false);
    expect(await on(leader, (log) => ["n9", leader, other].map(log.transferLeadership))).toEqual([false, false, true]);
    expect(await on(leader, (log) => log.submit("a").then(log.leader))).toBe(other);
  }));

test("a trace names the kind of each note between members", () =>
  withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "notes", engine, isTracing: true });
    const options = { ...ALONE, members: MEMBERS, raft: { transport: "datagrams" } } as const;
    for (const name of MEMBERS) {
      control.addHost({ name, program: async (host) => void (await startReplica(host, options)) });
      control.boot(name, true);
    }
    await control.run(500_000);
    const types = control.world.traceRecords.flatMap(({ action, data }) =>
      action === "net.send" ? data!["type"] : [],
    );
    expect(types).toContain("hello-note");
    expect(types).not.toContain("forward");
  }));
