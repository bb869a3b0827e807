/** Adding, removing and replacing members. The scenario `kv` does so under faults. */
import { describe, expect, test } from "vitest";
import { inProgram } from "../../kit/program.fixture.ts";
import { startReplica } from "../index.ts";
import { COUNTER, type Hosts, type Options, THREE, withHosts } from "./hosts.fixture.ts";

const JOIN = { join: THREE };
const failure = (code: string, text: string): object => ({ code, message: expect.stringContaining(text) });

describe.each<[string, Options]>([
  ["connections, no snapshot", {}],
  ["datagrams, snapshots", { raft: { transport: "datagrams", snapshotThresholdEntries: 2, snapshotKeepEntries: 0 } }],
])("with %s", (_, common) => {
  const withThree = (body: (hosts: Hosts) => Promise<void>, seed?: string): Promise<void> =>
    withHosts(
      { ...common, canChange: true },
      async (hosts) => {
        await hosts.start(THREE, { members: THREE }, true);
        await hosts.add("n1", 100);
        await body(hosts);
      },
      seed,
    );

  test("a group grows from one to three, restarts with its first options, and outlives its founder", () =>
    withHosts(common, async (hosts) => {
      await hosts.start(["n1"], { members: ["n1"], canChange: true }, true);
      for (let i = 0; i < 5; i++) await hosts.add("n1", 20);
      await hosts.start(["n2", "n3"], { join: ["n1"] }, true);
      expect(await hosts.add("n2", 1)).toMatchObject(failure("unavailable", 'addMember("n2")'));
      expect(await hosts.on("n1", (it) => it.addMember("n2"))).toBe(undefined);
      expect(await hosts.on("n2", (it) => it.addMember("n3"))).toBe(undefined);
      for (const name of THREE) hosts.control.kill(name);
      await hosts.start(["n1"], { members: ["n1"] });
      expect(await hosts.add("n1", 1)).toMatchObject({ code: "unavailable" });
      expect(await hosts.on("n1", (it) => it.addMember("n4"))).toMatchObject(failure("refused", "canChange"));
      await hosts.start(["n2", "n3"], { join: ["n1"] });
      expect([await hosts.add("n1", 1), hosts.membersAt("n1")]).toEqual([101, "n1 n2 n3"]);
      hosts.control.kill("n1");
      expect(await hosts.add("n3", 1)).toBe(102);
    }));

  test("a wiped founder has no vote until it is replaced, and then keeps its options", () =>
    withThree(async (hosts) => {
      expect(await hosts.on("n1", (it) => it.replaceMember("n3"))).toMatchObject(failure("refused", "present disk"));
      for (let round = 1; round <= 2; round++) {
        hosts.loseDisk("n3");
        await hosts.start(["n3"], { members: THREE });
        expect([hosts.roleOf("n3"), hosts.filesOf("n3")]).toEqual(["waiting", []]);
        expect(await hosts.on("n1", (it) => it.addMember("n3"))).toMatchObject(failure("refused", "replaceMember"));
        expect(await hosts.on("n2", (it) => it.replaceMember("n3"))).toBe(undefined);
      }
      hosts.control.kill("n2");
      await hosts.start(["n3"], { members: THREE });
      expect(await hosts.add("n3", 1)).toBe(101);
    }));

  test.each([[THREE], [["n1"]]])("a wiped founder of %j that claims to be new has no vote either", (members) =>
    withHosts({ ...common, canChange: true }, async (hosts) => {
      await hosts.start(members, { members }, true);
      for (const name of THREE.slice(members.length)) {
        await hosts.start([name], JOIN);
        await hosts.on("n1", (it) => it.addMember(name));
      }
      await hosts.add("n1", 100);
      hosts.loseDisk("n1");
      await hosts.wait(3);
      await hosts.start(["n1"], { members }, true);
      expect(await hosts.add("n1", 1)).toMatchObject(failure("unavailable", "isClusterFirst"));
      expect(await hosts.on("n2", (it) => it.replaceMember("n1"))).toBe(undefined);
      expect(await hosts.add("n1", 1)).toBe(101);
    }),
  );

  test("a founder that starts late takes its place", () =>
    withHosts({ ...common, canChange: true }, async (hosts) => {
      await hosts.start(["n1", "n2"], { members: THREE }, true);
      await hosts.add("n1", 100);
      await hosts.start(["n3"], { members: THREE }, true);
      expect(await hosts.add("n3", 1)).toBe(101);
    }));

  test("a damaged disk is erased only when it is replaced", () =>
    withThree(async (hosts) => {
      await hosts.on("n3", (_, { disk }) => disk.unlink("/raft/extent").then(() => disk.syncDir("/raft")));
      hosts.control.kill("n3");
      const before = hosts.filesOf("n3");
      await hosts.start(["n3"], { members: THREE });
      expect([hosts.roleOf("n3"), hosts.filesOf("n3")]).toEqual(["waiting", before]);
      expect(await hosts.on("n1", (it) => it.replaceMember("n3"))).toBe(undefined);
      expect(await hosts.add("n3", 1)).toBe(101);
    }));

  test("the leader and a follower remove themselves, but the last member cannot", () =>
    withThree(async (hosts) => {
      const leader = hosts.leader();
      expect(await hosts.on(leader, (it) => it.removeMember(leader))).toBe(undefined);
      await hosts.wait(0.2);
      const last = hosts.leader();
      const follower = THREE.find((name) => name !== leader && name !== last)!;
      expect(await hosts.on(follower, (it) => it.removeMember(follower))).toBe(undefined);
      expect([hosts.roleOf(leader), hosts.roleOf(follower)]).toEqual(["removed", "removed"]);
      expect(await hosts.on(last, (it) => it.removeMember(last))).toMatchObject(failure("refused", "last voter"));
      expect(await hosts.on(last, (it) => it.removeMember(leader))).toMatchObject(failure("refused", "not a member"));
      expect([await hosts.add(last, 1), hosts.membersAt(last)]).toEqual([101, last]);
    }));

  test("a removed member that restarts finds out, and returns only with an empty disk", () =>
    withThree(async (hosts) => {
      hosts.control.kill("n3");
      expect(await hosts.on("n1", (it) => it.removeMember("n3"))).toBe(undefined);
      const { term } = hosts.counters.get("n1")!.status();
      await hosts.start(["n3"], { members: THREE });
      await hosts.wait(2);
      expect(await hosts.add("n3", 1)).toMatchObject(failure("unavailable", "has been removed"));
      expect(await hosts.on("n1", (it) => it.addMember("n3"))).toMatchObject(failure("refused", "empty folder"));
      hosts.loseDisk("n3");
      await hosts.start(["n3"], JOIN);
      expect(await hosts.on("n1", (it) => it.addMember("n3"))).toBe(undefined);
      expect([await hosts.add("n3", 1), hosts.counters.get("n1")!.status().term]).toEqual([101, term]);
    }));

  test("a change that cannot work has no effect", () =>
    withThree(async (hosts) => {
      await hosts.start(["n4"], { join: ["n5"] });
      await hosts.start(["n5"], { members: ["n5"] }, true);
      const attempt = (call: "addMember" | "removeMember" | "replaceMember", name: string): Promise<unknown> =>
        hosts.on("n1", (it) => it[call](name));
      expect(await attempt("addMember", "n9")).toMatchObject(failure("unavailable", "n9 did not respond"));
      expect(await attempt("addMember", "n4")).toMatchObject(failure("refused", "waits for a group with n5"));
      expect(await attempt("addMember", "n5")).toMatchObject(failure("refused", "another group"));
      expect(await attempt("replaceMember", "n4")).toMatchObject(failure("refused", "not a member"));
      for (const name of ["", "a b", "x".repeat(256), 2, undefined])
        expect(await attempt("addMember", name as string)).toBeInstanceOf(RangeError);
      hosts.control.kill("n3");
      expect(await attempt("removeMember", "n2")).toMatchObject(failure("unavailable", "no quorum without n2"));
      await hosts.start(["n4"], JOIN);
      await hosts.start(["n3"], { members: THREE, canChange: false });
      expect(await attempt("addMember", "n4")).toMatchObject(failure("refused", "restart n3"));
      hosts.control.kill("n3");
      await hosts.wait(2);
      expect(await attempt("addMember", "n4")).toMatchObject(failure("unavailable", "n3 did not respond"));
      expect([await hosts.add("n1", 1), hosts.membersAt("n1")]).toEqual([101, "n1 n2 n3"]);
    }));

  test("concurrent changes all take effect, except one that would leave no member", () =>
    withThree(async (hosts) => {
      await hosts.start(["n4", "n5"], JOIN);
      const additions = ["n4", "n5", "n4"].map((name, i) => hosts.begin(THREE[i]!, (it) => it.addMember(name)));
      await hosts.wait(3);
      expect(additions.map(({ outcome }) => outcome)).toEqual([undefined, undefined, undefined]);
      const all = [...THREE, "n4", "n5"];
      const removals = all.map((name) => hosts.begin(name, (it) => it.removeMember(name)));
      await hosts.wait(6);
      const left = all.filter((_, i) => removals[i]!.outcome !== undefined);
      expect([await hosts.add(left[0]!, 1), hosts.membersAt(left[0]!)]).toEqual([101, left.join(" ")]);
    }));

  test("a member that was down follows a leader that it has never heard of", () =>
    withThree(async (hosts) => {
      await hosts.start(["n4", "n5"], JOIN);
      await hosts.on("n1", (it) => it.addMember("n4"));
      hosts.control.kill("n3");
      await hosts.on("n1", (it) => it.addMember("n5"));
      await hosts.on(hosts.leader(), (it) => it.transferLeadership("n5"));
      await hosts.start(["n3"], { members: THREE });
      expect([await hosts.add("n3", 1), hosts.counters.get("n3")!.leader()]).toEqual([101, "n5"]);
    }));

  test.each([0.06, 0.1, 0.13, 0.16, 0.19, 0.22, 0.25, 0.3])("a second empty disk %f s into an addition", (seconds) =>
    withThree(async (hosts) => {
      const ids = new Set<number>();
      hosts.control.world.onObservation("raft.state", (name, boot, { node, change }) => {
        if (name !== "n4" || change?.kind !== "boot") return;
        expect(ids, `boot ${boot}`).not.toContain(node);
        ids.add(node);
      });
      await hosts.start(["n4"], JOIN);
      hosts.begin("n1", (it) => it.addMember("n4"));
      await hosts.wait(seconds);
      hosts.loseDisk("n4");
      await hosts.start(["n4"], JOIN);
      if (hosts.roleOf("n4") === "waiting") await hosts.on("n2", (it) => it.replaceMember("n4"));
      expect([await hosts.add("n4", 1), hosts.membersAt("n4")]).toEqual([101, "n1 n2 n3 n4"]);
    }),
  );
});

test("a state whose bytes begin like a snapshot with a roster is restored as it is", () =>
  inProgram(async (host) => {
    const text = "\0seedbed/raft roster\0\x01 and more";
    const stateCodec = {
      encode: ([first]: string[]) => new TextEncoder().encode(first),
      decode: (bytes: Uint8Array) => [new TextDecoder().decode(bytes)],
    };
    const raft = { snapshotThresholdEntries: 1 };
    const options = { members: ["n1"], port: 1, initial: () => [text], apply: () => 0, stateCodec, raft };
    const first = await startReplica(host, options);
    await first.submit(0);
    await host.timers.sleep(500_000);
    await first.stop();
    expect(await (await startReplica(host, options)).read((state) => state)).toEqual([text]);
  }));

test.each([
  [{ join: [] }, "from 1 to 64 names"],
  [{ join: "n2" }, "options.join: expected an array"],
  [{ join: [""] }, "options.join[0]"],
  [{ join: ["n2"], members: ["n1"] }, "none together with join"],
  [{ join: ["n2"], canChange: false }, "true together with join"],
  [{ members: ["n1"], canChange: "yes" }, "a boolean"],
  [{ members: ["n1"], canChange: true, raft: { hasPreVote: false } }, "raft.hasPreVote"],
  [{ join: ["n2"], raft: { hasRepair: true } }, "raft.hasRepair"],
  [{ members: ["n2"] }, "option join"],
])("the options %j are refused", (options, message) =>
  inProgram(async (host) => {
    expect(await startReplica(host, { ...COUNTER, ...options } as never).catch(String)).toContain(message);
  }),
);
