import { execSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { listCorpus } from "../../campaign/corpus/edit.ts";
import { orphansOf } from "../../campaign/corpus/orphans.ts";
import { gitCommit, hashUserFile } from "../../runtime/sources/sources.ts";
import { decayLines } from "../report/corpus.ts";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { corpusAddCommand, corpusFixedCommand, corpusRemoveCommand } from "./corpus.ts";

const corpus = path.resolve(import.meta.dirname, "../../corpus/kv.jsonl");
const home = process.cwd();

beforeAll(() => {
  process.chdir(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-corpus-")));
  vi.spyOn(process.stdout, "write").mockImplementation(() => true);
  const lines = fs.readFileSync(corpus, "utf8").split("\n");
  const { kept: _kept, shrunk: _shrunk, reached: _reached, ...plain } = JSON.parse(lines[0]!);
  fs.writeFileSync("one.json", JSON.stringify(plain, null, 2));
  fs.writeFileSync("two.json", `\uFEFF${lines[1]!}\r\n`);
});
afterAll(() => {
  process.chdir(home);
  vi.restoreAllMocks();
});

const add = (...repros: string[]): Promise<number> => corpusAddCommand({ repros });
const lines = (): string[] => fs.readFileSync("corpus/kv.jsonl", "utf8").trimEnd().split("\n");

test("repros are added one a line, each once, also behind a line without its end", async () => {
  expect(await add("one.json", "one.json")).toBe(0);
  expect(lines()).toHaveLength(1);
  fs.writeFileSync("corpus/kv.jsonl", lines()[0]!);
  expect(await add("two.json", "one.json")).toBe(0);
  expect(lines().map((line) => (JSON.parse(line) as { scenario: string }).scenario)).toEqual(["kv", "kv"]);
});

test("what cannot be written leaves the corpus as it was", async () => {
  const before = lines();
  fs.writeFileSync("corpus/kv.jsonl", `${before[0]!}\n`);
  fs.mkdirSync("corpus/kv.jsonl.part");
  await expect(add("two.json")).rejects.toThrow(/^corpus.kv\.jsonl cannot be written \(EISDIR\)\.$/);
  expect(lines()).toEqual([before[0]]);
  fs.rmdirSync("corpus/kv.jsonl.part");
});

test.each([
  ["no JSON", "{", /broken\.json is not valid JSON/],
  ["another document", "{}", /broken\.json: /],
  ["a name that leads elsewhere", '"../../x"', /scenario/],
])("%s is refused before anything is written", async (_what, text, message) => {
  const sound = fs.readFileSync("one.json", "utf8");
  const isName = text.startsWith('"');
  fs.writeFileSync("broken.json", isName ? sound.replace('"scenario": "kv"', `"scenario": ${text}`) : text);
  const before = lines();
  await expect(add("one.json", "broken.json")).rejects.toThrow(message);
  expect(lines()).toEqual(before);
});

test("either file of a failure keeps both runs in one entry, which can become known, fixed and removed", async () => {
  const full = { ...JSON.parse(fs.readFileSync("one.json", "utf8")), scenario: "own", verdict: "failed", kinds: ["p"] };
  const size = { faults: 0, operations: 0, clients: 1, nodes: 1, chaosUs: 1 };
  const record = { signatures: [{ property: "p", anomaly: "" }], attempts: 1, isComplete: true, tried: {} };
  const small = { ...full, input: { ...full.input, workload: [] }, shrunk: { ...record, before: size, after: size } };
  fs.mkdirSync("failure");
  for (const [name, value] of Object.entries({ repro: full, shrunk: small, verdict: {} }))
    fs.writeFileSync(`failure/${name}.json`, JSON.stringify(value));
  const own = () => listCorpus().filter(({ repro }) => repro.scenario === "own");
  await add("failure/shrunk.json", "failure/repro.json", "failure/verdict.json", "failure");
  expect(own().map(({ repro }) => repro)).toEqual([{ ...small, kept: { format: 1, other: full.input } }]);

  const replayed = { ...full, input: { ...full.input, settings: { ...full.input.settings, isLater: false } } };
  fs.writeFileSync("replayed.json", JSON.stringify(replayed));
  await add("replayed.json");
  expect(own()).toHaveLength(1);

  await corpusAddCommand({ repros: ["failure"], known: "open" });
  const [{ corpusId, repro }] = own();
  expect(repro.kept.known).toBe("open");
  corpusFixedCommand({ ids: [corpusId.slice(0, 8)] });
  expect(own()[0].repro.kept).toEqual({ format: 1, other: full.input });

  const others = lines();
  expect(() => corpusRemoveCommand({ ids: [corpusId, "none"] })).toThrow('no entry with the id "none"');
  fs.cpSync("corpus/own.jsonl", "other/corpus/own.jsonl");
  expect(() => corpusRemoveCommand({ ids: [corpusId] })).toThrow(/files have the id/);
  corpusRemoveCommand({ ids: [`corpus/own.jsonl#${corpusId}`] });
  expect(own()).toHaveLength(1);
  expect([fs.existsSync("corpus/own.jsonl"), lines()]).toEqual([false, others]);
});

test("a scenario that has moved is sought first in its own folder", async () => {
  const source = 'export default { name: "m", title: "m", node() {}, watch() {}, faults: { kinds: [] } };';
  fs.cpSync("corpus/kv.jsonl", "z/corpus/m.jsonl");
  fs.writeFileSync("package.json", "{}");
  for (const folder of [".", "z"]) fs.writeFileSync(`${folder}/m.scenario.mjs`, source);
  expect((await orphansOf([{ ref: { name: "a", file: "z/a.mjs" } }])).moved[0]).toContain("has moved to z");
});

/** Enters a new repository with one program. `fail` writes a repro of the current code, and `said` returns the output. */
function repository() {
  const before = process.cwd();
  const sound = { ...JSON.parse(fs.readFileSync("one.json", "utf8")), verdict: "failed", kinds: ["p"], digest: null };
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-corpus-"));
  process.chdir(folder);
  onTestFinished(() => {
    process.chdir(before);
    fs.rmSync(folder, { recursive: true });
  });
  const write = (...calls) => fs.writeFileSync("app.js", `start();\n${calls.map((each) => `${each}();\n`).join("")}`);
  const commit = () => execSync("git add app.js && git -c user.name=t -c user.email=t@example.com commit -qm change");
  const fail = (seed, sources = {}) => {
    const repro = { ...sound, input: { ...sound.input, seed }, commit: gitCommit(), sources };
    fs.writeFileSync("repro.json", JSON.stringify(repro));
  };
  const said = () => vi.mocked(process.stdout.write).mock.lastCall[0];
  const id = () => listCorpus().at(-1).corpusId.slice(0, 8);
  execSync("git init -q");
  write("sync", "reply");
  commit();
  return { write, commit, fail, said, id };
}

test("a second bug that fails on the same run is refused, and replaces the patch only by the entry's id", async () => {
  const { fail, said, id } = repository();
  const patch = (call) => `--- a/app.js\n+++ b/app.js\n@@ -1 +1 @@\n-${call}();\n+skip();\n`;
  for (const call of ["sync", "reply"]) fs.writeFileSync(`${call}.patch`, patch(call));
  const keep = (given, bug) => corpusAddCommand({ repros: [given], bug });
  fail("1");
  await keep("repro.json", "sync.patch");
  await keep("repro.json", "sync.patch");
  expect(said()).not.toMatch(/replaces|Once the bug is fixed/);
  const before = lines();
  await expect(keep("repro.json", "reply.patch")).rejects.toThrow(`keep ${id()} --bug reply.patch`);
  expect([lines(), fs.readFileSync("corpus/bugs/sync.patch", "utf8")]).toEqual([before, patch("sync")]);
  await keep(id(), "reply.patch");
  expect(said()).toMatch(/reply\.patch, which replaces corpus.bugs.sync\.patch\ndeleted corpus.bugs.sync\.patch/);
});

test("a fix is offered only if it is newer than the failure, and is not the patch of another entry", async () => {
  const { write, commit, fail, said, id } = repository();
  const offer = () => {
    corpusFixedCommand({ ids: [id()] });
    return said();
  };
  const NONE = /No change in a git repository looks like the fix.*diff -u node_modules/s;
  write("lock", "sync", "reply");
  commit();
  fail("1");
  await corpusAddCommand({ repros: ["repro.json"], known: "open" });
  expect(said()).toContain(`as the known failure ${id()}.`);
  expect(offer()).toMatch(NONE);

  write("lock", "sync", "reply", "unlock");
  fail("2", hashUserFile("app.js"));
  await add("repro.json");
  expect(offer()).toMatch(NONE);
  commit();
  expect(offer()).toMatch(NONE);

  fail("3");
  await add("repro.json");
  write("lock", "check", "sync", "reply", "unlock");
  expect(offer()).toContain("undoes your uncommitted change to app.js");
  commit();
  expect(offer()).toContain("undoes commit");
  await corpusAddCommand({ repros: [listCorpus()[0].corpusId], bug: `.seedbed/${id()}.patch` });
  expect(offer()).toMatch(NONE);
});

test("each lost message or mark has one line with its entries, and the advice comes once", () => {
  const drifted = [
    { scenario: "kv", id: "a1", lost: ["mark log cut", "message put"] },
    { scenario: "kv", id: "b2", lost: ["mark log cut"] },
  ];
  expect(decayLines({ corpus: { drifted } }, String)).toEqual([
    'corpus: these entries of kv no longer reach the mark "log cut": a1, b2',
    'corpus: these entries of kv no longer reach the message "put": a1',
    expect.stringContaining("keep ID --bug FILE"),
  ]);
});
