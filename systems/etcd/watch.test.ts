/** What etcd promises of watches (https://etcd.io/docs/latest/learning/api_guarantees), one test for each promise. */
import { beforeAll, describe, expect, test } from "vitest";
import { drive, TestMember } from "./member.fixture.ts";
import { type Event, make, type Message } from "./messages.ts";

type Response = Message<"WatchResponse">;

const eventsOf = (responses: readonly Response[]): readonly Event[] => responses.flatMap(({ events }) => events);
const revisionOf = (event: Event): number => event.kv?.mod_revision ?? 0;

describe("watches are", () => {
  const member = new TestMember();
  let responses: readonly Response[] = [];

  beforeAll(async () => {
    responses = await member.watch({ start_revision: 1, prev_kv: true });
    await drive([member], "watch", 400);
  });

  test("ordered: no event comes after one of a later revision", () => {
    const revisions = eventsOf(responses).map(revisionOf);
    expect(revisions.length).toBeGreaterThan(100);
    expect(revisions).toEqual([...revisions].sort((a, b) => a - b));
  });

  test("unique: no event comes twice", () => {
    const events = eventsOf(responses).map((event) => `${revisionOf(event)} ${event.kv?.key}`);
    expect(new Set(events).size).toBe(events.length);
  });

  test("reliable: no revision is left out", () => {
    const seen = new Set(eventsOf(responses).map(revisionOf));
    const expected = Array.from({ length: member.store.mvcc.revision - 1 }, (_, i) => i + 2);
    expect([...seen]).toEqual(expected);
  });

  test("atomic: the events of one revision come together", () => {
    const firsts = responses.filter(({ events }) => events.length > 0).map(({ events }) => revisionOf(events[0]!)); // it has one
    expect(new Set(firsts).size).toBe(firsts.length);
    expect(responses.some(({ events }) => events.length > 1)).toBe(true);
  });

  test("resumable: from the revision after the last event on, nothing is missing and nothing comes twice", async () => {
    const { compacted } = member.store.mvcc;
    const events = eventsOf(responses);
    for (let start = Math.max(2, compacted); start <= member.store.mvcc.revision; start++) {
      const resumed = eventsOf(await member.watch({ start_revision: start }));
      const expected = events.filter((event) => revisionOf(event) >= start);
      expect(resumed).toEqual(expected.map((event) => ({ ...event, prev_kv: null })));
    }
  });

  test("bookmarkable: a progress notification comes after all events up to its revision", async () => {
    const stream = await member.watch({ start_revision: Math.max(2, member.store.mvcc.compacted) });
    const last = stream.at(-1)!; // at least the answer to the request
    expect(revisionOf(last.events.at(-1)!)).toBe(last.header?.revision);
  });
});

test("a watch that is far behind is served in turns, and progress is told after the last of them", async () => {
  const member = new TestMember();
  await drive([member], "turns", 100);
  const { revision, compacted } = member.store.mvcc;
  const first = Math.max(2, compacted);
  const turns = await member.watch({ start_revision: first }, 3);
  const isProgress = ({ watch_id }: Response): boolean => watch_id === -1;
  for (let i = 0; i < revision; i++) await member.settle();
  const revisions = new Set(eventsOf(turns).map(revisionOf));
  expect([...revisions]).toEqual(Array.from({ length: revision + 1 - first }, (_, i) => first + i));
  expect(turns.length).toBeGreaterThan(5);
  expect(turns.map(isProgress)).toEqual(turns.map((_, i) => i === turns.length - 1));
});

test("progress waits until the member has reached the revision before the start of the watch", async () => {
  const member = new TestMember();
  const responses = await member.watch({ start_revision: 4, progress_notify: true }, 1_000);
  const progressAfterPut = async (): Promise<unknown> => {
    await member.call("kv/put", { key: "a" });
    await member.notifyProgress();
    return responses.slice(1).map(({ watch_id, header }) => `${watch_id} at ${header?.revision}`);
  };
  expect(await progressAfterPut()).toEqual([]);
  expect(await progressAfterPut()).toEqual(["-1 at 3", "0 at 3"]);
});

test("progress is reported to a watch that catches up without an event", async () => {
  const member = new TestMember();
  for (const key of ["a", "b", "c"]) await member.call("kv/put", { key });
  const responses = await member.watch({ key: "other", range_end: "", start_revision: 2 }, 1);
  expect(responses).toHaveLength(1);
  await member.settle();
  expect(responses.slice(1)).toMatchObject([{ watch_id: -1, header: { revision: 4 }, events: [] }]);
});

test("a watch is told when its revision is compacted", async () => {
  const member = new TestMember();
  for (const key of ["a", "b", "c"]) await member.call("kv/put", { key });
  await member.call("kv/compaction", { revision: 3 });
  const responses = await member.watch({ start_revision: 2 });
  expect(responses.at(-1)).toMatchObject({ canceled: true, compact_revision: 3, events: [] });
});

test("a watch that began before its member took a snapshot goes on where it was", async () => {
  const [leader, member] = [new TestMember(), new TestMember()];
  const seen = await member.watch({ start_revision: 1 });
  for (const key of ["a", "b"]) for (const each of [leader, member]) await each.call("kv/put", { key });
  for (const key of ["c", "d"]) await leader.call("kv/put", { key });
  await member.restoreFrom(leader);
  await member.call("kv/put", { key: "e" });
  expect(eventsOf(seen).map(({ kv }) => kv?.key)).toEqual(["a", "b", "c", "d", "e"]);
});

test("a revision that is too long for one response comes in parts, if the client allows it", async () => {
  const member = new TestMember();
  const [parted, whole] = [await member.watch({ fragment: true }), await member.watch({})];
  const puts = ["a", "b", "c"].map((key) =>
    make("RequestOp", { request_put: make("PutRequest", { key, value: "x".repeat(600) }) }),
  );
  await member.call("kv/txn", { success: puts });
  const parts = (responses: readonly Response[]): unknown =>
    responses.slice(1).map(({ events, fragment }) => [events.length, fragment]);
  expect(parts(parted)).toEqual([[1, true], [1, true], [1, false]]); // biome-ignore format: one a line says less
  expect(parts(whole)).toEqual([[3, false]]);
});
