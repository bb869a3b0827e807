import { expect, test } from "vitest";
import { checkOrder } from "./order.ts";
import type { Fields } from "./requests.ts";
import { shortStory, Story } from "./story.fixture.ts";

const ALL = { key: "k", range_end: "l" };

const messagesOf = (story: Story): readonly string[] =>
  checkOrder(story.evidence).violations.map(({ message }) => message.replace(/ \(process.*/, ""));

const txn = (mod_revision: number, value: string): Fields => ({
  compare: [{ target: "MOD", key: "k0", mod_revision }],
  success: [{ request_put: { key: "k0", value } }, { request_delete_range: { key: "k1" } }],
  failure: [{ request_range: { key: "k0" } }],
});

test("accepts the answers of a store that does everything right, and judges all of them", () => {
  const story = shortStory();
  story.does(0, "kv/txn", txn(0, "d"));
  story.does(1, "kv/txn", txn(2, "e"));
  story.does(2, "kv/range", { ...ALL, limit: 1 });
  story.does(2, "kv/range", ALL);
  story.watched(3, 1);
  expect(checkOrder(story.evidence)).toEqual({ violations: [], judged: 8, skipped: 0 });
});

test("rejects a read that does not see what was answered before", () => {
  const story = shortStory();
  const old = { kvs: [{ key: "k0", value: "b", create_revision: 2, mod_revision: 3, version: 2 }], count: 1 };
  story.answered(2, "kv/range", { key: "k0" }, 3, old);
  story.watched(3, 1);
  expect(messagesOf(story)).toEqual(["revision 3 is stale: revision 5 had already been returned"]);
});

test("accepts an old answer to a read that may be old, and rejects it when it was never true", () => {
  for (const [value, count] of [
    ["b", 0],
    ["a", 1],
  ] as const) {
    const story = shortStory();
    const old = { kvs: [{ key: "k0", value, create_revision: 2, mod_revision: 3, version: 2 }], count: 1 };
    story.answered(2, "kv/range", { key: "k0", serializable: true }, 3, old);
    story.watched(3, 1);
    expect(messagesOf(story)).toHaveLength(count);
  }
});

test("rejects a write that was answered, and whose revision belongs to another one", () => {
  const story = shortStory();
  story.answered(2, "kv/put", { key: "k2", value: "lost" }, 6);
  story.changes.set(6, [
    {
      type: "PUT",
      kv: { key: "k3", value: "other", create_revision: 6, mod_revision: 6, version: 1, lease: "" },
    },
  ]);
  story.watched(3, 1);
  expect(messagesOf(story)).toEqual(["the changes at revision 6 differ from those that the request should have made"]);
});

test("rejects two writes in one revision, though no watch has seen it", () => {
  const story = shortStory();
  story.answered(2, "kv/put", { key: "k2", value: "x" }, 6);
  story.answered(3, "kv/put", { key: "k2", value: "y" }, 6);
  expect(messagesOf(story)).toEqual(["revision 6 is stale: revision 6 had already been returned"]);
});

test("rejects a transaction that took the wrong branch", () => {
  const story = shortStory();
  // k0 is not there, so its revision is 0.
  story.answered(2, "kv/txn", txn(0, "d"), 5, { responses: [{ response_range: {} }] });
  story.watched(3, 1);
  expect(messagesOf(story)).toMatchObject([expect.stringContaining("at revision 5 the response should be")]);
});

test("accepts transactions within transactions, whose comparisons see the store as it was before", () => {
  const story = shortStory();
  const nested = {
    compare: [{ target: "VERSION", key: "k2", version: 0 }],
    success: [{ request_put: { key: "k3", value: "inner" } }, { request_delete_range: ALL }],
  };
  story.does(0, "kv/txn", { success: [{ request_put: { key: "k2", value: "outer" } }, { request_txn: nested }] });
  const wrong = { responses: [{ response_txn: { succeeded: true, responses: [{ response_range: {} }] } }] };
  const asked = { success: [{ request_txn: { success: [{ request_range: { key: "k2" } }] } }] };
  story.answered(1, "kv/txn", asked, 6, { succeeded: true, ...wrong });
  // Transactions that compare and do nothing are as new as any answer.
  story.answered(1, "kv/txn", { compare: [{ target: "MOD", key: "k2", mod_revision: 0 }] }, 5, { succeeded: true });
  story.watched(3, 1);
  expect(messagesOf(story)).toEqual(["revision 5 is stale: revision 6 had already been returned"]);
});

test("rejects a put that keeps the value of a key that is not there", () => {
  const story = shortStory();
  story.answered(2, "kv/put", { key: "k2", ignore_value: true }, 6);
  story.watched(3, 1);
  expect(messagesOf(story)).toEqual([
    expect.stringContaining("the request should have been refused: k2 does not exist"),
  ]);
});

test("rejects a write that has failed and is there, and one that is there twice", () => {
  const story = new Story();
  story.add(0, "invoke", "kv/put", { key: "k0", value: "a" });
  story.add(0, "fail", "kv/put", null);
  for (const value of ["a", "b", "b"]) story.does(1, "kv/put", { key: "k0", value });
  story.watched(3, 1);
  expect(messagesOf(story)).toEqual([
    "k0 = a was written at revision 2, though the write was reported as failed",
    "k0 = b was written twice, at revisions 3 and 4",
  ]);
});

test("accepts that a put which keeps the value writes it again, once", () => {
  const story = new Story();
  story.does(1, "kv/put", { key: "k0", value: "a" });
  story.does(1, "kv/put", { key: "k0", ignore_value: true });
  story.does(1, "kv/put", { key: "k0", value: "a" });
  story.watched(3, 1);
  expect(messagesOf(story)).toEqual(["k0 = a was written twice, at revisions 3 and 4"]);
});

test("a put that keeps the value does not excuse one that comes back after another", () => {
  const story = new Story();
  story.add(0, "invoke", "kv/put", { key: "k0", ignore_value: true });
  for (const value of ["a", "b", "a"]) story.does(1, "kv/put", { key: "k0", value });
  story.watched(3, 1);
  expect(messagesOf(story)).toEqual(["k0 = a was written twice, at revisions 2 and 4"]);
});

test("says how many answers it cannot judge where no watch has seen the changes", () => {
  const story = shortStory();
  story.does(2, "kv/range", ALL);
  story.watched(3, 5);
  // The store was empty before the first of them.
  expect(checkOrder(story.evidence)).toEqual({ violations: [], judged: 1, skipped: 4 });
});

test.each([
  ["1", [expect.stringContaining("member 1 went back from revision 5 to 4")]],
  ["2", []],
])("a serializable read may be older than an answer of another member only: member %s", (member_id, expected) => {
  const story = shortStory();
  story.answered(0, "kv/range", { key: "k0" }, 5, { header: { revision: 5, member_id: "1" } });
  story.answered(0, "kv/range", { key: "k0", serializable: true }, 4, { header: { revision: 4, member_id } });
  story.watched(2, 1);
  expect(checkOrder(story.evidence).violations.map(({ message }) => message)).toEqual(expected);
});

test("a key that was written where no watch has looked is not taken for absent", () => {
  const story = new Story();
  story.does(0, "kv/put", { key: "k1", value: "a" });
  story.does(0, "kv/put", { key: "k0", value: "b" });
  story.does(0, "kv/range", { key: "k0", range_end: "l" });
  story.watched(1, 3);
  expect(messagesOf(story)).toEqual([]);
});
