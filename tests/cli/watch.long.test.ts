/** `campaign --watch`, with a program that is edited between and during its rounds. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { inProcess } from "./in-process.ts";
import { main, seedbed, temporaryFolder } from "./seedbed.ts";

const WAITING = "Waiting for an edit.";
const scenarioWith = (more = "") => `import { rpc } from "seedbed";
import { workload } from "seedbed/workloads";
import { counter } from "./counter.js";
const api = rpc(7000, ["add"]);
export const test = workload({
  server: (host) => api.serve(host, counter()),
  participant: (host) => api.client(host, "n1"),
  writes: { add: () => [1] },
  model: { initial: () => ({ sum: 0 }), add: (state, n) => (state.sum += n) },
  calls: 6, ${more}
});`;
const counterWith = (body) =>
  `export function counter() { let sum: number = 0; return { add(n: number) { ${body}; } }; }`;
const [CORRECT, FAULTY] = ["return (sum += n)", "return (sum += sum === 3 ? 0 : n)"].map(counterWith);

function watching(files, words) {
  const cwd = temporaryFolder();
  const write = (name, text) =>
    text === null ? fs.rmSync(path.join(cwd, name)) : fs.writeFileSync(path.join(cwd, name), text);
  for (const [name, text] of Object.entries(files)) write(name, text);
  const env = { ...process.env, NO_COLOR: "1", GITHUB_ACTIONS: "" };
  const child = spawn(process.execPath, [...main(), "campaign", ...words, "--watch"], { cwd, env });
  onTestFinished(() => void child.kill("SIGTERM"));
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (output += text));
  /** Returns what was printed since the last call, once it has these words. */
  const until = async (words = WAITING) => {
    await vi.waitFor(() => expect(output).toContain(words), { timeout: 200_000, interval: 20 });
    const end = output.indexOf(words) + words.length;
    const printed = output.slice(0, end);
    output = output.slice(end);
    return printed;
  };
  const edit = (name, text, words) => {
    write(name, text);
    return until(words);
  };
  const freshDigests = async () => {
    await seedbed(["campaign", ...words, "--out", "../" + path.basename(cwd) + "-fresh"], { cwd });
    onTestFinished(() => fs.rmSync(`${cwd}-fresh`, { recursive: true }));
    return digestsIn(`${cwd}-fresh`);
  };
  return { cwd, child, until, edit, freshDigests, digests: () => digestsIn(path.join(cwd, ".seedbed/runs/latest")) };
}

function digestsIn(folder) {
  const lines = fs.readFileSync(path.join(folder, "results.jsonl"), "utf8").trim().split("\n");
  const runs = lines.map((line) => JSON.parse(line.slice(line.indexOf("{"))));
  return runs.flatMap(({ isCorpus, seed, digest }) => (isCorpus ? [] : `${seed} ${digest}`)).sort();
}

/** On Linux. */
function descendantsOf(pid) {
  const children = fs.readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").split(" ").filter(Boolean);
  return children.flatMap((each) => [each, ...descendantsOf(each)]);
}

const FLAGS = "--seeds 3 --base watch --workers 1 --corpus-runs 4 --no-shrink".split(" ");

test("each round tests the present files, and a failure stays until the runs near it hold", async () => {
  const files = { "test.ts": scenarioWith(), "counter.ts": CORRECT };
  const { child, until, edit, digests, freshDigests } = watching(files, ["test.ts", ...FLAGS]);
  expect(await until()).toContain("held: 3 runs");
  const [conductor] = descendantsOf(child.pid);

  expect(await edit("counter.ts", FAULTY)).toMatch(/Changed: counter\.ts\n.*failed: 3 runs, 3 failed/s);
  expect(digests()).toEqual(await freshDigests());
  expect(await edit("counter.ts", "const = ;")).toContain("counter.ts:1:6");
  expect(await edit("counter.ts", `${FAULTY}\n`)).toContain("failed: 4 runs, 4 failed");
  expect(await edit("counter.ts", CORRECT)).toMatch(/is gone: its run and 4 runs near it hold.*held: 4 runs/s);
  expect(descendantsOf(child.pid)[0]).toBe(conductor);

  await edit("counter.ts", FAULTY);
  expect(await edit("test.ts", scenarioWith('faults: { servers: ["pause"] }'))).toMatch(
    /is not run again, because the scenario's faults or settings have changed.*failed: 3 runs/s,
  );
  expect(await edit("counter.ts", null)).toContain("Cannot find module");
  expect(await edit("counter.ts", CORRECT)).toContain("held: 4 runs");

  await edit("counter.ts", counterWith("for (;;)"), "0 runs, 0 failed");
  expect(await edit("counter.ts", CORRECT)).toMatch(/the round in progress has no result.*held: 3 runs/s);

  await edit("counter.ts", `${CORRECT} for (;;);`, "Changed");
  const all = descendantsOf(child.pid);
  child.kill("SIGINT");
  expect(await once(child, "exit")).toEqual([130, null]);
  await vi.waitFor(() => expect(all.filter((pid) => fs.existsSync(`/proc/${pid}/cwd`))).toEqual([]), 60_000);
});

test("the files of a guest are watched, also its data and those that it requires later", async () => {
  const files = {
    "test.mjs": `import { keyValue } from "seedbed/workloads";
      export const test = keyValue({ participant: "./store.cjs", participants: 1, calls: 20 });`,
    "store.cjs": `const values = new Map();
      exports.write = (key, value) => void values.set(key, value + require("fs").readFileSync(__dirname + "/suffix"));
      exports.read = (key) => require("./" + "read.cjs")(values, key);`,
    "read.cjs": "module.exports = (values, key) => values.get(key);",
    suffix: "",
  };
  const { until, edit, digests, freshDigests } = watching(files, ["test.mjs", ...FLAGS]);
  expect(await until()).not.toContain("FAIL");
  expect(await edit("suffix", "!")).toContain("FAIL");
  expect(await edit("suffix", "")).toContain("is gone");
  expect(await edit("read.cjs", "module.exports = () => null;")).toContain("FAIL");
  expect(digests()).toEqual(await freshDigests());
});

test("a scenario's own CommonJS file is loaded again too", async () => {
  const counter = (text) =>
    text.replace("export function counter", "exports.counter = function").replace(/: number/g, "");
  const files = { "test.mjs": scenarioWith().replace(".js", ".cjs"), "counter.cjs": counter(CORRECT) };
  const { until, edit } = watching(files, ["test.mjs", ...FLAGS]);
  expect(await until()).toContain("held: 3 runs");
  expect(await edit("counter.cjs", counter(FAULTY))).toContain("failed: 3 runs, 3 failed");
});

test("an import may lead to a folder that does not exist yet, and through a link that changes", async () => {
  const files = {
    "test.ts": scenarioWith().replace("./counter.js", "./lib/counter.ts"),
    "a.ts": CORRECT,
    "b.ts": FAULTY,
  };
  const { cwd, until } = watching(files, ["test.ts", ...FLAGS]);
  const link = (target) => {
    fs.symlinkSync(target, path.join(cwd, "lib/.next"));
    fs.renameSync(path.join(cwd, "lib/.next"), path.join(cwd, "lib/counter.ts"));
  };
  expect(await until()).toContain("Cannot find module");
  fs.mkdirSync(path.join(cwd, "lib"));
  link("../a.ts");
  await until("held: 3 runs");
  link("../b.ts");
  await until("failed: 3 runs, 3 failed");
});

test("a watch that no edit could mend ends at once", async () => {
  expect(await inProcess(["campaign", "kv", "--watch", "--out", "results"])).toMatchObject({
    code: 64,
    stderr: "seedbed: --out is for a single campaign: it cannot be given with --watch.\n",
  });
  const missing = await seedbed(["campaign", "missing.ts", "--watch"]);
  expect(missing).toMatchObject({ code: 64, stderr: expect.stringContaining('There is no file "missing.ts"') });
});
