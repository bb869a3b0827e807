/** The etcd store on the simulator: members of a group, clients and faults together. */
import { expect, test } from "vitest";
import { RAFT_DEFAULTS } from "../raft/options.ts";
import { SECOND_US, withGroup } from "./group.fixture.ts";
import { make, type Message } from "./messages.ts";

const keyOf = ({ kv }: Message<"Event">): string | undefined => kv?.key;

test("any member is asked, and answers for the group", async () => {
  await withGroup({}, async ({ call }) => {
    const { header } = await call("kv/put", { key: "a", value: "1" });
    expect(header).toMatchObject({ revision: 2 });
    for (const server of [0, 1, 2]) {
      const { kvs, header: own } = await call("kv/range", { key: "a" }, server);
      expect(kvs).toMatchObject([{ value: "1", mod_revision: 2 }]);
      expect(own).toMatchObject({ cluster_id: header?.cluster_id, member_id: String(server + 1) });
    }
  });
});

test("a request that is refused, or whose member is gone, is said to be so", async () => {
  await withGroup({}, async ({ call, client, control }) => {
    expect(await client.call("kv/put", { key: "" })).toMatchObject({ kind: "refused", error: { reason: "empty-key" } });
    await call("kv/put", { key: "a" });
    for (const name of ["n1", "n2", "n3"]) control.kill(name);
    expect(await client.call("kv/put", { key: "b" })).not.toMatchObject({ kind: "answered" });
    for (const name of ["n1", "n2", "n3"]) control.boot(name);
    expect((await call("kv/range", { key: "a" })).count).toBe(1);
  });
});

test("a client's watches go to the members in turn, so that a removed member cannot get several in a row", async () => {
  await withGroup({}, async ({ call, client }) => {
    await call("kv/put", { key: "k" });
    const members: (string | undefined)[] = [];
    while (members.length < 6) {
      const { header } = await new Promise<Message<"WatchResponse">>((resolve) => {
        void client.watch({ key: "k" }, resolve, () => undefined);
      });
      members.push(header?.member_id);
    }
    expect(members.slice(0, 3).sort()).toEqual(["1", "2", "3"]);
    expect(members.slice(3)).toEqual(members.slice(0, 3));
  });
});

test("a watch goes on at another member where it has ended, and each change comes once", async () => {
  await withGroup({}, async ({ call, client, restart, host }) => {
    const seen: string[] = [];
    let next = 1;
    for (let round = 0; round < 6; round++) {
      let isOpen = true;
      const watch = await client.watch(
        { key: "k", range_end: "l", start_revision: next },
        ({ events }) => {
          seen.push(...events.map((event) => keyOf(event) ?? ""));
          next = Math.max(next, 1 + (events.at(-1)?.kv?.mod_revision ?? 0));
        },
        () => {
          isOpen = false;
        },
      );
      await call("kv/put", { key: `k${round}` });
      await host.timers.sleep(SECOND_US / 5);
      if (round % 2 === 0) watch?.close();
      else restart(0, 1, 2);
      await host.timers.sleep(SECOND_US / 5);
      expect(isOpen && watch !== null).toBe(false);
    }
    await client.watch(
      { key: "k", range_end: "l", start_revision: next },
      ({ events }) => void seen.push(...events.map((event) => keyOf(event) ?? "")),
      () => undefined,
    );
    await host.timers.sleep(SECOND_US / 5);
    expect(seen).toEqual(["k0", "k1", "k2", "k3", "k4", "k5"]);
  });
});

test("a renewed lease outlives its leaders, and its key expires when renewals stop", async () => {
  await withGroup({}, async ({ call, restart, host, leader }) => {
    const { ID } = await call("lease/grant", { TTL: 1 });
    await call("kv/put", { key: "a", lease: ID });
    for (let i = 0; i < 12; i++) {
      if (i % 4 === 0) restart(await leader());
      expect((await call("lease/keepalive", { ID })).TTL).toBe(1);
      await host.timers.sleep(SECOND_US / 4);
    }
    expect((await call("kv/range", { key: "a" })).count).toBe(1);
    await host.timers.sleep(2 * SECOND_US);
    expect((await call("kv/range", { key: "a" })).count).toBe(0);
    expect((await call("lease/leases", {})).leases).toEqual([]);
  });
});

test.each([
  [0, 1],
  [100_000, 0],
])(
  "a lease that nobody keeps alive outlives one leader after the other, unless the log is told of it",
  async (checkpointEveryUs, left) => {
    await withGroup({ checkpointEveryUs }, async ({ call, restart, host, leader }) => {
      const { ID } = await call("lease/grant", { TTL: 4 });
      await call("kv/put", { key: "a", lease: ID });
      for (let i = 0; i < 6; i++) {
        await host.timers.sleep(2 * SECOND_US);
        restart(await leader());
      }
      expect((await call("kv/range", { key: "a" })).count).toBe(left);
    });
  },
);

test("a renewal counts for the next leader, whatever the log was told before", async () => {
  await withGroup({ checkpointEveryUs: 50_000 }, async ({ call, restart, host, leader }) => {
    const { ID } = await call("lease/grant", { TTL: 3 });
    await call("kv/put", { key: "a", lease: ID });
    for (let i = 0; i < 5; i++) {
      await host.timers.sleep(2 * SECOND_US);
      expect((await call("lease/keepalive", { ID })).TTL).toBe(3);
      restart(await leader());
    }
    await host.timers.sleep(2 * SECOND_US);
    expect((await call("kv/range", { key: "a" })).count).toBe(1);
  });
});

test("a member that was away takes a snapshot, and then holds what the others hold", async () => {
  const raft = { ...RAFT_DEFAULTS, snapshotThresholdEntries: 5, snapshotKeepEntries: 2 };
  await withGroup({ raft }, async ({ call, control, host, leader }) => {
    const away = ((await leader()) + 1) % 3;
    control.powerLoss(`n${away + 1}`);
    const { ID } = await call("lease/grant", { TTL: 60 });
    for (let i = 0; i < 30; i++) await call("kv/put", { key: `k${i % 7}`, lease: i % 2 === 0 ? ID : "0" });
    await call("kv/compaction", { revision: 20 });
    control.boot(`n${away + 1}`);
    await host.timers.sleep(SECOND_US);
    expect(control.world.properties.marks.get("raft.snapshot-installed")).toBeGreaterThan(0);
    const hashes = new Set<number>();
    for (const server of [0, 1, 2]) hashes.add((await call("maintenance/hashkv", {}, server)).hash);
    expect(hashes.size).toBe(1);
    const { keys } = await call("lease/timetolive", { ID, keys: true });
    expect(keys).toHaveLength((await call("kv/range", { key: "k", range_end: "l" })).kvs.filter(hasLease).length);
  });
});

const hasLease = ({ lease }: Message<"KeyValue">): boolean => lease !== "0";

test("a lock goes from one lease to the next, in the order in which they asked", async () => {
  await withGroup({}, async ({ call, another, host }) => {
    const [first, second] = [await call("lease/grant", { TTL: 60 }), await call("lease/grant", { TTL: 60 })];
    const { key } = await call("lock/lock", { name: "l", lease: first.ID });
    const other = new Promise<string>((resolve) => {
      void another()
        .call("lock/lock", { name: "l", lease: second.ID })
        .then((outcome) => {
          resolve(outcome.kind === "answered" ? outcome.response.key : outcome.kind);
        });
    });
    await host.timers.sleep(SECOND_US / 2);
    await call("lock/unlock", { key });
    expect(await other).not.toBe(key);
    expect((await call("kv/range", { key: "l/", range_end: "l0" })).kvs.map((kv) => kv.key)).toEqual([await other]);
  });
});

test("a transaction is refused as a whole", async () => {
  await withGroup({}, async ({ call, client }) => {
    const put = make("RequestOp", { request_put: make("PutRequest", { key: "a" }) });
    const refused = await client.call("kv/txn", { success: [put, put] });
    expect(refused).toMatchObject({ kind: "refused", error: { reason: "duplicate-key" } });
    expect((await call("kv/range", { key: "a" })).count).toBe(0);
  });
});
