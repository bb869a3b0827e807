import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { formatLine, type RunLine } from "../../../campaign/store/run-line.ts";
import { line } from "../report.fixture.ts";
import { Board } from "./board.ts";
import { headLines, itemsOf, failureRowLines, failureRowsOf, treeLines, windowed } from "./layout.ts";

const home = process.cwd();
const repro = fs.readFileSync(path.resolve("corpus/kv.jsonl"), "utf8").split("\n")[0]!;

beforeAll(() => process.chdir(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-board-"))));
afterAll(() => process.chdir(home));

function campaign(name: string, lines: readonly RunLine[]): string {
  const folder = path.join("runs", name);
  fs.mkdirSync(path.join(folder, "failures", "kv-7"), { recursive: true });
  fs.writeFileSync(path.join(folder, "campaign.json"), "{}");
  fs.writeFileSync(path.join(folder, "failures", "kv-7", "repro.json"), repro);
  fs.writeFileSync(path.join(folder, "results.jsonl"), lines.map(formatLine).join(""));
  return folder;
}

test("a failure is open, then kept, and fixed when its line of the corpus holds in a newer campaign", () => {
  const file = path.join("runs", "a", "failures", "kv-7", "repro.json");
  const failed = line("kv", "7", "failed", { signature: "linearizable: two values", repro: file });
  campaign("a", [line("kv", "1", "held"), failed, line("kv", "8", "failed", { ...failed, seed: "8" })]);
  const board = new Board("runs");
  const state = (): string | undefined => board.campaigns().find(({ name }) => name === "a")!.failureRows[0]?.state;
  expect(state()).toBe("open");
  fs.mkdirSync("corpus");
  fs.writeFileSync("corpus/kv.jsonl", `${repro}\n`);
  expect(state()).toBe("kept");
  const corpusId = board.campaigns()[0]!.failureRows[0]!.id;
  campaign("b", [line("kv", "7", "held", { isCorpus: true, corpusId })]);
  expect(state()).toBe("fixed");
});

test("every line fits its column, and the selected one stays in sight", () => {
  const campaigns = new Board("runs").campaigns();
  const items = itemsOf(campaigns, `${path.join("runs", "a")}\nkv`);
  expect(items.map(({ scenario }) => scenario)).toEqual([null, null, "kv"]);
  const selected = items.at(-1)!;
  const tree = treeLines(items, selected, 20);
  expect(tree.map(({ text }) => text)).toEqual([
    "b                  1",
    "a                2/3",
    "  kv             2/3",
  ]);
  expect(windowed(tree, 1)).toEqual([tree[2]]);
  expect(headLines(selected, 40).map(({ text }) => text)).toMatchInlineSnapshot(`
    [
      "killed: 3 runs, 2 failed, 0 unknown",
      "events/s ███ max 7",
      "failures ▁██ max 1/run",
      "novelty  ██▁ max 1/run",
    ]
  `);
  expect(failureRowLines(failureRowsOf(selected), 0, 34)).toEqual([
    { text: "fixed linearizable: two values (2…", color: "green", isSelected: true },
  ]);
});

test("a store that was moved keeps its failures, and damage hides neither them nor other stores", () => {
  const failed = line("kv", "7", "failed", { signature: "own: \u001b[2J", repro: "/elsewhere/repro.json" });
  const folder = campaign("c", [failed, line("other", "1", "held")]);
  fs.appendFileSync(path.join(folder, "results.jsonl"), "damaged\nlines\n");
  const campaigns = new Board("runs").campaigns();
  expect(campaigns.map(({ damage }) => damage)).toEqual([expect.stringContaining("line 3 is damaged"), null, null]);
  expect(failureRowLines(campaigns[0]!.failureRows, 0, 40)[0]!.text).toBe("fixed own:  [2J (1 run)");
  const other = itemsOf(campaigns, null).find(({ scenario }) => scenario === "other")!;
  expect(headLines(other, 40)[2]!.text).toBe("failures ▁ max 0/run");
});
