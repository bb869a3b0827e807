/** Each path of the store once, on a small cluster. The scenarios `ranges*` run them together and under faults. */
import { expect, test } from "vitest";
import { BLOB } from "../kit/shape.ts";
import { type Client, type Cluster, COUNTERS, withCluster } from "./cluster.fixture.ts";
import { withoutEffect } from "./collections/data.ts";
import { CONTROL, METADATA } from "./protocols.ts";
import { openRouter } from "./router.ts";
import { startRangeNode } from "./start.ts";

const KEYS = [..."abcdefgh"];
const startsOf = ({ serving }: Cluster): string[] => serving().map(({ state }) => state!.descriptor.start);
const isSettled = ({ serving }: Cluster, count: number): boolean =>
  serving().length === count && serving().every(({ state, voters }) => state!.underWay === null && voters.length === 3);
const addToAll = ({ ask }: Cluster, amount: number): Promise<number[]> =>
  ask(({ add }) => Promise.all(KEYS.map((key) => add(key, amount))));

test("rows survive a split, a move, a transfer, a merge and a power loss of all nodes", () =>
  withCluster({}, async (cluster) => {
    const { control, ask, until, serving, replicasOn } = cluster;
    cluster.join("n4");
    await addToAll(cluster, 1);
    expect(await ask(({ admin }) => admin.split("\x01e"))).toBe(true);
    await until(() => isSettled(cluster, 3));
    const from = serving()[2]!.node;
    expect(await ask(({ admin }) => admin.move("\x01e", from, "n4"))).toBe(true);
    await until(() => isSettled(cluster, 3) && replicasOn(from).length === 2);
    expect(await ask(({ admin }) => admin.transferLease("\x01e", "n4"))).toBe(true);
    expect(serving()[2]!.node).toBe("n4");
    await addToAll(cluster, 1);
    expect(await ask(({ admin }) => admin.merge("\x01e"))).toBe(true);
    await until(() => replicasOn("n4").length === 0);
    for (const name of ["n1", "n2", "n3", "n4"]) control.powerLoss(name);
    for (const name of ["n1", "n2", "n3", "n4"]) control.boot(name);
    expect(await addToAll(cluster, 0)).toEqual(KEYS.map(() => 2));
    expect(await ask(({ admin }) => admin.ranges())).toMatchObject([{ id: 1 }, { id: 2, end: null, generation: 3 }]);
  }));

test("a write whose responses are lost is applied once, although its key has moved to another range", () =>
  withCluster({}, async (cluster) => {
    const { control, ask, until } = cluster;
    await ask(({ add }) => add("x", 0));
    const pairs = ["n1", "n2", "n3"].map((node) => [node, "client"] as const);
    const heal = control.network.addRule({ pairs, props: { block: true }, fault: null });
    let sum: Promise<number>;
    await ask(async ({ add, admin }) => {
      sum = add("x", 5);
      void admin.split("\x01x");
    });
    await until(() => isSettled(cluster, 3));
    heal();
    expect(await ask(async ({ add }) => [await sum, await add("x", 0)])).toEqual([5, 5]);
  }));

test("ranges split when they are large, and when they are hot; small quiet ones merge", async () => {
  await withCluster({ limits: { splitBytes: 20 } }, async (cluster) => {
    await addToAll(cluster, 1);
    await cluster.until(() => isSettled(cluster, 3));
    expect(startsOf(cluster)).toEqual(["", "\x01", "\x01e"]);
  });
  const limits = { splitRequestsPerSecond: 20, loadWindowUs: 1_000_000, mergeBytes: 100 };
  await withCluster({ limits }, async (cluster) => {
    for (let round = 0; round < 4; round++) await addToAll(cluster, 0);
    await cluster.until(() => isSettled(cluster, 3));
    await cluster.until(() => cluster.replicasOn("n1").length === 2);
  });
});

test("a wiped node, a dead node and a leaving node are each replaced", () =>
  withCluster({ limits: { deadUs: 1_000_000 } }, async (cluster) => {
    const { control, ask, until, serving, replicasOn } = cluster;
    const isOn = (node: string): boolean =>
      serving().some(({ state }) => state!.descriptor.members.some((one) => one.node === node));
    await addToAll(cluster, 1);
    control.kill("n1");
    control.wipe("n1");
    control.boot("n1");
    await until(() => replicasOn("n1").filter(({ member, state }) => member > 3 && state !== null).length === 2);
    await until(() => isSettled(cluster, 2));
    control.kill("n2");
    cluster.join("n4");
    await until(() => isSettled(cluster, 2) && !isOn("n2"));
    cluster.join("n5");
    await ask(({ admin }) => admin.setLeaving("n3", true));
    await until(() => isSettled(cluster, 2) && replicasOn("n3").length === 0);
    control.boot("n2");
    await until(() => replicasOn("n2").length === 2);
    await until(() => replicasOn("n2").length === 0);
    expect(await addToAll(cluster, 0)).toEqual(KEYS.map(() => 1));
  }));

test("replicas and leases spread over nodes that join", () =>
  withCluster({ initialSplits: ["\x01b", "\x01c", "\x01d"], limits: { isBalancing: true } }, async (cluster) => {
    const { until, serving, replicasOn } = cluster;
    cluster.join("n4");
    cluster.join("n5");
    await until(
      () =>
        isSettled(cluster, 5) &&
        new Set(serving().map(({ node }) => node)).size === 5 &&
        ["n1", "n2", "n3", "n4", "n5"].every((name) => replicasOn(name).length === 3),
    );
    expect(await addToAll(cluster, 1)).toEqual(KEYS.map(() => 1));
  }));

test("bad requests are refused, and a silent cluster gives unavailable or ambiguous", () =>
  withCluster({ timeoutUs: 1_000_000 }, async ({ ask, control }) => {
    const raw = { ...COUNTERS, request: BLOB };
    const errors = await ask(({ router, add, admin, host }) => {
      const calls = [
        add("é€", 1),
        add("k".repeat(2_049), 1),
        add("k", -1),
        router.send(raw, "k", Uint8Array.of(9)),
        router.send(raw, "k", new Uint8Array(1_048_576)),
        router.send({ ...COUNTERS, prefix: 9 }, "k", { key: "k", amount: 1 }),
        router.send(CONTROL, "\x01", { kind: "absorb", state: Uint8Array.of(1, 2) }),
        admin.setLeaving("nobody", true),
        openRouter(host, { nodes: ["n1"], offsetUsMax: 1 }).send(COUNTERS, "k", { key: "k", amount: 1 }),
      ];
      return Promise.all(calls.map((call) => call.catch((error) => error.code)));
    });
    expect(errors).toEqual(errors.map(() => "invalid"));
    expect(await ask(({ add }) => add("k", 1))).toBe(1);
    for (const name of ["n1", "n2", "n3"]) control.kill(name);
    expect(await ask(({ add }) => add("k", 1))).toMatchObject({ code: "ambiguous" });
    const fresh = await ask(({ host }) =>
      openRouter(host, { nodes: ["n1"] }).send(COUNTERS, "k", { key: "k", amount: 1 }),
    );
    expect(fresh).toMatchObject({ code: "unavailable" });
  }));

test("a range does not split when no valid id is left for its right half", () =>
  withCluster({}, async ({ ask, serving }) => {
    const last = { ...serving()[1]!.state!.descriptor, id: 0xffff_ffff, start: "\x09", revision: 2 };
    await ask(({ router }) => router.send(METADATA, "", { kind: "publish", descriptors: [last] }));
    expect(await ask(async ({ admin, add }) => [await admin.split("\x01m"), await add("m", 1)])).toEqual([false, 1]);
  }));

test("an initial split inside a service's group of rows is refused", () =>
  withCluster({}, async ({ ask }) => {
    const services = [{ ...COUNTERS, boundaryOf: (key) => key.slice(0, 1) }];
    const error = await ask(({ host }) => startRangeNode(host, { nodes: ["n1"], services, initialSplits: ["\x01ab"] }));
    expect(String(error)).toContain("would divide rows that must stay in one range");
  }));

test("a closed client says so, and only a request that can still take effect says that", () =>
  withCluster({}, ({ ask }) =>
    ask(async ({ router }) => {
      const send = () => router.send(CONTROL, "\x01a", { kind: "describe" });
      await send();
      const calls = [send(), withoutEffect(send())];
      router.close();
      const errors = await Promise.all([...calls, send()].map((call) => call.catch((error) => error)));
      expect(errors.map(({ code, message }) => `${code}: ${message}`)).toEqual([
        "ambiguous: The client is closed. The request may still take effect.",
        "unavailable: The client is closed.",
        "unavailable: The client is closed.",
      ]);
    }),
  ));

test("on the direct path, a node's router refuses what is invalid, and follows the lease to another node and back", () =>
  withCluster({ hasDirectPath: true }, async ({ ask, serving, control }) => {
    const home = serving()[1]!.node;
    const script = async ({ add, admin }: Client) => {
      const counts = [await add("a", 1), await add("a", -1).catch(({ code }) => code)];
      for (const node of [home === "n1" ? "n2" : "n1", home]) {
        await admin.transferLease("\x01a", node);
        counts.push(await add("a", 1));
      }
      const before = control.world.eventCount;
      return [...counts, await add("a", 0), control.world.eventCount - before];
    };
    expect(await ask(script, home)).toEqual([1, "invalid", 2, 3, 3, 0]);
  }));

test("a voter that is being removed, and has missed the split that founded its range, still completes a quorum", () =>
  withCluster({ raft: { hasCheckQuorum: false } }, async ({ ask, until, serving, control, join }) => {
    join("n4");
    const absent = ["n1", "n2", "n3"].find((name) => serving().every(({ node }) => node !== name))!;
    control.kill(absent);
    expect(await ask(({ admin }) => admin.split("\x01e"))).toBe(true);
    await until(() => serving().length === 3 && serving().every(({ state }) => state!.underWay === null));
    await ask(({ add }) => add("a", 1));
    const other = ["n1", "n2", "n3"].find((name) => name !== absent && name !== serving()[2]!.node)!;
    const cut = { pairs: [[serving()[2]!.node, "n4"] as const], props: { block: true }, fault: null };
    const heal = control.network.addRule(cut);
    await ask(async ({ admin }) => void admin.move("\x01e", absent, "n4").catch(() => false));
    await until(() => serving()[2]!.learners.length === 1);
    control.kill(other);
    heal();
    control.boot(absent);
    await until(() => serving()[2]?.state?.underWay === null);
    expect(await ask(({ add }) => add("x", 1))).toBe(1);
  }));

test("a voter that has missed the split that founded its range is invited by a follower, if no leader is left", () =>
  withCluster({}, async ({ ask, until, serving, control }) => {
    const absent = ["n1", "n2", "n3"].find((name) => serving().every(({ node }) => node !== name))!;
    control.kill(absent);
    expect(await ask(({ admin }) => admin.split("\x01e"))).toBe(true);
    await until(() => serving().length === 3 && serving().every(({ state }) => state!.underWay === null));
    await ask(({ add }) => add("a", 1));
    control.kill(serving()[2]!.node);
    control.boot(absent);
    await until(() => serving().length === 3);
    expect(await ask(({ add }) => add("x", 1))).toBe(1);
  }));

test("without CheckQuorum, a leader that has missed the merge of its range removes its replica", () =>
  withCluster({ raft: { hasCheckQuorum: false }, initialSplits: ["\x01e"] }, async (cluster) => {
    const { ask, until, serving, control, replicasOn } = cluster;
    const { node: stale, range } = serving()[2]!;
    const others = ["n1", "n2", "n3"].filter((name) => name !== stale);
    const holds = (node: string): boolean => replicasOn(node).some((replica) => replica.range === range);
    const pairs = [...others, "client"].flatMap((name) => [[name, stale] as const, [stale, name] as const]);
    const heal = control.network.addRule({ pairs, props: { block: true }, fault: null });
    await until(() => serving().filter(({ node }) => node !== stale).length === 3);
    await ask(({ admin }) => admin.merge("\x01e"));
    await until(() => !others.some(holds));
    await control.run(control.nowUs + 1_000_000);
    expect(replicasOn(stale)).toContainEqual(expect.objectContaining({ range, isLeader: true }));
    heal();
    await until(() => !holds(stale));
  }));

test.each([
  [false, 400_000, 900_000],
  [true, 100_000, 300_000],
])("with hasEarlyElections %s, the right half of a split serves after %i to %i us", (hasEarlyElections, min, max) =>
  withCluster({ hasEarlyElections }, async ({ control, ask, until, serving }) => {
    await ask(({ admin }) => admin.split("\x01e"));
    const splitUs = control.nowUs;
    await until(() => serving().length === 3);
    expect(control.nowUs - splitUs).toBeGreaterThan(min - 20_000);
    expect(control.nowUs - splitUs).toBeLessThan(max);
  }),
);

test("with hasBackOff, a range without a leader gets fewer requests", async () => {
  const sent: number[] = [];
  for (const hasBackOff of [false, true])
    await withCluster({ hasBackOff }, async ({ control, ask }) => {
      await ask(({ add }) => add("a", 1));
      for (const name of ["n1", "n2", "n3"]) control.powerLoss(name);
      await control.run(control.nowUs + 1_000);
      for (const name of ["n1", "n2", "n3"]) control.boot(name);
      const before = control.network.datagramsSent;
      expect(await ask(({ add }) => add("a", 1))).toBe(2);
      sent.push(control.network.datagramsSent - before);
    });
  expect(sent[1]).toBeLessThan(sent[0]);
});
