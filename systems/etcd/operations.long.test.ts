/** What operators and patient clients rely on, on a simulated group. */
import { expect, test } from "vitest";
import { RAFT_DEFAULTS } from "../raft/options.ts";
import { imageOfBackup } from "./backup.ts";
import { fetchBackup, follow, keepAlive } from "./client-tasks.ts";
import { callEngine, type Work } from "./engine.ts";
import { SECOND_US, type Script, withGroup } from "./group.fixture.ts";

const refused = (reason: string): object => ({ kind: "refused", error: { reason } });
const marksOf = ({ world }: Script["control"], name: string): number => world.properties.marks.get(name) ?? 0;

test("a member begins as a learner, and votes once it has caught up", async () => {
  await withGroup({ hosts: 4 }, async ({ call, client, control, host }) => {
    await call("kv/put", { key: "a" });
    control.kill("n4");
    const ID = (await call("cluster/member/add", { peerURLs: ["http://n4:7000"] })).member?.ID ?? "";
    expect(await client.call("cluster/member/promote", { ID })).toMatchObject(refused("learner-lags"));
    expect((await call("cluster/member/list", {})).members[3]).toMatchObject({ ID, name: "", isLearner: true });
    control.boot("n4");
    await host.timers.sleep(2 * SECOND_US);
    expect((await call("cluster/member/list", {})).members[3]).toMatchObject({ ID, name: "n4", isLearner: false });
    await call("maintenance/transfer-leadership", { targetID: ID });
    expect((await call("kv/put", { key: "b" }, 3)).header).toMatchObject({ member_id: ID, revision: 3 });
  });
});

test("a removal that would lose the quorum is refused", async () => {
  await withGroup({}, async ({ call, client, control, host, leader }) => {
    const place = await leader();
    const [down, up] = [1 + ((place + 1) % 3), 1 + ((place + 2) % 3)];
    control.kill(`n${down}`);
    await host.timers.sleep(SECOND_US);
    expect(await client.call("cluster/member/remove", { ID: String(up) })).toMatchObject(refused("no-quorum"));
    expect((await call("cluster/member/remove", { ID: String(down) })).members).toHaveLength(2);
  });
});

test("a host that is added again comes back under another id", async () => {
  await withGroup({}, async ({ call, host }) => {
    await call("kv/put", { key: "a" });
    for (const [ID, next] of [
      ["3", "4"],
      ["4", "5"],
    ] as const) {
      await call("cluster/member/remove", { ID });
      await call("cluster/member/add", { peerURLs: ["http://n3:7000"] });
      await host.timers.sleep(5 * SECOND_US);
      expect(await call("kv/range", { key: "a" }, 2)).toMatchObject({ count: 1, header: { member_id: next } });
    }
  });
});

test("any member takes a change", async () => {
  await withGroup({}, async ({ call }) => {
    for (const place of [0, 1, 2]) {
      const { header } = await call("kv/put", { key: "a" }, place);
      expect(header).toMatchObject({ member_id: String(place + 1), revision: place + 2 });
    }
  });
});

test("a change that is repeated in a session happens once", async () => {
  await withGroup({}, async ({ call, another, restart, leader, host }) => {
    const client = another({ sessionTtl: 60 });
    for (let i = 1; i <= 12; i++) {
      const place = await leader();
      await client.call("kv/put", { key: "b" });
      // The leader fails before, while and after it commits.
      host.timers.after(i * 500, () => restart(place));
      expect((await client.call("kv/put", { key: "a" })).kind).toBe("answered");
      await host.timers.sleep(SECOND_US);
      expect((await call("kv/range", { key: "a" })).kvs[0]?.version).toBe(i);
    }
  });
});

test("a full store takes no more until it is compacted and its alarm is cleared", async () => {
  await withGroup({ quotaBytes: 2_500 }, async ({ call, client, restart }) => {
    const put = { key: "a", value: "x".repeat(1_000) };
    for (let i = 0; i < 2; i++) await call("kv/put", put);
    expect(await client.call("kv/put", put)).toMatchObject(refused("no-space"));
    await call("kv/compaction", { revision: 3 });
    restart(0, 1, 2);
    await call("kv/range", { key: "a" });
    expect(await client.call("kv/put", put)).toMatchObject(refused("no-space"));
    for (const alarm of (await call("maintenance/alarm", {})).alarms)
      await call("maintenance/alarm", { ...alarm, action: "DEACTIVATE" });
    await call("kv/put", put);
  });
});

test("a member whose keys differ raises the alarm CORRUPT", async () => {
  function* loseEvent(): Work<void> {
    const [event] = yield* callEngine("range", { from: "e", to: "f", limit: 1 });
    yield* callEngine("write", [{ key: event!.key, value: null }]);
  }
  await withGroup({ hashCheckEveryUs: 200_000 }, async ({ call, client, host, leader, running }) => {
    for (const value of ["x", "y"]) await call("kv/put", { key: "a", value });
    await host.timers.sleep(SECOND_US);
    expect((await call("maintenance/alarm", {})).alarms).toEqual([]);
    const memberID = String(1 + (((await leader()) + 1) % 3));
    await running.get(`n${memberID}`)!.replica.read(loseEvent());
    await host.timers.sleep(SECOND_US);
    expect((await call("maintenance/alarm", {})).alarms).toEqual([{ memberID, alarm: "CORRUPT" }]);
    expect(await client.call("kv/put", { key: "a" })).toMatchObject(refused("corrupt"));
  });
});

test("a new cluster begins with the backup of another, and a damaged backup is refused", async () => {
  let backup: readonly Uint8Array[] = [];
  // Several blobs, chunks of the engine and blocks of the snapshot file.
  const value = "x".repeat(60_000);
  await withGroup({}, async ({ call, client, host }) => {
    await call("lease/grant", { ID: "7", TTL: 60 });
    for (let i = 0; i < 10; i++) await call("kv/put", { key: `k${i}`, value, lease: "7" });
    backup = (await fetchBackup(host, client, 5 * SECOND_US))?.blobs ?? [];
  });
  expect(() => imageOfBackup(backup.slice(0, -1))).toThrow("the backup does not match its checksum");
  await withGroup({ backup }, async ({ call, restart }) => {
    expect((await call("kv/put", { key: "a" })).header).toMatchObject({ revision: 12 });
    restart(0, 1, 2);
    expect((await call("kv/range", { key: "k9" })).kvs).toMatchObject([{ value, mod_revision: 11 }]);
    expect((await call("lease/timetolive", { ID: "7", keys: true })).keys).toHaveLength(10);
  });
});

test("a damaged entry is repaired from the others", async () => {
  // The first boot of n2 damages its fifth batch, two seconds later.
  const onBoot = ({ name, boot, disk, timers }: Script["host"]): void => {
    const damage = async (): Promise<void> =>
      (await disk.open("/raft/wal-0000000001")).write(4 * 512 + 20, Uint8Array.of(0xff));
    if (name === "n2" && boot.incarnation === 1) timers.after(2 * SECOND_US, damage);
  };
  const raft = { ...RAFT_DEFAULTS, hasRepair: true, chunkBytes: 64, transport: "connections" } as const;
  await withGroup({ onBoot, raft }, async ({ call, control, restart, host }) => {
    for (let i = 0; i < 10; i++) await call("kv/put", { key: "a" });
    await host.timers.sleep(2 * SECOND_US);
    restart(1);
    await host.timers.sleep(3 * SECOND_US);
    expect(marksOf(control, "raft.repaired")).toBe(1);
    control.kill("n1");
    const response = await call("kv/range", { key: "a" }, 1);
    expect(response).toMatchObject({ header: { member_id: "2" }, kvs: [{ version: 10 }] });
  });
});

test("a client's watch and lease outlive members and leaders", async () => {
  await withGroup({}, async ({ call, another, restart, host }) => {
    const { ID } = await call("lease/grant", { TTL: 1 });
    const alive = keepAlive(host, another(), ID, () => true);
    const revisions: unknown[] = [];
    const following: Parameters<typeof follow>[2] = {
      create: { key: "a", start_revision: 1 },
      onEvents: (events) => revisions.push(...events.map(({ kv }) => kv?.mod_revision)),
      lookEveryUs: SECOND_US / 5,
      isWanted: () => revisions.length < 5,
    };
    const followed = follow(host, another(), following);
    for (let i = 0; i < 5; i++) {
      await call("kv/put", { key: "a", lease: ID });
      restart(0, 1, 2);
      await host.timers.sleep(2 * SECOND_US);
    }
    expect([await followed, revisions]).toEqual([null, [2, 3, 4, 5, 6]]);
    await call("kv/compaction", { revision: 5 });
    await call("lease/revoke", { ID });
    expect(await alive).toBe(false);
    expect(await follow(host, another(), { ...following, isWanted: () => true })).toMatchObject({
      compact_revision: 5,
    });
  });
});
