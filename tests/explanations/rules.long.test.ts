/** A small failure for each rule that the golden explanations hardly reach. */
import { expect, test } from "vitest";
import { localLaboratory } from "../../campaign/shrink/local-laboratory.fixture.ts";
import { explainIn } from "../../explain/explain-run.ts";
import { variantOf } from "../../explain/story/faults.ts";
import { execute } from "../../run/execute.ts";
import type { RunOutcome } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";
import { openJournal } from "../../systems/kit/json-journal.ts";
import { rpc } from "../../systems/kit/rpc.ts";
import { lock, set, workload } from "../../workloads/index.ts";
import { brokenRules } from "./rules.fixture.ts";

const api = rpc(7000, ["add", "list", "ping"]);
const call = (f: string, value: unknown, afterUs = 0) => ({ process: 0, afterUs, f, value });

async function explained(scenario: Scenario, calls: unknown[], faults: unknown[] = []) {
  const settings = { chaosUs: 1_000_000, latencyUs: 1000, isSteady: true, healing: "all" };
  const input = { seed: "1", settings, workload: calls, plan: { format: 1, faults } };
  const outcome = await execute(scenario, input, { isTracing: true });
  expect(outcome.result.verdict, JSON.stringify(outcome.result.properties)).toBe("failed");
  const run = { outcome, scenario, execute, as: { scenario: { name: scenario.name, file: null } } };
  const traced: RunOutcome[] = [];
  const options = { signal: new AbortController().signal, onTraced: (each: RunOutcome) => traced.push(each) };
  const { story, effort } = (await explainIn(localLaboratory(execute, scenario), run, options))!;
  const text = story.map(({ text, step }) => (step?.mark ? `${text} <- ${step.mark}` : text)).join("\n");
  expect(traced[0]!.result.digest).toBe(outcome.result.digest);
  expect(brokenRules(story, traced[0]!)).toEqual([]);
  const brokenWithout = (part: string): string =>
    `${brokenRules(
      story.filter(({ text }) => !text.includes(part)),
      traced[0]!,
    )}`;
  return { text, story, effort, brokenWithout, events: outcome.result.events };
}

function store(host): void {
  const items: string[] = [];
  api.serve(host, { add: (item) => void items.push(item), list: () => items, ping: () => {} });
}

async function watcher(host): Promise<void> {
  const { ping } = api.client(host, "n1");
  for (let round = 1; ; round++) {
    await host.timers.sleep(30_000);
    await ping(round).catch(() => {});
    host.observe("watcher", () => ({ round }));
  }
}

async function chatter(host): Promise<void> {
  for (let round = 1; round < 60; round++) {
    await host.timers.sleep(20_000);
    await api.client(host, "n3").add({ ["x".repeat(round)]: true });
  }
}

const list = {
  servers: { n1: store, n2: watcher },
  participants: 1,
  participant: (host) => ({ ...api.client(host, "n1") }),
  writes: { add: (_, { unique }) => [`i${unique}`] },
  reads: { list: () => [] },
  assert(_, [{ result }]) {
    if (result.indexOf("i70") !== result.lastIndexOf("i70")) throw new Error("i70 is in the list twice");
  },
};

test("a failed assertion ends with the read that shows it, and has no idle traffic", async () => {
  const { text, story, brokenWithout } = await explained(workload(list), [call("add", "i70"), call("add", "i70")]);
  expect(text).toMatch(/to n1: add\("i70"\).*to n1: add\("i70"\).*completes list .*i70.*i70.* <- violation/s);
  expect(text).not.toMatch(/ping|watcher/);
  expect(story.filter(({ part }) => part === "end")).toEqual([]);
  expect(brokenWithout("list()")).toMatch(/start.*reply/);
});

test("an item that one participant has lost is blamed on that one's read", async () => {
  const participant = (host) => {
    const client = api.client(host, "n1");
    return {
      add: client.add,
      size: () => 0,
      list: async () => (await client.list()).slice(host.name === "c2" ? 1 : 0),
    };
  };
  const assert = (_, reads) => {
    if (reads.some(({ f, result }) => f === "list" && !result.includes("i70"))) throw new Error("i70 is lost");
  };
  const reads = { ...list.reads, size: () => [] };
  const { text } = await explained(workload({ ...list, participants: 3, participant, reads, assert }), [
    call("add", "i70"),
  ]);
  expect(text).toMatch(/c2 completes list -> .* <- violation/);
});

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
  expect(text).toMatch(/to n1: list\(\) -> \["i70".*\]\n.*to n2: list\(\) -> \[\] <- arrives after the call returned/);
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
  expect(text).toMatch(/begins to open \/app\/lines <- pending.*completes read.*<- violation/s);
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
  expect(text).toMatch(/c1 completes take "quick" -> false <- violation\nLater, c2 completes take "slow" -> false/);
});

test("each holder of a lock has the replies that it counted", async () => {
  const votes = rpc(7000, ["vote"]);
  const server = (host) => votes.serve(host, { vote: () => true });
  const participant = (host) => ({
    acquire: () => Promise.all(["n1", "n2"].map((name) => votes.client(host, name).vote(host.name))),
    release: () => {},
  });
  // Their traffic would take all the room.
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

test("an assertion about earlier calls is blamed on the one with which it begins to fail", async () => {
  const assert = (calls, reads) => {
    const seen = new Set();
    for (const { f, args, result } of [...calls, ...reads]) {
      if (f === "add" && seen.has(args[0])) throw new Error(`${args[0]} was accepted twice, as ${result}`);
      seen.add(args[0]);
    }
  };
  const { text } = await explained(
    workload({ ...list, assert }),
    ["i70", "i71", "i70", "i72"].map((id) => call("add", id)),
  );
  expect(text).toMatch(/add\("i70"\).*add\("i70"\).*completes add "i70" -> null <- violation/s);
  expect(text).not.toMatch(/i72|list/);
});

test("a lost item is not blamed on the call that added it", async () => {
  const participant = (host) => ({ add: api.client(host, "n1").add, list: () => [] });
  const assert = (calls, reads) => {
    const found = reads.flatMap(({ result }) => result);
    for (const { args } of calls) if (!found.includes(args[0])) throw new Error(`${args[0]} is lost`);
  };
  const { text } = await explained(workload({ ...list, participant, assert }), [call("add", "i70")]);
  expect(text).toMatch(/completes list -> \[\] <- violation/);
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
  const { text } = await explained(subject, [
    call("write", ["k1", "v70"]),
    call("write", ["k1", "v71"], 50_000),
    call("read", "k1", 700_000),
  ]);
  expect(text).toMatch(
    /n2 appends .*v70.*n2 appends .*v71.*n1 to n2: write\("k1","v70"\).*n2 appends .*v70.*<- violation/s,
  );
  expect(text).not.toContain("last shows");
});

test.each([
  ["an earlier read", 1, /completes find "i70" -> false <- violation/],
  ["one of two final reads that are compared", 0, /completes find "i9" -> false <- violation/],
])("an assertion is blamed on the function that it names: %s", async (_, isEarly, violation) => {
  const participant = (host) => ({ ...api.client(host, "n1"), find: () => false });
  const assert = (calls, finals) => {
    const items = finals.find(({ f }) => f === "list")?.result;
    const missed = calls.find(({ f }) => f === "find");
    if (missed) throw new Error(`find missed ${missed.args[0]}`);
    if (items?.includes("i70") && finals.some(({ f }) => f === "find")) throw new Error("find lacks i70");
  };
  const reads = { list: () => [], find: () => ["i9"] };
  const calls = [call("add", "i70"), ...(isEarly ? [call("find", "i70")] : [])];
  expect((await explained(workload({ ...list, participant, reads, assert }), calls)).text).toMatch(violation);
});
