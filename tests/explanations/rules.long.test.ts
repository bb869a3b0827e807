/** A small failure for each rule that the golden explanations hardly reach. */
import { expect, test } from "vitest";
import { variantOf } from "../../explain/story/faults.ts";
import { openJournal } from "../../systems/kit/json-journal.ts";
import { rpc } from "../../systems/kit/rpc.ts";
import { lock, set, workload } from "../../workloads/index.ts";
import { api, call, explained, list, store } from "./small.fixture.ts";

async function chatter(host): Promise<void> {
  for (let round = 1; round < 60; round++) {
    await host.timers.sleep(20_000);
    await api.client(host, "n3").add({ ["x".repeat(round)]: true });
  }
}

test("the reply that counted is shown, a later one is marked, and a delay names its messages", async () => {
  const participant = (host) => {
    const [first, second] = ["n1", "n2"].map((name) => api.client(host, name));
    return {
      add: first.add,
      list: () => Promise.race([first.list(), host.timers.sleep(500).then(() => second.list())]),
    };
  };
  const subject = workload({ ...list, servers: { n1: store, n2: store }, participant });
  const delay = {
    kind: "delay",
    shape: "constant",
    meanUs: 1000,
    type: "add",
    includesRetries: true,
    atUs: 0,
    forUs: 1,
  };
  const { text } = await explained(subject, [call("add", "i70"), call("add", "i70")]);
  expect(text).toMatch(
    /to n1: list\(\) -> \["i70".*\] \(the reply arrives at [\d.]+ ms\)\n.*to n2: list\(\) -> \[\] <- arrives after the call returned/,
  );
  expect(variantOf(delay).remarks).toBe(' ("add" messages with their retries)');
});

test("a stuck client has the end of its connection and its first error", async () => {
  const files = { server: "./fixtures/sink.cjs", participant: "./fixtures/sender.cjs" };
  const subject = workload({
    ...files,
    faults: { servers: ["kill"] },
    participants: 1,
    writes: { send: () => [1] },
    assert: () => true,
  });
  const kill = { kind: "kill", hosts: ["n1"], atUs: 800_000, forUs: 1000 };
  const { text, brokenWithout } = await explained(subject, [call("send", 1)], [kill]);
  expect(text).toMatch(/c1 learns that n1 has closed.*c1 has no known outcome for send 1: \S/s);
  expect(brokenWithout("n1")).toMatch(/down.*connection/);
  expect(brokenWithout("outcome")).toContain("error");
});

test("a file call that outlasts its operation is pending", async () => {
  const subject = set({ participant: "./fixtures/appender.cjs", participants: 1 });
  const { text } = await explained(subject, [call("add", "e1", 100_000), call("read", null)]);
  expect(text).toMatch(/begins to open \/app\/lines \(the call (ends at|has not ended).*completes read.*<- violation/s);
});

test.each([
  ["overwrite", "writes <6 bytes> to /app/items at offset 0"],
  ["truncate", "truncates /app/items to 1 byte"],
  ["replace", "renames /app/items to /app/old.*renames /app/spare to /app/old"],
])("a value in a binary file is followed to the step that drops it: %s", async (FLAW, step) => {
  const participant = { file: "./fixtures/records.cjs", env: { FLAW } };
  const subject = set({ participant, participants: 1, faults: { participants: ["kill"] } });
  const kill = { kind: "kill", hosts: ["n1"], atUs: 800_000, forUs: 1000 };
  const { text, story } = await explained(subject, [call("add", "e1", 100_000)], [kill]);
  expect(text).toMatch(new RegExp(`writes <6 bytes: k0e1> to /app/items.*restarts.*${step}`, "s"));
  const steps = story.map(({ text, step }) => `${step?.event} ${text}`);
  expect(steps).toEqual([...new Set(steps)]);
});

test("a failure that waits for minutes has the contents of its messages, and reruns", async () => {
  const participant = (host) => {
    const { add, list } = api.client(host, "n1");
    return { list, add: (item) => add(item).then(() => new Promise(() => {})) };
  };
  const subject = workload({ ...list, participant, withinUs: 180_000_000 });
  const { text, effort, events } = await explained(subject, [call("add", "i70")]);
  expect(events).toBeGreaterThan(25_000);
  expect(text).toContain('to n1: add("i70")');
  expect(effort.reruns).toBeGreaterThanOrEqual(5);
});

test("the violation is the result that the heading names, also if only a later one refutes it", async () => {
  const seat = rpc(7000, ["take"]);
  const refuse = (host) => (guest) => host.timers.sleep(guest === "slow" ? 200_000 : 0).then(() => false);
  const subject = workload({
    server: (host) => seat.serve(host, { take: refuse(host) }),
    participants: 2,
    participant: (host) => seat.client(host, "n1"),
    writes: { take: () => ["quick"] },
    model: { initial: () => ({ takers: 0 }), take: (state) => state.takers++ === 0 },
  });
  const { text } = await explained(subject, [{ ...call("take", "slow"), process: 1 }, call("take", "quick", 50_000)]);
  expect(text).toMatch(
    /take\("slow"\) -> false \(the reply is sent at .*\nc1 completes take "quick" -> false <- violation\n/s,
  );
});

test("each holder of a lock has the replies that it counted", async () => {
  const votes = rpc(7000, ["vote"]);
  const server = (host) => votes.serve(host, { vote: () => true });
  const participant = (host) => ({
    acquire: () => Promise.all(["n1", "n2"].map((name) => votes.client(host, name).vote(host.name))),
    release: () => {},
  });
  // The ranking alone would show only the traffic of n3 and n4.
  const servers = { n1: server, n2: server, n3: store, n4: chatter };
  const subject = lock({ servers, participants: 2, participant, overlapUs: 1000 });
  const calls = [call("hold", 900_000), { ...call("hold", 100_000, 600_000), process: 1 }];
  const { text, brokenWithout } = await explained(subject, calls);
  expect(text).toMatch(
    /c1 to n1: vote.*c1 to n2: vote.*c2 to n1: vote.*c2 to n2: vote.*c2 begins to hold <- violation/s,
  );
  expect(brokenWithout("vote")).toContain("reply");
});

test("an action has its first change, and hosts with journals lose power in one step", async () => {
  const server = async (host) => {
    const { append } = await openJournal(host, { apply: () => {}, snapshot: () => [] });
    const items: string[] = [];
    api.serve(host, { add: (item) => void items.push(item), list: () => items, ping: () => {} });
    host.spawn("busy", async () => {
      for (let round = 1; round < 80; round++) {
        await append({ ["x".repeat(round)]: true });
        await host.timers.sleep(20_000);
      }
    });
    return { actions: { reset: () => append({ removed: items.splice(0).length }) } };
  };
  const assert = (_, [{ result }]) => result.includes("i70");
  const faults = { servers: ["power-loss", "kill"] };
  const subject = workload({ ...list, servers: { n1: server, n2: server }, faults, assert, hasActions: true });
  const plan = [
    { kind: "power-loss", hosts: ["n1", "n2"], atUs: 22_000, forUs: 1000 },
    { kind: "action", name: "reset", hosts: ["n1"], atUs: 900_000, forUs: 1 },
    { kind: "kill", hosts: ["n2"], atUs: 950_000, forUs: 1000 },
  ];
  const { text } = await explained(subject, [call("add", "i70")], plan);
  expect(text).toContain("n1 loses power (likewise n2)\n");
  expect(text).toMatch(/the action reset begins on n1 <- fault\nn1 appends \{"removed":1\}/);
});

test("busy journals do not hide that a power loss takes data from another file", async () => {
  const server = async (host) => {
    for (const folder of ["/first", "/second"]) {
      const { append } = await openJournal(host, { folder, apply: () => {}, snapshot: () => [] });
      host.spawn(folder, async () => {
        await host.timers.sleep(500_000 - (host.clock.monotonicUs() % 500_000));
        for (let round = 1; round < 40; round++) await append({ round });
      });
    }
    await host.disk.mkdir("/own").catch(() => {});
    const file = await host.disk.open("/own/items", { create: true });
    const text = new TextDecoder().decode(await file.read({ offset: 0, length: 100 }));
    const items: string[] = text.match(/i\d+/g) ?? [];
    const add = async (item) => {
      items.push(item);
      await file.append(new TextEncoder().encode(item));
    };
    api.serve(host, { add, list: () => items, ping: () => {} });
  };
  const assert = (_, [{ result }]) => result.includes("i70");
  const subject = workload({ ...list, servers: { n1: server }, faults: { servers: ["power-loss"] }, assert });
  const plan = [{ kind: "power-loss", hosts: ["n1"], atUs: 503_000, forUs: 1000 }];
  const { text } = await explained(subject, [call("add", "i70", 100_000)], plan);
  expect(text).toMatch(/loses .*a write to "\/own\/items" \(no sync of that file\)/);
});

test("an error during recovery starts with the restart", async () => {
  const server = async (host) => {
    await host.disk.mkdir("/own");
    store(host);
  };
  const subject = workload({ ...list, servers: { n1: server }, faults: { servers: ["kill"] } });
  const plan = [{ kind: "kill", hosts: ["n1"], atUs: 500_000, forUs: 1000 }];
  const { text, brokenWithout } = await explained(subject, [call("add", "i70")], plan);
  expect(text).toMatch(/n1 restarts.*EEXIST.* <- violation/s);
  expect(brokenWithout("restarts")).toMatch(/start/);
});

test("values are followed through a front end to the host that stores them", async () => {
  const register = rpc(7000, ["write", "read"]);
  const origin = async (host) => {
    let value = null;
    const { append } = await openJournal(host, { apply: (record) => void (value = record.value), snapshot: () => [] });
    register.serve(host, { write: (key, value) => append({ key, value }), read: () => value });
  };
  const front = (host) => {
    const { write, read } = register.client(host, "n2");
    const repeat = (key, value) => value === "v70" && host.timers.after(200_000, () => write(key, value));
    const first = (key, value) => write(key, value).then(() => void repeat(key, value));
    register.serve(host, { write: first, read });
  };
  const participant = (host) => register.client(host, "n1");
  const subject = workload({
    servers: { n1: front, n2: origin },
    participants: 1,
    participant,
    writes: { write: () => ["k1", "v1"] },
    reads: { read: () => ["k1"] },
    model: {
      initial: () => ({}),
      write: (state, key, value) => void (state[key] = value),
      read: (state, key) => state[key] ?? null,
    },
  });
  const { text, brokenWithout } = await explained(subject, [
    call("write", ["k1", "v70"]),
    call("write", ["k1", "v71"], 50_000),
    call("read", "k1", 700_000),
  ]);
  expect(text).toMatch(
    /n2 appends .*v70.*n2 appends .*v71.*n1 to n2: write\("k1","v70"\).*n2 appends .*v70.*<- violation/s,
  );
  expect(brokenWithout("n1 to n2")).toContain("chain");
});

/** A server that renames its open log before it first writes to it. `store` does the rest of an `add`. */
function renamingServer(store) {
  return async (host) => {
    const file = await host.disk.open("/log.new", { create: true });
    await host.disk.rename("/log.new", "/log");
    await host.disk.syncDir("/");
    const items: string[] = [];
    const add = async (item) => {
      await file.append(new TextEncoder().encode(item));
      await store(file, () => items.push(item));
    };
    api.serve(host, { add, list: () => items, ping: () => {} });
  };
}

test("the steps of a renamed file have its new name", async () => {
  const assert = (_, [{ result }]) => result.includes("i70");
  const servers = { n1: renamingServer((_, apply) => apply()) };
  const subject = workload({ ...list, servers, faults: { servers: ["power-loss"] }, assert });
  const plan = [{ kind: "power-loss", hosts: ["n1"], atUs: 503_000, forUs: 1000 }];
  const adds = ["i70", "i71", "i72"].map((item) => call("add", item, 100_000));
  const { text } = await explained(subject, adds, plan);
  expect(text).toMatch(/n1 writes i70 to \/log <- not synced/);
  expect(text).toMatch(/a write to "\/log" \(no sync of that file\)/);
});

test("a write says that its sync is pending when its host sends a message", async () => {
  const servers = { n1: renamingServer((file) => void file.sync()) };
  const assert = (_, [{ result }]) => result.includes("i70");
  const { text } = await explained(workload({ ...list, servers, assert }), [call("add", "i70", 100_000)]);
  expect(text).toMatch(/n1 writes i70 to \/log \(its sync ends at [\d.]+ ms\)/);
});
