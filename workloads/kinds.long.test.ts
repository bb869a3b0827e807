/** The kinds of anomaly that the workloads report. Users store them, so their words are pinned. */
import { expect, test } from "vitest";
import { execute, run } from "../run/execute.ts";
import type { Scenario } from "../run/scenario.ts";
import type { Host } from "../sim/host.ts";
import { election, keyValue, membership, type PubSubDefinition, pubSub, queue, rateLimit, replicas } from "./index.ts";

async function kindsOf(scenario: Scenario): Promise<readonly string[]> {
  const { verdicts } = await execute(scenario, { seed: "1", plan: { format: 1, faults: [] } });
  return verdicts.flatMap(({ verdict }) => (verdict.kind === "invalid" ? (verdict.evidence.kinds ?? []) : [])).sort();
}

const withinUs = 3_000_000;

/** Replicas in which the edits of each author reach only the listed hosts. */
function reaching(receivers: { readonly [author: string]: readonly string[] }): Scenario {
  const edits: (readonly [author: string, item: string])[] = [];
  const participant = ({ name }: Host) => ({
    // A run that learns the timing comes first.
    start: () => edits.splice(0),
    edit: (item: string) => edits.push([name, item]),
    read: () => edits.flatMap(([author, item]) => ((receivers[author]?.includes(name) ?? true) ? item : [])),
  });
  return replicas({ participant, withinUs });
}

test("lost items have one kind for each distance that they travelled", async () => {
  expect(await kindsOf(reaching({ n1: ["n1"], n2: ["n2"] }))).toEqual(["an item is only on its author"]);
  expect(await kindsOf(reaching({ n1: [], n2: ["n2", "n3"] }))).toEqual([
    "an item is on no replica",
    "an item reached another replica, but is missing on some",
  ]);
});

test("a job that no worker got differs from one that was abandoned", async () => {
  const participant = (host: Host) => {
    let handle = async (_: string): Promise<void> => {};
    return {
      enqueue: (job: string) => void (host.name === "n1" && handle(job)),
      work: (given: typeof handle) => (handle = given),
    };
  };
  expect(await kindsOf(queue({ participant, withinUs, jobUs: 2_000_000_000 }))).toEqual([
    "a job was never delivered",
    "a job was started and never finished",
  ]);
  const starting = queue({ participant, withinUs, jobUs: 2_000_000_000, guarantee: "started-at-least-once" });
  expect(await kindsOf(starting)).toEqual(["a job was never delivered"]);
});

test("a monitor's violation has its kind", async () => {
  const participant = () => ({ enqueue: () => {}, work: (handle: (job: string) => unknown) => handle("stray") });
  expect(await kindsOf(queue({ participant }))).toEqual(["a job was never enqueued"]);
});

test("the anomalies of all views count", async () => {
  const participant = ({ name }: Host) => ({ view: () => (name === "n1" ? [] : ["n1", "n2", "n3", "ghost"]) });
  expect(await kindsOf(membership({ participant, withinUs }))).toEqual([
    "a view has an unknown name",
    "a view lacks a live member",
  ]);
});

test("the number of leaders is not part of a kind", async () => {
  const participant = () => ({ isLeader: () => true, token: () => 1 });
  expect(await kindsOf(election({ participant, withinUs, overlapUs: 100_000 }))).toEqual([
    "several leaders",
    "too many holders at once",
    "two leaders in one term",
  ]);
});

test("followers must name the leader", async () => {
  const participant = ({ name }: Host) => ({
    isLeader: () => name === "n1",
    leader: () => (name === "n3" ? null : name),
  });
  expect(await kindsOf(election({ participant, withinUs, overlapUs: 800_000 }))).toEqual([
    "a participant knows no leader",
    "a participant names the wrong leader",
  ]);
});

/** `route` returns what a subscriber hears when a message is published. */
function topic(
  route: (message: string, from: string, to: string) => string[],
  options = {},
): Promise<readonly string[]> {
  const subscribers = new Map<string, (message: string, from: string) => void>();
  const participant: PubSubDefinition["participant"] = (host) => {
    const inbox: string[] = [];
    return {
      publish: (message) => subscribers.forEach((deliver) => void deliver(message, host.name)),
      subscribe: async (hear) => {
        subscribers.set(host.name, (message, from) => inbox.push(...route(message, from, host.name)));
        for (; ; await host.timers.sleep(200_000)) inbox.splice(0).forEach(hear);
      },
    };
  };
  return kindsOf(pubSub({ participant, withinUs, ...options }));
}

test("a topic is held to what it promises", async () => {
  const strict = { guarantee: "exactly-once", isOrdered: true };
  const lossy = (message: string) => (message.endsWith("5") ? [] : [message]);
  expect(await topic((message, from, to) => (from === to ? [] : [message]), strict)).toEqual([]);
  expect(await topic((message) => [...lossy(message), ...lossy(message)])).toEqual([]);
  expect(await topic(lossy, strict)).toEqual(["a subscriber missed a message"]);
  expect(await topic((message) => [message, message], strict)).toEqual(["a message was heard twice"]);
  expect(await topic(() => ["stray"])).toEqual(["a message was never published"]);
  expect(await topic((message, from, to) => (from === "n1" || to === "n2" ? [] : [message]))).toEqual([
    "a subscriber hears nothing",
    "a subscriber misses one publisher",
  ]);
});

test("a client that queues while offline must deliver what it could not acknowledge", async () => {
  const dropping = (message: string) => {
    if (message.endsWith("5")) throw new Error("offline");
    return [message];
  };
  const expectedErrors = ["offline"];
  expect(await topic(dropping, { guarantee: "at-least-once", expectedErrors })).toEqual([]);
  expect(await topic(dropping, { guarantee: "offline-queue", expectedErrors })).toEqual([
    "a subscriber missed a message",
  ]);
  expect(await topic((message) => [message, message], { guarantee: "offline-queue" })).toEqual([]);
});

test("a participant may have a helper whose name resembles that of a later function", async () => {
  const participant = () => ({ edit: () => {}, read: () => [], readserver: () => [], is_settled: () => true });
  expect(await kindsOf(replicas({ participant, withinUs }))).not.toEqual([]);
});

test("what is wrong at rest fails a run, and is checked only if a participant can say it", async () => {
  const view = () => ["n1", "n2", "n3"];
  const withRest = (atRest) =>
    membership({ participant: () => ({ view, atRest }), withinUs, faults: { participants: ["pause"] } });
  const namesOf = async (scenario) => (await run(scenario, { seed: "1" })).properties.map(({ name }) => name);
  expect(await kindsOf(withRest(() => "a connection is open"))).toEqual(["something is wrong at rest"]);
  expect(await kindsOf(withRest(() => Promise.reject(new Error("no"))))).toEqual(["something is wrong at rest"]);
  expect(await kindsOf(withRest(() => []))).toEqual([]);
  await expect(kindsOf(membership({ participant: () => ({ view, atrest: () => {} }) }))).rejects.toThrow('"atRest"?');
  expect(await namesOf(withRest(() => {}))).toContain("at-rest");
  expect(await namesOf(withRest(undefined))).not.toContain("at-rest");
});

/** Each participant caches one shared store, for `ttlUs`. */
function cache(ttlUs: number, stored = (value) => value, guarantee = "eventual"): Promise<readonly string[]> {
  const store = new Map<string, string | null>();
  const participant = (host: Host) => {
    const cached = new Map<string, string | null | undefined>();
    return {
      start: () => store.clear(),
      write: (key: string, value: string) => store.set(key, stored(value)),
      read: (key: string) => {
        if (!cached.has(key)) host.timers.after(ttlUs, () => void cached.delete(key));
        return cached.set(key, cached.has(key) ? cached.get(key) : store.get(key)).get(key);
      },
    };
  };
  return kindsOf(keyValue({ participant, withinUs, guarantee, limits: { overtimeUs: 0 } }));
}

test("a cache may be stale, but not for good", async () => {
  expect(await cache(1_000_000)).toEqual([]);
  expect(await cache(1_000_000_000)).toContain("a stale value stays");
  expect(await cache(1_000_000, () => null)).toEqual(["a write is on no participant"]);
  expect(await cache(1_000_000, () => "stray")).toEqual(["a value was never written"]);
});

test("a cache that must read its own writes may not be stale for its writer", async () => {
  expect(await cache(0, undefined, "read-your-writes")).toEqual([]);
  expect(await cache(1_000_000, undefined, "read-your-writes")).toEqual(["a read misses an own write"]);
});

test("a limiter must limit, admit, and be asked often enough", async () => {
  const limiter = (admit: (host: Host) => boolean | Promise<boolean>) =>
    rateLimit({ participant: (host) => ({ admit: () => admit(host) }), limit: 4, windowUs: 500_000, withinUs });
  expect(await kindsOf(limiter(() => true))).toEqual(["too many calls were admitted"]);
  expect(await kindsOf(limiter(() => false))).toEqual(["no call is admitted again"]);
  const slow = limiter((host) => host.timers.sleep(1_000_000).then(() => true));
  const { verdict, properties } = await run(slow, { seed: "1", settings: { hasFaults: false } });
  expect([verdict, properties.map(({ reason }) => reason).join()]).toEqual([
    "unknown",
    expect.stringContaining("never exceeded"),
  ]);
  await expect(kindsOf(limiter(() => 1 as never))).rejects.toThrow("admit() must return true or false");
});
