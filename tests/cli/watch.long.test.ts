/** `campaign --watch`, with a program that is edited between and during its rounds. */
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test, vi } from "vitest";
import { inProcess } from "./in-process.ts";
import { seedbed } from "./seedbed.ts";
import { CHECKING, descendantsOf, watching } from "./watching.ts";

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

const SAME_SHRUNK = "is unchanged, so it is not shrunk again";
const FLAGS = "--seeds 3 --base watch --workers 1 --corpus-runs 4 --no-shrink".split(" ");

test("each round tests the present files, and a failure stays until its variations hold", async () => {
  const files = { "test.ts": scenarioWith(), "counter.ts": CORRECT };
  const { child, until, edit, digests, freshDigests } = watching(files, ["test.ts", ...FLAGS]);
  expect(await until()).toContain("held: 3 runs");
  const [conductor] = descendantsOf(child.pid);

  expect(await edit("counter.ts", FAULTY)).toMatch(/Changed: counter\.ts\n.*failed: 3 runs, 3 failed/s);
  expect(digests()).toEqual(await freshDigests());
  expect(await edit("counter.ts", "const = ;", CHECKING)).toContain("counter.ts:1:6");
  expect(await edit("counter.ts", `${FAULTY}\n`, CHECKING)).toMatch(/in 3 of 3 runs.*failed: 3 runs, 3 failed/s);
  expect(await edit("counter.ts", CORRECT)).toMatch(
    /its own run holds.*is gone: its run and 4 variations of it hold.*unconfirmed: held: 4 runs.*\nheld: 4 runs gave the same result in new processes\./s,
  );
  expect(descendantsOf(child.pid)[0]).toBe(conductor);

  await edit("counter.ts", FAULTY, CHECKING);
  expect(await edit("test.ts", scenarioWith('faults: { servers: ["pause"] }'), CHECKING)).toMatch(
    /is not run again, because the scenario's faults or settings have changed.*failed: 3 runs/s,
  );
  expect(await edit("counter.ts", null)).toContain("Cannot find module");
  expect(await edit("counter.ts", CORRECT)).toContain("held: 4 runs");

  await edit("counter.ts", counterWith("for (;;)"), "making trial runs");
  expect(await edit("counter.ts", CORRECT)).toMatch(/the round in progress has no result.*held: 3 runs/s);

  await edit("counter.ts", `${CORRECT} for (;;);`, "Changed");
  const all = descendantsOf(child.pid);
  child.kill("SIGINT");
  expect(await once(child, "exit")).toEqual([130, null]);
  await vi.waitFor(() => expect(all.filter((pid) => fs.existsSync(`/proc/${pid}/cwd`))).toEqual([]), 60_000);
});

test("a failure is shrunk again only if an edit has changed its smallest run", async () => {
  const files = { "test.ts": scenarioWith(), "counter.ts": FAULTY };
  const { cwd, until, edit } = watching(files, ["test.ts", ...FLAGS.slice(0, -1), "--shrink-attempts", "8"]);
  const folderOf = () => {
    const { failureKinds } = JSON.parse(fs.readFileSync(path.join(cwd, ".seedbed/runs/latest/report.json"), "utf8"));
    return path.resolve(cwd, path.dirname(failureKinds[0].repro));
  };
  const shrunk = () => JSON.parse(fs.readFileSync(path.join(folderOf(), "shrunk.json"), "utf8"));
  await until();
  const first = shrunk();
  expect(await edit("counter.ts", `${FAULTY} // A comment.`, CHECKING)).toContain(SAME_SHRUNK);
  expect(shrunk()).toMatchObject({ digest: first.digest, input: first.input });
  expect(shrunk().sources).not.toEqual(first.sources);
  expect(await edit("counter.ts", FAULTY.replace("=== 3", "=== 1"), CHECKING)).not.toContain(SAME_SHRUNK);
  expect(shrunk().digest).not.toBe(first.digest);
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
  expect(await edit("suffix", "!", CHECKING)).toContain("FAIL");
  expect(await edit("suffix", "", CHECKING)).toContain("is gone");
  expect(await edit("read.cjs", "module.exports = () => null;", CHECKING)).toContain("FAIL");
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
