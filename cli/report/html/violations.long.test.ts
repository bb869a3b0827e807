/** Opens failed runs and recorded histories in a browser, and checks that each page points at one violation. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { localBatchRunner } from "../../../campaign/shrink/local-batch-runner.fixture.ts";
import { explainIn } from "../../../explain/explain-run.ts";
import { execute } from "../../../run/execute.ts";
import { SCENARIOS } from "../../../scenarios/lessons/index.ts";
import { hasPublicData, publicData } from "../../../tests/public-data.ts";
import { main } from "../../program.ts";
import { closeTab, openRun, openTab, shownIn } from "./browser.fixture.ts";
import { explanationPart } from "./explanation-data.ts";
import { pageOfHistory } from "./history.fixture.ts";
import { type RunPageDocument, runPage } from "./run-data.ts";
import { formatPage } from "./write-page.ts";

const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-violations-"));
const file = path.join(folder, "page.html");
const problems: string[] = [];
let page: Page;

beforeAll(async () => {
  page = await openTab(problems);
});

afterAll(async () => {
  await closeTab(page);
  fs.rmSync(folder, { recursive: true });
});

async function open(document: RunPageDocument): Promise<void> {
  fs.writeFileSync(file, await formatPage(document));
  await openRun(page, file);
}

const textsOf = (selector: string): Promise<string[]> => page.locator(selector).allTextContents();

/**
 * Checks that the page opens with the operation selected that it marks as the violation, in the proof and in the steps.
 * Returns the headline, and the selected record with its time.
 */
async function violation(): Promise<{ readonly headline: string; readonly selected: string }> {
  const [selected = ""] = await textsOf(".record");
  const [marker = ""] = await textsOf(".broken li:has(em)");
  const [, who, f, end] = /^(?:client )?(process \d+|\S+) (\S+).* violation .* to (.+)$/.exec(marker) ?? [];
  expect(selected, marker).toMatch(new RegExp(`^${who} completes ${f}.*${end}$`));
  expect(await textsOf(".steps .step:has(em:text('violation'))")).toEqual(await textsOf(".steps .selected"));
  expect(problems).toEqual([]);
  return { headline: (await textsOf(".broken > p")).join(" "), selected };
}

/** For each lesson, how many failures to open, and what the selected record must say, given the headline. */
const LESSONS: readonly (readonly [name: string, count: number, headline: RegExp, selected: string])[] = [
  ["lesson-stale-read", 10, /^stale read: client (\w+) read (\S+), .*/, "^$1 completes read (-> )?$2"],
  ["lesson-wall-clock-lock", 3, /^.*and client (\w+) held the lock from (\S+) .*/, "^$1 completes acquire.* $2 ms$"],
  ["lesson-unfenced-lock", 2, /^.* later one of client (\w+) both led to (\d+)\..*/, "^$1 completes add.* $2client"],
  ["lesson-early-ack-log", 5, /^.* not in the final (read):.*/, "^c1 completes $1 "],
];

test.each(LESSONS)(
  "in %s, the headline, the marker and the selection of %i failures name one operation",
  async (name, count, pattern, expected) => {
    const scenario = await SCENARIOS.find((each) => each.name === name)!.load();
    let opened = 0;
    for (let seed = 1; opened < count && seed <= 200; seed++) {
      const outcome = await execute(scenario, { seed: `${seed}` }, { isTracing: true });
      if (outcome.result.verdict !== "failed") continue;
      // Explaining takes hundreds of reruns, so only the shortest runs get steps.
      const run = { outcome, scenario, execute, as: { scenario: { name, file: null } } };
      const { signal } = new AbortController();
      const isShort = outcome.result.events < 300;
      const explained = isShort ? await explainIn(localBatchRunner(execute, scenario), run, { signal }) : null;
      await open(
        runPage(outcome, { replay: "seedbed replay 1", explanation: explained && explanationPart(explained) }),
      );
      const { headline, selected } = await violation();
      expect(headline).toMatch(pattern);
      expect(selected, headline).toMatch(new RegExp(headline.replace(pattern, expected)));
      expect(await textsOf(".unexplained code")).toEqual(isShort ? [] : ["seedbed explain 1"]);
      opened++;
    }
    expect(opened).toBe(count);
  },
);

test.runIf(hasPublicData("histories/knossos", "histories/elle-cli")).each([
  [
    "knossos/cas-register/bad/cas-failure.edn",
    "cas-register",
    /^stale read: process 70 read 0/,
    "process 70 completes read 0",
    /^Longest valid order/,
  ],
  ["elle-cli/jepsen/set_full.edn", "set-full", /^lost element/, "process 0 completes read", /^$/],
  ["elle-cli/elle/paper-example.edn", "list-append", /^G-single/, "completes txn", /a cycle of \d transactions/],
])("the public history %s opens at its violation", async (name, model, headline, selected, heading) => {
  await open(pageOfHistory(publicData("histories", name), { model }));
  expect(await violation()).toEqual({
    headline: expect.stringMatching(headline),
    selected: expect.stringContaining(selected),
  });
  expect((await textsOf(".steps h2")).join()).toMatch(heading);
});

test("a history of 100,000 operations opens at its violation", async () => {
  const history = path.join(folder, "long.jsonl");
  const lines = Array.from({ length: 100_000 }, (_, i) => {
    const [f, value] = i % 2 === 0 ? ["write", i] : ["read", i === 99_001 ? 10 : i - 1];
    const entry = (type: string, timeUs: number): string =>
      JSON.stringify({ timeUs, process: i % 5, type, f, value: f === "read" && type === "invoke" ? null : value });
    return `${entry("invoke", 1000 * i)}\n${entry("ok", 1000 * i + 500)}\n`;
  });
  fs.writeFileSync(history, lines.join(""));
  await open(pageOfHistory(history, { model: "register" }));
  expect((await violation()).selected).toMatch(/^process 1 completes read 10entry 198003/);
  expect(await textsOf(".steps h2")).toEqual([expect.stringContaining("of 99,001 operations")]);
  const [from, to] = await shownIn(page);
  expect([from < 99_001, to > 99_001]).toEqual([true, true]);
});

test("the command that a failing check prints writes the page, in which the file's markup is text", async () => {
  const markup = "</script><img src=x onerror=document.title='hit'>";
  const history = path.join(folder, "history.edn");
  const entries = [
    [0, "invoke", "write", markup],
    [0, "ok", "write", markup],
    [":nemesis", "info", "start", markup],
    [1, "invoke", "read", null],
    [1, "ok", "read", "old"],
  ].map(
    ([process, type, f, value]) =>
      `{:process ${process} :type :${type} :f :${f} :value ${value === null ? "nil" : JSON.stringify(value)}}\n`,
  );
  fs.writeFileSync(history, entries.join(""));
  const write = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  const codes = [await main(["check", history, "--model", "register", "--option", "init=0"])];
  const [, command = ""] = / (report .*) --open\n/.exec(write.mock.calls.join("")) ?? [];
  codes.push(await main([...command.split(" "), "--out", file]));
  write.mockRestore();
  expect([command, codes]).toEqual([`report ${history} --model register --option init=0`, [1, 0]]);
  await openRun(page, file);
  await violation();
  expect(await textsOf(".faults .step")).toEqual([expect.stringContaining(markup)]);
  expect([await page.locator("img").count(), await page.title()]).toEqual([0, `${history}: invalid`]);
  await expect(main(["report", history, "--out", history])).rejects.toThrow("would be lost");
  await expect(main(["report", history, "--seed", "1"])).rejects.toThrow("takes no --seed");
  await expect(main(["report", history, "--model", "none"])).rejects.toThrow('no model "none"');
});
