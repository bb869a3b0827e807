import { expect, test } from "vitest";
import { checkLocks } from "./locks.ts";
import { Story } from "./story.fixture.ts";

const SECOND_US = 1_000_000;
const OPTIONS = { clients: 3, driftPpmMax: 0 };

/** Process 0 takes the lock with lease 7, which lives for a second. */
function lockedStory(): Story {
  const story = new Story();
  story.answered(0, "lease/grant", { TTL: 1 }, 1, { ID: "7", TTL: 1 });
  story.answered(1, "lease/grant", { TTL: 1 }, 1, { ID: "8", TTL: 1 });
  story.changes.set(2, [placeOf("l/7", 2, "7")]);
  story.answered(0, "lock/lock", { name: "l", lease: "7" }, 2, { key: "l/7" });
  return story;
}

const placeOf = (key: string, revision: number, lease: string) =>
  ({
    type: "PUT",
    kv: { key, value: "", create_revision: revision, mod_revision: revision, version: 1, lease },
  }) as const;

const goneOf = (key: string, revision: number) =>
  ({
    type: "DELETE",
    kv: { key, value: "", create_revision: 0, mod_revision: revision, version: 0, lease: "" },
  }) as const;

function judge(story: Story): readonly string[] {
  story.watched(2, 1);
  return checkLocks(story.evidence, OPTIONS).map(({ message }) => message.replace(/ \(process.*| l: .*/, ""));
}

test("accepts a lock that goes from one lease to the next once the first has ended, or was given up", () => {
  for (const isGivenUp of [true, false]) {
    const story = lockedStory();
    if (isGivenUp) story.answered(0, "lock/unlock", { key: "l/7" }, 3);
    else story.nowUs += SECOND_US;
    story.changes.set(3, [goneOf("l/7", 3)]);
    story.changes.set(4, [placeOf("l/8", 4, "8")]);
    story.answered(1, "lock/lock", { name: "l", lease: "8" }, 4, { key: "l/8" });
    expect(judge(story)).toEqual([]);
  }
});

test("rejects a lock for a key that is gone, as its lease ended while it waited", () => {
  const story = lockedStory();
  story.changes.set(3, [placeOf("l/8", 3, "8")]);
  story.changes.set(4, [goneOf("l/8", 4)]);
  story.changes.set(5, [goneOf("l/7", 5)]);
  story.nowUs += SECOND_US;
  story.answered(1, "lock/lock", { name: "l", lease: "8" }, 5, { key: "l/8" });
  expect(judge(story)).toEqual(["l/8 acquired the lock, though that key did not exist or was not the oldest waiter"]);
});

test("rejects two holders while the lease of the first is alive", () => {
  const story = lockedStory();
  story.changes.set(3, [goneOf("l/7", 3)]);
  story.changes.set(4, [placeOf("l/8", 4, "8")]);
  story.answered(1, "lock/lock", { name: "l", lease: "8" }, 4, { key: "l/8" });
  expect(judge(story)).toEqual(["two processes hold"]);
});

test("rejects the winner of an election whose key is gone", () => {
  const story = lockedStory();
  story.changes.set(3, [placeOf("l/8", 3, "8")]);
  story.changes.set(4, [goneOf("l/8", 4)]);
  story.nowUs += SECOND_US;
  story.answered(1, "election/campaign", { name: "l", lease: "8" }, 3, { leader: { key: "l/8" } });
  expect(judge(story)).toEqual(["l/8 acquired the lock, though that key did not exist or was not the oldest waiter"]);
});

test.each([
  ["lease/keepalive", { ID: "9" }, 0],
  ["kv/range", { key: "x", serializable: true }, 0],
  ["kv/range", { key: "x" }, 1],
  ["lease/revoke", { ID: "9" }, 1],
])("a later %s of %j dates a victory only if its revision cannot be stale", (method, asked, violations) => {
  const story = lockedStory();
  story.changes.set(3, [placeOf("l/8", 3, "8")]);
  story.changes.set(4, [goneOf("l/7", 4)]);
  story.nowUs += SECOND_US;
  story.answered(1, "election/campaign", { name: "l", lease: "8" }, 3, { leader: { key: "l/8" } });
  story.answered(0, method, asked, 3);
  expect(judge(story)).toHaveLength(violations);
});
