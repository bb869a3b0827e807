/** Small failures whose cause lies far from the violation, behind many other steps. */
import { expect, test } from "vitest";
import { recordWhole } from "../../explain/explain-run.ts";
import { draftOf } from "../../explain/story/story.ts";
import { execute } from "../../run/execute.ts";
import { jsonCodec } from "../../systems/kit/json-codec.ts";
import { openJournal } from "../../systems/kit/json-journal.ts";
import { keyValue, workload } from "../../workloads/index.ts";
import { api, call, explained, list, store } from "./small.fixture.ts";

const write = (key: string, value: string) => ({ ...call("write", value, 5000), key });
const writes = [write("k1", "v70"), ...Array.from({ length: 30 }, (_, i) => write(`k${2 + (i % 3)}`, `v${100 + i}`))];
const calls = [...writes, { ...call("read", null, 600_000), key: "k1" }];
const crash = (kind: string, atUs = 700_000) => ({ kind, hosts: ["n1"], atUs, forUs: 1000 });

test.each([
  ["in place", /truncates \/app\/log to 0 bytes\nn1 writes \["k2".* to \/app\/log\n/],
  ["rename", /writes \["k2".* to \/app\/next\n(.*\n)?n1 renames \/app\/next to \/app\/log\n/],
  ["snapshot", /writes \["k2".* to \/app\/next\n(.*\n)?n1 renames .*\nn1 truncates \/app\/log to 0 bytes\n/],
])("a compaction that leaves out the violation's key is shown: %s", async (FLAW, steps) => {
  const participant = { file: "./fixtures/log-store.cjs", env: { FLAW } };
  const subject = keyValue({ participant, participants: 1, faults: { participants: ["kill"] } });
  const { text } = await explained(subject, calls, [crash("kill")]);
  expect(text).toMatch(/n1 writes \["k1","v70"\] to \/app\/log/);
  expect(text).toMatch(steps);
});

test("a journal's snapshot that leaves out the key is shown, with results and without its bookkeeping", async () => {
  const participant = async (host) => {
    const values = new Map();
    const { append } = await openJournal(host, {
      apply: ([key, value]) => values.set(key, value).size,
      snapshot: () => [...values].slice(1),
      bytesMax: 300,
    });
    return { write: async (key, value) => void (await append([key, value])), read: (key) => values.get(key) ?? null };
  };
  const subject = keyValue({ participant, participants: 1, faults: { participants: ["power-loss"] } });
  const { text, story, recording } = await explained(subject, calls, [crash("power-loss")]);
  expect(text).toMatch(/appends \["k1","v70"\] to \/journal -> 1\n.*writes the snapshot \[\["k2"[^\n]*\n/s);
  expect(text).not.toMatch(/torn-file|unfinished write|journal-replaced|not confirmed/);
  const recordOf = (words: string) => story.find((line) => line.step && line.text.includes(words)).step;
  expect(recording.outcome.trace[recordOf("restarts").record].action).toBe("host.boot");
  expect(recordOf("the snapshot")).toMatchObject({ hasNoRecord: true, host: "n1" });
});

test("a snapshot that omits state without a key is shown before the crash that reveals it", async () => {
  const server = async (host) => {
    let count = 0;
    const { append } = await openJournal(host, { apply: () => ++count, snapshot: () => [], bytesMax: 300 });
    api.serve(host, { add: (item) => append({ item }), list: () => count, ping: () => {} });
  };
  const assert = (_, [{ result }]) => result >= 30;
  const subject = workload({ ...list, servers: { n1: server }, faults: { servers: ["kill"] }, assert });
  const adds = Array.from({ length: 30 }, (_, i) => call("add", `i${i}`, 1000));
  const { text } = await explained(subject, adds, [crash("kill", 900_000)]);
  expect(text).toMatch(/n1 writes the snapshot .* over the records of \/journal.*kill of n1/s);
});

test("each type of message that a needed action caused is shown once, and its helper is not the position", async () => {
  const server = (host) => {
    const items: string[] = [];
    api.serve(host, { add: (item) => void items.push(item), list: () => items, ping: () => {} });
    let count = 0;
    const send = (to: string, type: string) => socket.send({ host: to, port: 9 }, { type, id: ++count });
    const socket = host.net.open({
      port: 9,
      codec: jsonCodec(),
      onMessage({ type }, from) {
        if (type === "fence") send(from.host, "fenced");
        if (type === "fenced") items.length = 0;
      },
    });
    host.spawn("chatter", async () => {
      for (let round = 1; round < 40; round++) {
        await host.timers.sleep(30_000);
        await api.client(host, host.name === "n1" ? "n2" : "n1").ping({ ["x".repeat(round)]: true });
      }
    });
    return { actions: { fence: () => void ["n2", "n3"].map((to) => send(to, "fence")) } };
  };
  const assert = (_, [{ result }]) => result.includes("i70");
  const subject = workload({ ...list, servers: { n1: server, n2: server, n3: server }, assert, hasActions: true });
  const plan = [{ kind: "action", name: "fence", hosts: ["n1"], atUs: 600_000, forUs: 1 }];
  const { text, story } = await explained(subject, [call("add", "i70")], plan);
  expect(text).toMatch(/n1 sends \{"type":"fence","id":1\|2\} to n2, n3\n.* sends \{"type":"fenced".*\(likewise n./);
  const sources = story.filter((line) => line.text.includes('"type":"fence')).map(({ step }) => step.source);
  expect(sources).toEqual([expect.stringMatching(/^\S+:\d+$/), expect.stringMatching(/^\S+:\d+$/)]);
  expect(sources[0]).not.toBe(sources[1]);
});

test("an invariant has the changes that set the values which it compared, and the calls behind them", async () => {
  const server = (host) => {
    const state = { items: new Map(), beats: 0 };
    host.observe("state", () => state);
    const add = async (item) => {
      state.items.set(item, true);
      if (host.name === "n1") await api.client(host, "n2").add(item);
    };
    api.serve(host, { add, list: () => [...state.items.keys()], ping: () => {} });
    host.spawn("beat", async () => {
      for (; ; state.beats++) await host.timers.sleep(10_000);
    });
    if (host.name === "n2") host.timers.after(900_000, () => void state.items.delete("i70"));
  };
  const isCopied = ({ states, calls }) =>
    calls.every(
      ({ f, input, status }) =>
        f !== "add" || status !== "ok" || (states.n1.items.has(input) && states.n2.items.has(input)),
    );
  const subject = workload({ ...list, servers: { n1: server, n2: server }, invariants: { isCopied } });
  const adds = Array.from({ length: 30 }, (_, i) => call("add", `i${50 + i}`, 1000));
  const { text } = await explained(subject, adds);
  expect(text).toMatch(/c1 to n1: add\("i70"\).*n1 [^\n]*changes: items.i70 true.*c1 completes add "i70"/s);
  expect(text).toMatch(/n2 runs a timer.*\nn2 changes: items.i70 true→absent\nn2 violates isCopied/);
});

test("an uncaught error has its whole stack", async () => {
  const inner = () => JSON.parse("{");
  const middle = () => inner();
  const outer = () => middle();
  const server = (host) => void host.timers.after(400_000, () => outer());
  const { text } = await explained(workload({ ...list, servers: { n1: server } }), [call("add", "i70")]);
  expect(text).toMatch(/^Its stack: inner \(\S+:\d+\) < middle .* < outer /);
});

test("a reply has its time of arrival if its caller has received another listed message before it", async () => {
  const server = (host) => {
    const items: string[] = [];
    const add = async (item) => {
      if (host.name === "n2") return api.client(host, "n1").ping();
      items.push(item);
      await api.client(host, "n2").add(item);
    };
    api.serve(host, { add, list: () => items, ping: () => void items.splice(0) });
  };
  const assert = (_, [{ result }]) => result.includes("i70");
  const { text } = await explained(workload({ ...list, servers: { n1: server, n2: server }, assert }), [
    call("add", "i70"),
  ]);
  expect(text).toMatch(
    /n1 to n2: add\("i70"\) -> \S+ \(the reply arrives at [\d.]+ ms\)\nn2 to n1: ping\(\) -> \S+( \(and .*)?\n/,
  );
});

test("an invariant has the earlier change that its violation undid, and no changes of other elements", async () => {
  const server = async (host) => {
    const slots = [null, null];
    host.observe("state", () => ({ slots }));
    const { append } = await openJournal(host, { apply: () => {}, snapshot: () => [] });
    const add = async (slot, round) => {
      await append({ slot, round });
      slots[slot] = { round };
    };
    api.serve(host, { add, list: () => [], ping: () => {} });
    host.timers.after(900_000, () => void (slots[0] = null));
  };
  const staysFilled = ({ states, previous }) => !previous.n1.slots[0]?.round || states.n1.slots[0] !== null;
  const subject = workload({ ...list, servers: { n1: server }, invariants: { staysFilled } });
  const adds = Array.from({ length: 20 }, (_, i) => call("add", [Number(i > 0), i + 1], 1000));
  const { text } = await explained(subject, adds);
  expect(text).toMatch(/add\(0,1\).*appends \{"slot":0,"round":1\}.*changes: slots\[0\] null→\{round 1\}/s);
  expect(text).toContain("changes: slots[0] {round 1→absent}→null");
  expect(text).not.toMatch(/slots\[1\][^\n]*→|"slot":1/);
});

test("a call that timed out and ran twice has both records, and an id that equals the result is not followed", async () => {
  const server = async (host) => {
    let count = 10;
    const { append } = await openJournal(host, { apply: () => ++count, snapshot: () => [] });
    const add = async (id) => {
      const isSlow = (await append({ id })) === 31;
      if (isSlow) await host.timers.sleep(1_100_000);
    };
    api.serve(host, { add, list: () => count, ping: () => {} });
  };
  const participant = (host) => {
    const { add, list } = api.client(host, "n1");
    return { add: (id) => add(id).catch(() => add(id)), list };
  };
  const model = { initial: () => ({ count: 10 }), add: (state) => void state.count++, list: ({ count }) => count };
  const subject = workload({ ...list, servers: { n1: server }, participant, assert: undefined, model });
  const adds = Array.from({ length: 21 }, (_, i) => call("add", 32 + i, 1000));
  const { text, recording } = await explained(subject, adds);
  expect(text).toMatch(/appends \{"id":52\} to \/journal -> 31.*appends \{"id":52\} to \/journal -> 32/s);
  expect(text).not.toMatch(/add\(32\)|"id":32/);
  const logs = recording.outcome.trace.filter(({ action }) => action === "host.log");
  expect(logs).toMatchObject([{ host: "c1", data: { message: "gives up: n1 did not reply to add() within 1000 ms" } }]);
});

test("a draft shows the faults of the violation's host, marks none, and omits a call that has only begun", async () => {
  const server = (host) => {
    const state = { isBroken: false };
    host.observe("state", () => state);
    store(host);
    host.timers.after(700_000, () => {
      state.isBroken = true;
      void api.client(host, "c1").ping();
    });
  };
  const isWhole = ({ states }) => !states.n1.isBroken;
  const faults = { servers: ["kill"], participants: ["kill"] };
  const subject = workload({ ...list, servers: { n1: server }, faults, invariants: { isWhole } });
  const ofClient = [3, 4, 5].map((i) => ({ ...crash("kill", i * 100_000), hosts: ["c1"] }));
  const { recording } = await explained(subject, [call("add", "i70")], [crash("kill", 100_000), ...ofClient]);
  const draft = draftOf(recording, subject);
  expect(draft.map(({ text }) => text).join("\n")).toMatch(/^kill of n1/m);
  expect(draft.filter(({ text, step }) => step?.mark === "fault" || text.endsWith("a call"))).toEqual([]);
});

test("the recording of a stalled run ends at its deadline", async () => {
  let lastUs = 0;
  const server = (host) => {
    api.serve(host, { add: () => {}, list: () => [], ping: () => {} });
    host.spawn("tick", async () => {
      for (const startUs = host.clock.monotonicUs(); ; lastUs = host.clock.monotonicUs() - startUs)
        await host.timers.sleep(1_000_000);
    });
  };
  const participant = () => ({ add: () => new Promise(() => {}), list: () => [] });
  const subject = workload({ ...list, servers: { n1: server }, participant });
  const { outcome } = (await explained(subject, [call("add", "i70")])).recording;
  expect(JSON.stringify(outcome.verdicts)).toContain("It had not recovered");
  await recordWhole({ outcome, scenario: subject, execute, as: { scenario: { name: "", file: null } } });
  expect(lastUs).toBeLessThan(1.1 * outcome.result.virtualUs);
});

test("a stall has the last call that a server gave up", async () => {
  const server = (host) => {
    const add = async () => {
      await api
        .client(host, "n2")
        .ping()
        .catch(() => {});
      for (let round = 0; round < 60; round++) await api.client(host, "n2").list();
    };
    api.serve(host, { add: () => void add(), list: () => [], ping: () => host.timers.sleep(1_100_000) });
  };
  const participant = (host) => ({
    add: () =>
      api
        .client(host, "n1")
        .add()
        .then(() => new Promise(() => {})),
    list: () => [],
  });
  const subject = workload({ ...list, servers: { n1: server, n2: server }, participant });
  const { text } = await explained(subject, [call("add", "i70")]);
  expect(text).toContain("n1 logs: gives up: n2 did not reply to ping() within 1000 ms");
});
