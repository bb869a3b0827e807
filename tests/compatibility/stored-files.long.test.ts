/** Opens files as earlier releases wrote them (fixtures/README.md), with the commands and functions that read them. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { gunzipSync } from "node:zlib";
import { afterEach, describe, expect, test } from "vitest";
import { sourcesOf } from "../../campaign/store/resume.ts";
import { formatLine, Store } from "../../campaign/store/store.ts";
import { StoredCampaign } from "../../campaign/store/stored-campaign.ts";
import { main } from "../../cli/program.ts";
import { Board } from "../../cli/report/dashboard/board.ts";
import type { CampaignPage, RunPage } from "../../cli/report/html/page-data.ts";
import { EXIT } from "../../runtime/command/errors.ts";
import { TYPE_TAG } from "../../systems/crdt/crdt.ts";
import * as crdt from "../../systems/crdt/index.ts";
import { type CommandResult, expectRefusal, told } from "../broken/project.ts";
import { type CrdtBytes, crdtSamples } from "./crdt-samples.ts";

const FIXTURES = path.join(import.meta.dirname, "fixtures");
const START = process.cwd();
const FAILURE = "store/failures/register-2";
const SCENARIO = "register.scenario.mjs";

/** Makes a copy of a release's samples the working folder. */
function enter(release: string): void {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-samples-"));
  fs.cpSync(path.join(FIXTURES, release), folder, { recursive: true });
  fs.cpSync(path.join(FIXTURES, SCENARIO), path.join(folder, SCENARIO));
  process.chdir(folder);
}

afterEach(() => {
  const folder = process.cwd();
  process.chdir(START);
  if (folder !== START) fs.rmSync(folder, { recursive: true });
});

const read = (file: string): string => fs.readFileSync(file, "utf8");
const call = (words: string): Promise<CommandResult> => told(() => main(words.split(" ")));

async function expectExit(words: string, code: number): Promise<CommandResult> {
  const result = await call(words);
  if (result.error !== null) throw result.error;
  expect(result.code, result.out + result.err).toBe(code);
  return result;
}

function pageIn(folder: string): unknown {
  const [, data] = /id="data">([^<]*)/.exec(read(path.join(folder, "report.html")))!;
  return JSON.parse(gunzipSync(Buffer.from(data!, "base64")).toString());
}

describe.each(["e67b4ad", "5faf6ad"])("the files of %s", (release) => {
  test("repros and corpus lines fail again, with the recorded digest", async () => {
    enter(release);
    fs.copyFileSync("corpus/register.jsonl", "corpus-line.json");
    const shrunk = release === "e67b4ad" ? [] : [`${FAILURE}/shrunk.json`];
    for (const file of [`${FAILURE}/repro.json`, "lesson-repro.json", "corpus-line.json", ...shrunk]) {
      const { out } = await expectExit(`replay ${file}`, EXIT.failed);
      expect(out).toContain(JSON.parse(read(file)).digest);
    }
  });

  test("a plan is injected and a history is checked", async () => {
    enter(release);
    const { digest } = JSON.parse(read("lesson-repro.json"));
    const run = await expectExit("run lesson-stale-read --seed 14 --set chaosUs=300000 --plan plan.json", EXIT.failed);
    expect(run.out).toContain(digest);
    await expectExit(`check ${FAILURE}/history.jsonl --model register`, EXIT.failed);
  });

  test("the report of a store has its failed and its unknown run", async () => {
    enter(release);
    await expectExit("report store", EXIT.held);
    expect((pageIn("store") as CampaignPage).findings).toMatchObject([
      {
        verdict: "failed",
        reason: expect.stringContaining("a write was lost"),
        seeds: [{ seed: "2", page: "failures/register-2/report.html" }],
      },
      { verdict: "unknown", reason: expect.stringContaining("no write was acknowledged"), seeds: [{ seed: "1" }] },
    ]);
    const page = pageIn(FAILURE) as RunPage;
    expect(page.operations).toHaveLength(3);
    expect(page.records.event).toHaveLength(read(`${FAILURE}/trace.jsonl`).trim().split("\n").length);
    expect(new Board("store").campaigns()).toMatchObject([
      {
        state: "ended",
        damage: null,
        scenarios: [{ runs: 2, failed: 1, unknown: 1 }],
        failureRows: [{ state: "kept" }],
      },
    ]);
  });

  test("states and operations of every CRDT type decode to the same values", () => {
    const stored = JSON.parse(read(path.join(FIXTURES, release, "crdt.json"))) as Record<string, CrdtBytes>;
    const samples = crdtSamples(crdt);
    // These types are newer than these releases. wire.test.ts has their samples.
    const { record, table, movableList } = TYPE_TAG;
    const tags = [...samples.map(({ type }) => type.signature[0]), record, table, movableList];
    expect(new Set(tags).size).toBe(Object.keys(TYPE_TAG).length);
    const bytes = (hex: string): Uint8Array => Uint8Array.from(Buffer.from(hex, "hex"));
    for (const { type, bytes: today } of samples) {
      const { state, ops } = stored[type.name]!;
      const applied = type.create();
      for (const op of ops) type.apply(applied, crdt.decodeOp(type, bytes(op)));
      for (const each of [applied, crdt.decodeState(type, bytes(state))])
        expect(crdt.encodeState(type, each), type.name).toEqual(bytes(today.state));
    }
  });
});

test("shards are refused for their other sources, and merge once the sources are the same", async () => {
  enter("5faf6ad");
  expectRefusal(await call("merge part-0 part-1 --out whole"), "other sources");
  const sources = sourcesOf([path.resolve(SCENARIO)]);
  for (const file of ["part-0/campaign.json", "part-1/campaign.json"])
    fs.writeFileSync(file, JSON.stringify({ ...JSON.parse(read(file)), sources }));
  await expectExit("merge part-0 part-1 --out whole", EXIT.failed);
  expect(new StoredCampaign("whole").report()).toMatchObject({ format: 1, totals: { runs: 2, failed: 1, unknown: 1 } });
});

test("the report of a store keeps the page that the report of a repro wrote", async () => {
  enter("5faf6ad");
  await expectExit(`report ${FAILURE}/repro.json --no-explain`, EXIT.held);
  const page = read(`${FAILURE}/report.html`);
  await expectExit("report store", EXIT.held);
  expect(read(`${FAILURE}/report.html`) === page).toBe(true);
  expect((pageIn("store") as CampaignPage).findings[0]!.seeds[0]!.page).toBe("failures/register-2/report.html");
});

const FILES = [
  "store/report.json",
  "store/results.jsonl",
  ...["repro.json", "verdict.json", "history.jsonl", "trace.jsonl"].map((name) => `${FAILURE}/${name}`),
];

test.each<[string, (text: string) => string | Buffer]>([
  ["CRLF and a byte order mark", (text) => `\uFEFF${text.replaceAll("\n", "\r\n")}`],
  ["CR", (text) => text.replaceAll("\n", "\r")],
  ["no final line ending", (text) => text.trimEnd()],
  ["a blank last line", (text) => `${text}\n`],
])("a store that was saved with %s gives the same pages, and resumes without a loss", async (_name, save) => {
  enter("e67b4ad");
  const pages = async (): Promise<unknown> => {
    await expectExit("report store", EXIT.held);
    return [pageIn("store"), pageIn(FAILURE)];
  };
  const clean = await pages();
  for (const file of ["store/campaign.json", ...FILES]) fs.writeFileSync(file, save(read(file)));
  expect(await pages()).toEqual(clean);
  const { store, lines } = Store.resume("store", (notice) => expect.fail(notice));
  store.append({ ...lines[0]!, seed: "3" });
  store.close();
  expect([...new StoredCampaign("store").results()].map(({ line }) => line.seed)).toEqual(["1", "2", "3"]);
});

test("results that were saved as UTF-16 are refused, and left as they are", async () => {
  enter("e67b4ad");
  const saved = Buffer.from(`\uFEFF${read("store/results.jsonl")}`, "utf16le");
  fs.writeFileSync("store/results.jsonl", saved);
  expectRefusal(await call("report store"), "results.jsonl", "Save it as UTF-8");
  expect(fs.readFileSync("store/results.jsonl")).toEqual(saved);
});

test.each(FILES)("a damaged %s is refused by name, and a newer one by its version", async (file) => {
  enter("e67b4ad");
  const text = read(file);
  for (const damaged of [
    `${text.slice(0, 40)}\n${text}`,
    "null\nnull\n",
    "{}\n{}\n",
    file.endsWith("l") ? "[]\n[]" : "{}",
  ]) {
    fs.writeFileSync(file, damaged);
    expectRefusal(await call("report store"), path.basename(file));
  }
  const newer = { format: 2, anything: "else" };
  fs.writeFileSync(file, file.endsWith("results.jsonl") ? formatLine(newer) : JSON.stringify(newer));
  expectRefusal(await call("report store"), path.basename(file), "version 2");
});
