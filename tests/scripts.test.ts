import assert from "node:assert/strict";
import { expect, test } from "vitest";
import { builtIn, cluster, execute, openJournal, rpc, run, scripted } from "../index.ts";
import { play } from "../run/script/play.fixture.ts";
import { keyValue } from "../workloads/index.ts";
import { shownAs } from "../campaign/corpus/attempts.ts";
import { KnownFailures } from "../campaign/corpus/known-failures.ts";
import { describeKinds, formerKindsOf } from "../campaign/failures/signature.ts";

const hosts = cluster({ n1: (host) => host, slow: () => new Promise(() => {}) });
const callNobody = (t) => t.on("n2", () => 1);

test.each([
  ['without waiting for "call on n1"', (t) => [t.on("n1", () => 1), t.sleep(5)][1]],
  ['without waiting for "call on n1"', (t) => void assert.rejects(t.on("n1", () => 1))],
  ["add await, or", (t) => ["slow"].forEach(async (name) => await t.on(name, () => 1))],
  ["did not end within", (t) => Promise.race([t.on("slow", () => 1), t.until("rain", () => false)])],
  ['"wait for rain" did not end within 30000 ms', (t) => assert.rejects(t.until("rain", async () => false))],
  ["slow's program has not returned", (t) => t.on("slow", () => 1)],
  ["a promise that is no step", (t) => t.sleep(1).then(() => new Promise(() => {}))],
  ['no host "n2"', (t) => assert.rejects(async () => t.on("n2", () => 1))],
  ['no host "n2"', (t) => t.isolate("n2")],
  ["expected 2, found 1", (t) => t.on("n1", () => assert.equal(1, 2))],
  ["ENOENT", (t) => [t.on("n1", (host) => host.disk.open("/x")).then(String), t.sleep(1e6)][1]],
  ["n1 is down", (t) => assert.rejects(async () => t.kill("n1") ?? t.on("n1", () => 1))],
  ["n1 went down", (t) => t.on("n1", (host) => host.exit("done"))],
  ["kill cannot be injected", (t) => t.kill("n1", "n1")],
  ['has no "forUs"', (t) => t.fault({ kind: "pause", hosts: ["n1"], forUs: 5 })],
  ["c1 has no handle", (t) => t.peek("c1")],
  ["cause: Error: closed", () => Promise.reject(new Error("failed", { cause: new Error("closed") }))],
  ["called from tests/scripts.test.ts", (t) => callNobody(t)],
  ["whole microseconds", (t) => t.sleep(0.5)],
])("a mistake fails the script at its line: %s", async (text, script) => {
  const { verdict, properties } = await run(scripted("wrong", hosts, script), { seed: "1" });
  expect([verdict, properties[0].reason]).toEqual(["failed", expect.stringContaining(text)]);
  expect(properties[0].reason).toMatch(/^tests.scripts.test.ts:\d+: /);
});

test.each([
  ["unknown", async (t) => t.restart("n1")],
  ["failed", (t) => t.on("n1", (host) => host.always(false, "sound"))],
])("a script that checks nothing, or whose host fails an assertion, is %s", async (verdict, script) => {
  expect(await run(scripted("idle", hosts, script), { seed: "1" })).toMatchObject({ verdict });
});

test.each([[{ running: 7 }], [() => ({ running: 7 })]])("a failed assertion shows its details %s", async (details) => {
  const script = (t) => t.on("n1", (host) => host.always(false, "within-limit", details));
  const { properties } = await run(scripted("limit", hosts, script), { seed: "1" });
  expect(properties.find(({ name }) => name === "within-limit").reason).toMatch(/running\W+7/);
});

const block = (t) => t.on("n1", () => new Promise(() => {}));

test("a call may lose a race, also in a helper or a chain, and for longer than a step may take", () =>
  play(hosts, async (t) => {
    const chained = block(t).then(() => "done");
    expect(await Promise.race([chained, t.sleep(5).then(() => "blocked")])).toBe("blocked");
    await t.sleep(40_000_000);
    const helper = async () => void (await block(t));
    await Promise.race([helper(), t.sleep(5)]);
    await Promise.any([block(t), t.on("n1", () => 1)]);
  }));

test("a race does not excuse a missing await next to it", async () => {
  const script = async (t) => {
    void assert.rejects(block(t));
    await Promise.race([block(t), t.sleep(5)]);
  };
  expect((await run(scripted("wrong", hosts, script), { seed: "1" })).verdict).toBe("failed");
});

test("a script that tolerates a missing method gets a warning", async () => {
  const { warnings } = await play(hosts, async (t) => {
    await assert.rejects(t.on("n1", (host) => host.renamed()));
    await assert.rejects(t.on("n1", (host) => host.disk.open("/x")));
  });
  expect(warnings).toEqual([expect.stringMatching(/scripts.test.ts:\d+: .*host.renamed is not a function/)]);
});

test("each step has its own kind of failure, and a known entry of 0.6.0 excuses only the one that it shows", async () => {
  const found = [];
  for (let wrong = 0; wrong < 6; wrong++) {
    let calls = 0;
    const outside = async (t) => {
      assert.notEqual(await t.on("n1", () => calls++), wrong);
    };
    const inside = (t) => t.on("n1", () => assert.notEqual(calls++, wrong));
    const chained = (t) => t.on("n1", () => calls++).then((call) => assert.notEqual(call, wrong));
    const story = scripted("story", hosts, async (t) => {
      await outside(t);
      await outside(t);
      await inside(t);
      await inside(t);
      await chained(t);
      await chained(t);
    });
    const outcome = await execute(story, { seed: "1" });
    found.push({ kinds: describeKinds(outcome), ...formerKindsOf(outcome) });
  }
  expect(found.map(({ kinds }) => kinds[0].split(" > ")[0])).toEqual(
    ["outside", "inside", "chained"].flatMap((name) => [
      `script: at await ${name}(t)`,
      `script: at await ${name}(t) #2`,
    ]),
  );
  const kind = 'script: assert.notEqual(await t.on("n1", () => calls++), wrong)';
  const known = new KnownFailures();
  known.add({ repro: { scenario: "story", kept: { known: "old" } }, kind, shownAs: shownAs(found[0], kind) });
  const reasons = found.map((each) => Object.values(known.reasons({ entry: { scenario: { name: "story" } } }, each)));
  expect(reasons).toEqual([["old"], [], [], [], [], []]);
});

test("the assertions under one Promise.all have different kinds", async () => {
  for (const wrong of [0, 1]) {
    const helper = async (t, i) => assert.notEqual(await t.on("n1", () => i), wrong);
    const story = scripted("story", hosts, async (t) => {
      await Promise.all([helper(t, 0), helper(t, 1)]);
    });
    expect(describeKinds(await execute(story, { seed: "1" }))[0]).toContain(`(index ${wrong})`);
  }
});

test("a connection to the host's own closed port is refused, even if that is its next free port", () =>
  play(hosts, async (t) => {
    const connect = (host) => {
      const listener = host.net.listen(0, () => ({ onData() {} }));
      listener.close();
      return host.net.connect(listener.address, () => ({ onData() {} }));
    };
    await assert.rejects(t.on("n1", connect), { code: "ECONNREFUSED" });
  }));

test("a second journal in one folder is refused, because it would delete the files of the first", () =>
  play(hosts, async (t) => {
    const open = (folder) => t.on("n1", (host) => openJournal(host, { apply() {}, snapshot: () => [], folder }));
    await open();
    await assert.rejects(open(), /not yet in use/);
    await open("/other");
  }));

test("held messages are chosen by content, and delivered or dropped", async () => {
  const [api, heard] = [rpc(1, ["say"]), []];
  const pair = cluster({ a: (h) => api.client(h, "b"), b: (h) => api.serve(h, { say: (word) => heard.push(word) }) });
  await play(pair, async (t) => {
    const hold = t.hold(({ type }) => type === "say");
    const calls = t.on("a", (b) => Promise.all(["one", "two", "three"].map((word) => b.say(word))));
    (await hold.next(({ text }) => text.includes("one"))).drop();
    (await hold.next(({ content }) => content.args[0] === "three")).deliver();
    await t.until("the third message", () => hold.messages.length === 1);
    hold.release();
    expect(await calls).toEqual([3, 2, 1]);
  });
});

test("a predicate sees the whole of a write that TCP has split", async () => {
  const line = `${"x".repeat(3_000)} "word" ${"é".repeat(3_000)}`;
  const deaf = () => ({ onData: () => {} });
  const pair = cluster({ a: (h) => h, b: (h) => void h.net.listen(1, deaf) });
  await play(pair, async (t) => {
    const hold = t.hold(({ wholeText }) => wholeText.includes('"word"'));
    await t.on("a", async (h) => {
      const connection = await h.net.connect({ host: "b", port: 1 }, deaf);
      connection.write(new TextEncoder().encode(line));
    });
    await t.until("two segments", () => hold.messages.length >= 2);
    for (const { text, wholeText } of hold.messages) expect([text === line, wholeText]).toEqual([false, line]);
    hold.release();
  });
});

const wire = rpc(1, ["read", "write"]);
const store = keyValue({
  server: async (host, _, map = new Map()) =>
    wire.serve(host, { read: (key) => map.get(key), write: (key, value) => void map.set(key, value) }) ?? "handle",
  participant: (host) => wire.client(host, "n1"),
});
const read = (t, f = "read") => t.invoke("c1", { f, key: "a" });

test.each([
  [/no operation .*The workload has read, write\./, (t) => assert.rejects(async () => read(t, "get"))],
  [/began: rpc-hello, rpc-ticket, read, read-reply","steps/, (t) => read(t) && t.hold(() => false).next()],
  [/read a by c1.* was still running/, (t) => assert.equal(read(t), null)],
  [/read a by c1 returns null/, async (t) => assert.ok(await read(t))],
])("a failed script on a ready workload reports %s", async (text, script) => {
  const outcome = await execute(scripted("wrong", store, script), { seed: "1" }, { isTracing: true });
  expect([outcome.result.verdict, JSON.stringify(outcome)]).toEqual(["failed", expect.stringMatching(text)]);
});

test("a workload's server has a handle, and a script resumes when its message is held", () =>
  play(store, async (t) => {
    let heldUs = 0;
    expect(await t.on("n1", String)).toBe("handle");
    const hold = t.hold(() => (heldUs = t.nowUs));
    await Promise.all([read(t), hold.next().then(() => hold.release() ?? assert.equal(t.nowUs, heldUs))]);
  }));

test("generated faults and operations follow a script, whose calls may overlap, and the run replays", async () => {
  const options = { search: true, settings: { hasFaults: true, chaosUs: 1_000_000 } };
  const scenario = scripted("search", await builtIn("lesson-stale-read"), options, async (t) => {
    await Promise.all([t.invoke("c1", { f: "read" }), t.invoke("c1", { f: "read" })]);
    t.isolate("n2");
    await t.sleep(9_000_000);
  });
  const { result, history, faultWindows } = await execute(scenario, { seed: "1" });
  expect(history.slice(0, 4).map(({ type }) => type)).toEqual(["invoke", "invoke", "ok", "ok"]);
  expect(history[4].timeUs).toBeGreaterThan(9_250_000);
  expect(faultWindows.map(({ startUs }) => startUs > 9_600_000).join()).toMatch(/^(true,)+false$/);
  expect(await run(scenario, result.input)).toEqual(result);
});
