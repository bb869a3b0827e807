import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { listCorpus } from "../../campaign/corpus/edit.ts";
import { orphansOf } from "../../campaign/corpus/orphans.ts";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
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
