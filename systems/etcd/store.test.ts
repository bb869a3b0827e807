import { describe, expect, test } from "vitest";
import { drive, TestMember } from "./member.fixture.ts";
import { type KeyValue, make } from "./messages.ts";

const ALL = { key: "\0", range_end: "\0" };

test("a store that is restored answers as the one before did, now and later", async () => {
  for (let seed = 1; seed <= 6; seed++) {
    const before = new TestMember();
    await drive([before], `restore-${seed}`, 150);
    const after = new TestMember();
    await after.restoreFrom(before);
    expect(after.store.mvcc.revision).toBe(before.store.mvcc.revision);
    const [expected, found] = await drive([before, after], `restored-${seed}`, 150);
    expect(found).toEqual(expected);
  }
});

test("transactions that only compare ask whether they are as new as any answer", async () => {
  const member = new TestMember();
  let asked = 0;
  member.group.confirm = async () => void asked++;
  const range = (serializable: boolean) => ({
    success: [make("RequestOp", { request_range: make("RangeRequest", { key: "a", serializable }) })],
  });
  // The first read after a boot always asks.
  await member.call("kv/txn", range(true));
  expect(asked).toBe(1);
  asked = 0;
  await member.call("kv/txn", range(true));
  expect(asked).toBe(0);
  for (const request of [{ compare: [make("Compare", { key: "a" })] }, range(false)])
    await member.call("kv/txn", request);
  expect(asked).toBe(2);
});

test("each revision reads as it was, until it is compacted", async () => {
  const member = new TestMember();
  const history = new Map<number, readonly KeyValue[]>();
  for (let i = 0; i < 300; i++) {
    await drive([member], `history-${i}`, 1);
    const { revision, compacted } = member.store.mvcc;
    if (!history.has(revision)) history.set(revision, (await member.call("kv/range", ALL)).kvs);
    const past = [...history.keys()][i % history.size]!; // the place is below the size
    const read = member.call("kv/range", { ...ALL, revision: past });
    if (past < compacted) await expect(read).rejects.toThrow("has been compacted");
    else expect((await read).kvs).toEqual(history.get(past));
  }
  expect(history.size).toBeGreaterThan(50);
});

test("the revision survives a restore when a compaction has removed the newest change", async () => {
  const [before, after] = [new TestMember(), new TestMember()];
  await before.call("kv/put", { key: "a" });
  await before.call("kv/deleterange", { key: "a" });
  await before.call("kv/compaction", { revision: 3 });
  await after.restoreFrom(before);
  expect((await after.call("kv/put", { key: "b" })).header?.revision).toBe(4);
});

test("a refused transaction changes nothing", async () => {
  const member = new TestMember();
  const put = make("RequestOp", { request_put: make("PutRequest", { key: "a" }) });
  const leased = make("RequestOp", { request_put: make("PutRequest", { key: "b", lease: "9" }) });
  await expect(member.call("kv/txn", { success: [put, leased] })).rejects.toThrow("lease not found");
  expect(await member.call("kv/range", ALL)).toMatchObject({ count: 0, header: { revision: 1 } });
});

describe("leases", () => {
  test("take their keys with them when they end, in one revision", async () => {
    const member = new TestMember();
    await member.call("lease/grant", { ID: "1", TTL: 5 });
    for (const key of ["a", "b"]) await member.call("kv/put", { key, lease: "1" });
    await member.call("kv/put", { key: "b" });
    await member.call("kv/put", { key: "c", lease: "1" });
    member.nowUs = 4_999_999;
    await member.handler.revokeExpired();
    expect((await member.call("kv/range", ALL)).count).toBe(3);
    member.nowUs = 5_000_000;
    await member.handler.revokeExpired();
    const { kvs, header } = await member.call("kv/range", ALL);
    expect([kvs.map(({ key }) => key), header?.revision]).toEqual([["b"], 6]);
  });

  test("that have ended get one proposal of their revocation, however long it takes to commit", async () => {
    const member = new TestMember();
    await member.call("lease/grant", { ID: "1", TTL: 5 });
    const proposed: string[] = [];
    member.group.propose = (kind) => new Promise(() => proposed.push(kind));
    member.nowUs = 5_000_000;
    for (let tick = 0; tick < 3; tick++) void member.handler.revokeExpired();
    expect(proposed).toEqual(["lease_revoke"]);
  });

  test("that have ended cannot be kept alive, though they are not revoked yet", async () => {
    const member = new TestMember();
    await member.call("lease/grant", { ID: "1", TTL: 5 });
    member.nowUs = 4_000_000;
    expect((await member.call("lease/keepalive", { ID: "1" })).TTL).toBe(5);
    member.nowUs = 9_000_000;
    expect((await member.call("lease/keepalive", { ID: "1" })).TTL).toBe(0);
  });

  test("get their whole time again from a new leader, and none ends on another member", async () => {
    const member = new TestMember();
    const { lessor } = member.store;
    await member.call("lease/grant", { ID: "1", TTL: 5 });
    lessor.demote();
    expect(lessor.expired(60_000_000)).toEqual([]);
    lessor.promote(60_000_000, 1_000_000);
    expect(lessor.expired(65_999_999)).toEqual([]);
    expect(lessor.expired(66_000_000)).toEqual(["1"]);
  });
});
