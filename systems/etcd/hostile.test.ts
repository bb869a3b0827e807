/** Requests and orders of requests that no well-meaning workload draws. */
import { expect, test, vi } from "vitest";
import { restoreImage, takeImage } from "./backup.ts";
import { EtcdError } from "./errors.ts";
import { KeyIndex } from "./key-index.ts";
import { TestMember } from "./member.fixture.ts";
import { make } from "./messages.ts";
import { decode, encode } from "./protobuf.ts";

const SECOND_US = 1_000_000;

async function withLeases(...ids: readonly string[]): Promise<TestMember> {
  const member = new TestMember();
  for (const ID of ids) await member.call("lease/grant", { ID, TTL: 9 });
  return member;
}

function outcomeOf(answer: Promise<unknown>): Promise<string> {
  return answer.then(
    () => "done",
    (error: EtcdError) => error.reason,
  );
}

async function untilThere(member: TestMember, key: string): Promise<void> {
  while ((await member.call("kv/range", { key })).count === 0);
}

test("a number of a session that is used again for another kind of command is refused", async () => {
  const member = await withLeases("7");
  const session = { lease: "7", sequence: 1 };
  await member.call("kv/put", { key: "a" });
  await member.handler.handle("kv/deleterange", make("DeleteRangeRequest", { key: "a" }), session);
  expect(await outcomeOf(member.handler.handle("kv/put", make("PutRequest", { key: "a" }), session))).toBe(
    "no-session",
  );
});

test("a key with more revisions than a call takes arguments can be compacted", () => {
  const index = new KeyIndex();
  for (let main = 1; main <= 200_000; main++) index.add("a", { main, sub: 0, created: 1, version: main });
  expect(index.compact(200_000, ["a"]).length).toBe(199_999);
});

test("an image with a record that is longer than any message can be restored", async () => {
  const [before, after] = [new TestMember(), new TestMember()];
  before.engine.write([{ key: "s7", value: new Uint8Array(17_000_000) }]);
  await after.group.read(restoreImage(after.store, await before.group.read(takeImage())));
  expect(after.engine.size()).toBe(before.engine.size());
});

test("the largest integer stays the largest in the log", () => {
  const compare = make("Compare", { mod_revision: Number("9223372036854775807") });
  expect(decode("Compare", encode("Compare", compare))).toEqual(compare);
});

test("an operation of a transaction is one request", async () => {
  const both = make("RequestOp", {
    request_range: make("RangeRequest", { key: "a" }),
    request_put: make("PutRequest"),
  });
  expect(await outcomeOf(new TestMember().call("kv/txn", { success: [both] }))).toBe("key-not-found");
});

test("a candidate whose lease has ended while it waited does not win", async () => {
  const member = await withLeases("7", "8", "9");
  const { leader } = await member.call("election/campaign", { name: "e", lease: "7" });
  const others = ["8", "9"].map((lease) => outcomeOf(member.call("election/campaign", { name: "e", lease })));
  await untilThere(member, "e/9");
  await member.call("lease/revoke", { ID: "8" });
  await member.call("election/resign", { leader });
  expect(await Promise.all(others)).toEqual(["session-expired", "done"]);
});

test("a lock whose key is written is never said to be refused", async () => {
  const member = await withLeases("7");
  member.group.confirm = () => Promise.reject(new EtcdError("leader-changed"));
  expect(await outcomeOf(member.call("lock/lock", { name: "l", lease: "7" }))).toBe("timeout");
});

test("nobody waits for a lock in the name of a client that has left", async () => {
  const member = await withLeases("7", "8");
  await member.call("lock/lock", { name: "l", lease: "7" });
  let isThere = true;
  const waiting = outcomeOf(member.handler.handle("lock/lock", { name: "l", lease: "8" }, null, () => isThere));
  await untilThere(member, "l/8");
  isThere = false;
  await member.call("kv/put", { key: "a" });
  expect(await waiting).toBe("timeout");
});

test.each([
  ["expiry", 10, ({ handler }: TestMember) => handler.revokeExpired()],
  ["checkpoint", 8, ({ handler }: TestMember) => handler.checkpointLeases(1)],
])("the %s of a lease does not strike the next one with its id", async (_what, seconds, chore) => {
  const member = await withLeases("7");
  member.nowUs = seconds * SECOND_US;
  await Promise.allSettled([
    member.group.propose("lease_revoke", make("Command", { lease_revoke: { ID: "7" } })),
    member.group.propose("lease_grant", make("Command", { lease_grant: { ID: "7", TTL: 60 }, nonce: "1" })),
    chore(member),
  ]);
  member.store.lessor.promote(member.nowUs, 0);
  expect((await member.call("lease/timetolive", { ID: "7" })).TTL).toBe(60);
});

test("checkpoints do not outrun a renewal", async () => {
  const { lessor } = (await withLeases("7")).store;
  expect(lessor.dueCheckpoints(1, 1)).toHaveLength(1);
  await lessor.undoCheckpoints("7", async () => expect(lessor.dueCheckpoints(2, 1)).toEqual([]));
  expect(lessor.dueCheckpoints(3, 1)).toHaveLength(1);
});

test("one checkpoint is under way at a time", async () => {
  const member = await withLeases("7");
  const propose = vi.spyOn(member.group, "propose");
  const checkpoint = (): Promise<void> => {
    member.nowUs += SECOND_US;
    return member.handler.checkpointLeases(1);
  };
  await Promise.all([checkpoint(), checkpoint()]);
  expect(propose).toHaveBeenCalledTimes(1);
  await checkpoint();
  expect(propose).toHaveBeenCalledTimes(2);
});

test("no expiry is proposed to a corrupt group", async () => {
  const member = await withLeases("7");
  await member.handler.raise("CORRUPT");
  member.nowUs = 10 * SECOND_US;
  expect(await outcomeOf(member.handler.revokeExpired())).toBe("done");
});

test("an addition that is refused does not make a voter of the learner that was added", async () => {
  const member = new TestMember();
  const add = (isLearner: boolean) =>
    outcomeOf(member.call("cluster/member/add", { peerURLs: ["http://n2:2380"], isLearner }));
  expect(await Promise.all([add(true), add(false)])).toEqual(["done", "too-many-requests"]);
  expect(await outcomeOf(member.handler.cluster.promoteDue())).toBe("done");
});

test("checkpoints go on after one has failed", async () => {
  const member = await withLeases("7");
  const propose = vi.spyOn(member.group, "propose").mockRejectedValueOnce(new EtcdError("timeout"));
  for (let i = 0; i < 2; i++) {
    member.nowUs += SECOND_US;
    await member.handler.checkpointLeases(1).catch(() => {});
  }
  expect(propose).toHaveBeenCalledTimes(2);
});

test("a refusal leaves other errors their stacks", () => {
  void new EtcdError("timeout");
  expect(Error.stackTraceLimit).toBeGreaterThan(0);
});

test("a member of a list of hosts can be given only the URL of its own host", async () => {
  const member = new TestMember();
  const [own] = (await member.call("cluster/member/list", {})).members[0]!.peerURLs;
  const update = (ID: string, url: string) => outcomeOf(member.call("cluster/member/update", { ID, peerURLs: [url] }));
  expect(await update("1", own!)).toBe("done");
  expect(await update("1", "http://n2:2380")).toBe("bad-urls");
  expect(await update("9", own!)).toBe("member-not-found");
});
