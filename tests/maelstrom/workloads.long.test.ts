import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, expect, test } from "vitest";
import { execute, run } from "../../run/execute.ts";
import { resolvePlan } from "../../run/resolve.ts";
import type { RunResult } from "../../run/result.ts";
import { type MaelstromDefinition, type MaelstromWorkload, maelstrom } from "../../workloads/maelstrom/index.ts";

const STORE = path.join(import.meta.dirname, "store.fixture.mjs");
const EXAMPLES = path.join(import.meta.dirname, "../../examples/maelstrom");
const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-maelstrom-"));
afterAll(() => fs.rmSync(folder, { recursive: true }));

function runOf(definition: MaelstromDefinition, seed = "1") {
  return run(maelstrom({ nodes: 1, rate: 40, timeLimitUs: 2_000_000, ...definition }), { seed });
}

/** The verdict, and the first property that decided it. */
async function verdictOf(definition: MaelstromDefinition, seed = "1"): Promise<string> {
  const { verdict, properties } = await runOf(definition, seed);
  const deciding = properties.find((each) => each.verdict === (verdict === "failed" ? "invalid" : "unknown"));
  return deciding === undefined ? verdict : `${verdict} ${deciding.name}: ${deciding.reason}`;
}

let written = 0;
function write(text: string, extension = ".js"): string {
  const file = path.join(folder, `node${written++}${extension}`);
  fs.writeFileSync(file, text);
  return file;
}

/** A node that runs `code` for every message but `init`. */
function nodeWith(code: string): string {
  return write(`require("readline").createInterface({ input: process.stdin }).on("line", (line) => {
    const { src, dest, body } = JSON.parse(line);
    const send = (to, fields) => console.log(JSON.stringify({ src: dest, dest: to, body: fields }));
    const reply = (fields) => send(src, { type: body.type + "_ok", in_reply_to: body.msg_id, ...fields });
    const ECHO = { echo: body.echo };
    if (body.type === "init") return reply();
    ${code}
  });`);
}

test.each<[MaelstromWorkload, string]>([
  ["echo", 'echoed: n1 did not echo "Hello'],
  ["unique-ids", "unique-ids: "],
  ["broadcast", "lacks acknowledged values"],
  ["g-set", "lacks acknowledged values"],
  ["g-counter", "is not the sum of the additions"],
  ["pn-counter", "is not the sum of the additions"],
  ["kafka", "holds several values"],
  ["lin-kv", "linearizable: "],
  ["txn-list-append", "list-append: missing append: .* Ruled out"],
  ["txn-rw-register", "rw-register: G-single.* Ruled out"],
])("%s holds on one node that shares nothing, and fails on two", async (workload, failure) => {
  const definition = { workload, node: { file: STORE, argv: [workload] }, concurrency: "2n" } as const;
  expect(await verdictOf(definition)).toBe("held");
  expect(await verdictOf({ ...definition, nodes: 2 })).toMatch(new RegExp(`^failed .*${failure}`));
});

test.each([
  ["lin-kv", "held"],
  ["seq-kv", "failed linearizable"],
  ["lww-kv", "failed linearizable"],
])("a proxy of %s is %s", async (service, verdict) => {
  const node = { file: STORE, argv: ["lin-kv", service] };
  expect(await verdictOf({ workload: "lin-kv", node, nodes: 2, rate: 100 })).toContain(verdict);
});

test("a partition loses the broadcasts that are not repeated", async () => {
  const file = path.join(EXAMPLES, "broadcast.mjs");
  const test = { workload: "broadcast", nodes: 3, topology: "line", nemesis: ["partition"] } as const;
  expect(await verdictOf({ ...test, node: file })).toBe("held");
  expect(await verdictOf({ ...test, node: { file, argv: ["once"] } })).toContain("failed converged");
});

test("a counter in seq-kv needs a write before its read, and survives duplicates", async () => {
  const file = path.join(EXAMPLES, "counter.mjs");
  const test = { workload: "g-counter", nodes: 5 } as const;
  expect(await verdictOf({ ...test, node: file, nemesis: ["duplicate"] })).toBe("held");
  expect(await verdictOf({ ...test, node: { file, argv: ["stale"] } })).toContain("failed converged");
});

test("the figures follow the topology and the latency", async () => {
  const node = nodeWith(`
    globalThis.seen ??= new Set();
    if (body.type === "topology") globalThis.peers = body.topology[dest];
    if (body.type === "broadcast" && seen.add(body.message))
      for (const peer of peers) if (peer !== src) send(peer, { type: "broadcast", message: body.message });
    if (body.msg_id) reply(body.type === "read" ? { messages: [...seen] } : {});`);
  const test = { workload: "broadcast", node, nodes: 4, topology: "line", rate: 200, latencyUs: 100_000 } as const;
  const { counts } = await runOf(test);
  // Half of the operations are broadcasts, and each crosses three links.
  expect(counts["serverMessagesPerOperation"]).toBeCloseTo(1.5, 0);
  expect(counts["allMessagesPerOperation"]! - counts["serverMessagesPerOperation"]!).toBeCloseTo(2, 1);
  expect(counts["stableLatencyMsMax"]).toBeGreaterThan(250);
  expect(counts["stableLatencyMsMax"]).toBeLessThan(303);
});

test("every run has each kind of fault that was asked for", () => {
  const nemesis = ["partition", "loss", "kill", "clock-step", "disk-stall"] as const;
  const scenario = maelstrom({ workload: "echo", node: STORE, nemesis });
  for (let seed = 1; seed <= 20; seed++) {
    const { faults } = resolvePlan(scenario, { seed: `${seed}` });
    expect(new Set(faults.map(({ kind }) => kind))).toEqual(new Set(nemesis));
  }
});

test("a node that was killed gets init again", async () => {
  const node = { file: STORE, argv: ["unique-ids"] };
  expect(
    await verdictOf({ workload: "unique-ids", node, nemesis: ["kill"], nemesisIntervalUs: 100_000, concurrency: 20 }),
  ).toContain("both returned 0");
});

test("a restart repeats init but not topology", async () => {
  const node = nodeWith(`
    if (body.type === "topology") globalThis.hasTopology = true;
    else if (!globalThis.hasTopology) process.exit(3);
    reply(body.type === "read" ? { messages: [] } : {});`);
  const scenario = maelstrom({
    workload: "broadcast",
    node,
    nodes: 1,
    nemesis: ["kill"],
    nemesisIntervalUs: 2_000_000,
  });
  const exits = ({ properties }: RunResult) => properties.some(({ reason }) => reason.includes("exited with code 3"));
  expect(exits(await run(scenario, { seed: "1" }))).toBe(true);
});

test("an echo may be lost to a kill, but not to a partition", async () => {
  const test = { workload: "echo", nemesisIntervalUs: 500_000, nodes: 2 } as const;
  expect(await verdictOf({ ...test, node: nodeWith("reply(ECHO)"), nemesis: ["kill"] })).toBe("held");
  const node =
    nodeWith(`dest === "n0" ? send(body.client ?? src, { type: "echo_ok", ...ECHO, in_reply_to: body.msg_id })
    : send("n0", { ...body, client: src })`);
  expect(await verdictOf({ ...test, node, nemesis: ["partition"] })).toContain("not every echo succeeded");
});

test.each<[string, number, Partial<MaelstromDefinition>, string]>([
  ["cas", 22, {}, "failed requests-served: no cas succeeded"],
  ["read", 20, {}, "failed requests-served: no read succeeded"],
  ["cas", 22, { nemesis: ["pause"], nemesisIntervalUs: 200_000, rate: 200 }, "failed requests-served: no cas"],
  ["cas", 22, { rate: 4 }, "unknown requests-served: no cas succeeded"],
  ["txn", 30, { workload: "txn-list-append" }, "failed requests-served: no txn succeeded"],
])("a node that refuses every %s with error %i, under %j, is %s", async (type, code, fields, verdict) => {
  const node = nodeWith(`
    globalThis.values ??= {};
    if (body.type === "${type}") return reply({ type: "error", code: ${code} });
    if (body.type === "read") return reply(body.key in values ? { value: values[body.key] } : { type: "error", code: 20 });
    if (body.type === "cas" && values[body.key] !== body.from) return reply({ type: "error", code: 22 });
    values[body.key] = body.value ?? body.to;
    reply();`);
  expect(await verdictOf({ workload: "lin-kv", node, ...fields })).toContain(verdict);
});

test.each([
  ["keeps three messages", "log.slice(from, 3)", "not even the final polls returned it"],
  ["returns one message, and only at times", "Math.random() < 0.3 ? log.slice(from, from + 1) : []", "held"],
  ["returns nothing until 15 s have passed", "performance.now() > 15_000 ? log.slice(from) : []", "held"],
  ["returns nothing until 25 s have passed", "performance.now() > 25_000 ? log.slice(from) : []", "failed kafka"],
])("a log that %s, with arbitrary committed offsets, gets Maelstrom's verdict", async (_, polled, verdict) => {
  const node = nodeWith(`
    const logOf = (key) => ((globalThis.logs ??= {})[key] ??= []);
    const poll = (log, from) => ${polled};
    if (body.type === "send") return reply({ offset: logOf(body.key).push([logOf(body.key).length, body.msg]) - 1 });
    if (body.type !== "poll") return reply(body.keys && { offsets: { 0: 99 } });
    reply({ msgs: Object.fromEntries(Object.entries(body.offsets).map(([key, from]) => [key, poll(logOf(key), from)])) });`);
  expect(await verdictOf({ workload: "kafka", node, concurrency: 2 })).toContain(verdict);
});

test("a slow node neither lowers the rate nor leaves its clients on old keys", async () => {
  const node = nodeWith('setTimeout(reply, dest === "n0" ? 0 : 500, { type: "error", code: 11 })');
  const scenario = maelstrom({ workload: "lin-kv", node, nodes: 2, concurrency: 4, rate: 100, timeLimitUs: 5_000_000 });
  const keys = (await execute(scenario, { seed: "1" })).history
    .filter(({ type }) => type === "invoke")
    .map(({ key }) => Number(key));
  expect(keys.length).toBeGreaterThan(450);
  expect(keys).toEqual(keys.toSorted((x, y) => x - y));
});

test("a failed cas of a service has both values in its text", async () => {
  const node = nodeWith(`
    if (body.type === "error") console.error(body.text), process.exit(1);
    if (body.type === "echo") for (const to of [[1, "a"], 2]) send("lin-kv", { type: "cas", key: 1, from: { b: null }, to, create_if_not_exists: true });`);
  expect(await verdictOf({ workload: "echo", node })).toContain('current value [1 "a"] is not {"b" nil}');
});

const ANSWER = `const answer = (line) => {
  const { src, dest, body } = JSON.parse(line);
  return JSON.stringify({ src: dest, dest: src, id: 1, body: { ...body, type: body.type + "_ok", in_reply_to: body.msg_id } });
};`;

test.each([
  [
    ".ts",
    `process.stdin.on("data", (chunk: Buffer) => { for (const part of [answer(String(chunk)), "\\r\\n"]) process.stdout.write(part); });`,
  ],
  [
    ".mjs",
    `for await (const line of (await import("node:readline/promises")).createInterface(process.stdin)) console.log(answer(line));`,
  ],
  [
    ".mjs",
    `for await (const chunk of process.stdin.setEncoding("utf8")) process.stdout.write(Buffer.from(answer(chunk) + "\\n"));`,
  ],
  [
    "",
    `process.stdin.on("readable", () => { for (let line; (line = process.stdin.read()); ) require("fs").writeSync(1, answer(line) + "\\n"); });`,
  ],
])("a %s node can use its streams as in: %s", async (extension, code) => {
  const node = write(`#!/usr/bin/env node\n${ANSWER}\n${code}`, extension);
  expect(await verdictOf({ workload: "echo", node })).toBe("held");
});

test("ids beyond 2^53 stay distinct, also through a service", async () => {
  const node = nodeWith(`
    globalThis.asked ??= new Map();
    const print = (to, fields) => console.log('{"src":"n0","dest":"' + to + '","body":{' + fields + "}}");
    if (body.type === "generate") {
      asked.set(body.msg_id, src);
      print("lin-kv", '"type":"write","key":1,"msg_id":0,"value":' + (2n ** 62n + BigInt(body.msg_id)));
      send("lin-kv", { type: "read", key: 1, msg_id: body.msg_id });
    }
    if (body.type === "read_ok")
      print(asked.get(body.in_reply_to), '"type":"generate_ok","in_reply_to":' + body.in_reply_to + ',"id":' + /"value":(\\d+)/.exec(line)[1]);`);
  expect(await verdictOf({ workload: "unique-ids", node })).toBe("held");
});

test("a node may forward a request unchanged, write to itself, and reply twice", async () => {
  const node = nodeWith(`
    if (dest === "n1") return console.log(JSON.stringify({ src, dest: "n0", body }));
    if (!body.client) return send("n0", { ...body, client: src });
    for (const _ of [1, 2]) send(body.client, { type: "echo_ok", echo: body.echo, in_reply_to: body.msg_id });`);
  expect(await verdictOf({ workload: "echo", node, nodes: 2, availability: "total" })).toBe("held");
});

test.each([
  ['console.log("Got it")', /^failed protocol: n0 printed a line that is not JSON, at .*\nGot it\n.*stderr/],
  ['console.log("{}")', /^failed protocol: n0 printed a message without a src, at .*\n\{\}$/],
  ['send("n7", {})', /^failed protocol: n0 printed a message to an unknown dest.*\n.*"dest":"n7"/],
  ["reply({ in_reply_to: 99 })", /^failed requests-served: .*\n.*a reply to a request that its dest never sent.*:99/],
  ["reply({ in_reply_to: undefined })", /^failed requests-served: .*\n.*n0 printed a reply without in_reply_to/],
  ["reply(ECHO); reply({ in_reply_to: undefined })", /^held/],
  ['console.log(" ")', /^failed protocol: n0 printed an empty line/],
  ["console.log(JSON.stringify({ src, dest, body, at: 1 }))", /^failed protocol: .* with the extra field "at"/],
  ["reply({ ...ECHO, by: null })", /^failed requests-served: no echo.*\nn0 replied with the extra field "by"/],
  ["reply({ ...ECHO, msg_id: null })", /^failed requests-served: no echo.*\n.* no integer in "msg_id"/],
  ["if (body.msg_id !== 3) reply(ECHO)", /^failed requests-served: not every echo succeeded \(1 of/],
  ['console.error("no handler"); process.exit(3)', /^failed protocol: n0 exited with code 3.*\nstderr: no handler$/],
  ["body.absent.field", /^failed no-uncaught-error: n0 .*\nTypeError/],
  ["reply({ ecko: 1 })", /^failed requests-served: no echo succeeded.*\nn0 replied without the field "echo": .*ecko/],
  ["", /^failed requests-served: no echo succeeded.*\nn0 did not reply within 5000 ms/],
  ["send(dest, body); send(dest, body)", /^unknown bounded: the nodes sent more than 500 messages .* type is "echo"/],
])("a node that does %s gets a verdict", async (code, verdict) => {
  expect(await verdictOf({ workload: "echo", node: nodeWith(code), maxMessages: 500 })).toMatch(verdict);
});

test("a storm ends long before the limit of messages, unless it pauses or that limit is given", async () => {
  // 24,000 messages, which go to a client because that is cheapest.
  const nodeOf = (pauseMs: number): string =>
    nodeWith(`reply({ echo: body.echo });
      for (let i = 0; i < 24 && body.msg_id === 1; i++)
        setTimeout(() => { for (let j = 0; j < 1000; j++) send(src, {}); }, i * ${pauseMs});`);
  const test = { workload: "echo", node: nodeOf(10), rate: 2, timeLimitUs: 4_000_000 } as const;
  const { properties, counts } = await runOf(test);
  expect(properties[0]!.reason).toMatch(/^the nodes sent more than 20080 messages in 2\d\d ms/);
  expect(counts).not.toHaveProperty("allMessagesPerOperation");
  expect(await verdictOf({ ...test, maxMessages: 204_000 })).toBe("held");
  expect((await runOf({ ...test, node: nodeOf(20) })).counts["allMessagesPerOperation"]).toBeGreaterThan(1_000);
});

test("a node that ignores init gets a verdict, however short the test is", async () => {
  const node = write('process.stdout.write("ready")');
  expect(await verdictOf({ workload: "echo", node, rate: 0 })).toMatch(
    /^failed protocol: n0 did not reply to init within 10 s.*\n.*"node_id":"n0".*\nIts output lacks a line break: ready/,
  );
});

test("a run that reaches its limit of events is unknown", async () => {
  const scenario = maelstrom({ workload: "echo", node: nodeWith("setInterval(() => {}, 1)"), nodes: 1 });
  const { verdict, properties } = await run(scenario, { seed: "1" }, { eventsMax: 500 });
  expect([verdict, properties[0]!.name]).toEqual(["unknown", "bounded"]);
});

test("only the definite error codes make an operation fail, and availability counts them", async () => {
  const node = nodeWith(
    'reply(body.msg_id > 2 ? { id: body.msg_id } : { type: "error", code: [11, 13][body.msg_id - 1] })',
  );
  const { operations, properties } = await runOf({ workload: "unique-ids", node, availability: "total" });
  expect(operations).toMatchObject({ fail: 1, info: 1 });
  expect(properties.filter(({ verdict }) => verdict !== "valid").map(({ name }) => name)).toEqual(["availability"]);
  const availability = operations.ok / (operations.ok + 2);
  expect(await verdictOf({ workload: "unique-ids", node, availability })).toBe("held");
});

test.each([
  [{ node: write("", ".py") }, "in another language"],
  [{ node: write("#!/usr/bin/env ruby\n", "") }, "a script for /usr/bin/env ruby"],
  [{ node: write("#!/bin/bash\n", "") }, "a shell script"],
  [{ node: write("\x7fELF", "") }, "native programs cannot be simulated"],
  [{ node: "./absent.js" }, "There is no file or folder"],
  [{ topology: "line" }, "topology: the workload echo does not use it"],
  [{ timeLimit: 5 }, 'Did you mean "timeLimitUs"?'],
  [{ nodes: ["c1"] }, '"c1" cannot be the name of a node'],
  [{ nemesis: ["reset"] }, "nemesis: "],
  [{ rate: 1e6 }, "at most 200000 operations"],
])("%j is refused", (fields, message) => {
  expect(() => maelstrom({ workload: "echo", node: STORE, ...fields } as MaelstromDefinition)).toThrow(message);
});
