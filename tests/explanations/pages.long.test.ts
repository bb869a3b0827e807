/** Clicks every step and every fault in the HTML pages of the golden failures, and reloads some addresses. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { localBatchRunner } from "../../campaign/shrink/local-batch-runner.fixture.ts";
import { closeTab, openRun, openTab, shownIn, untilRead } from "../../cli/report/html/browser.fixture.ts";
import { explanationPart } from "../../cli/report/html/explanation-data.ts";
import type { RunPage } from "../../cli/report/html/page-data.ts";
import { RunModel } from "../../cli/report/html/page/model.ts";
import { axisOf, FAULT_ROW, faultsTop } from "../../cli/report/html/page/picture.ts";
import { wholeOf } from "../../cli/report/html/page/selection.ts";
import { runPage } from "../../cli/report/html/run-data.ts";
import { formatPage } from "../../cli/report/html/write-page.ts";
import { explainIn } from "../../explain/explain-run.ts";
import { CASES } from "./cases.fixture.ts";

/**
 * For each action of a trace record, a pattern that a step's text must match if the step selects such a record. For any
 * other action, the step's text must contain the first two words of the record's description.
 */
const SAYS: readonly (readonly [action: RegExp, text: RegExp])[] = [
  [/^net\.(send|write)$/, / sends | to \S+: /],
  [/^net\.(deliver|data)$/, / receives /],
  [/^net\.drop$/, / loses /],
  [/^host\.observe$/, /^(?!\S+ (invokes|sends \{|writes .* to \/|syncs \/))/],
  [/^client\.invoke$/, / invokes /],
  [/^client\.ok$/, / completes /],
  [/^host\.(print|log)$/, / (prints|logs): /],
  [/^host\.(kill|power-loss)$/, / is killed| loses power/],
  [/^disk\.(write|append|writeFile)$/, / writes /],
  [/^disk\.(read|readFile)$/, / reads | finds no /],
  [/^disk\.open$/, / creates | truncates | finds no /],
  [/^disk\.mkdir$/, / creates /],
  [/^disk\.power-loss$/, / loses unsynced /],
];

const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-pages-"));
const problems: string[] = [];
let page: Page;

beforeAll(async () => {
  page = await openTab(problems);
});

afterAll(async () => {
  await closeTab(page);
  fs.rmSync(folder, { recursive: true });
});

async function writePage(name: string, file: string): Promise<RunPage> {
  const { scenario, execute } = await CASES[name]!.subject();
  const input = JSON.parse(fs.readFileSync(new URL(`inputs/${name}.json`, import.meta.url), "utf8"));
  const outcome = await execute(scenario, input, { isTracing: true, isTracingContents: true });
  const run = { outcome, scenario, execute, as: { scenario: { name: scenario.name, file: null } } };
  const explained = await explainIn(localBatchRunner(execute, scenario), run, { signal: new AbortController().signal });
  const document = runPage(outcome, { replay: "seedbed replay 1", explanation: explanationPart(explained!) });
  fs.writeFileSync(file, await formatPage(document));
  return document.page;
}

/** Returns the selected record as the page shows it. Checks that it is in view, with `reloads` also after a reload. */
async function selection(reloads: boolean) {
  const read = () => page.locator(".details .pane").first().textContent();
  const shown = await read();
  const words = await page.locator(".record h2").textContent();
  const place = (await page.locator(".record small").textContent())!;
  const [, action, host, event, ms] = /^(.*) on (\S+), event (\d+), ([\d.]+) ms$/.exec(place)!;
  for (const isReloaded of reloads ? [false, true] : [false]) {
    if (isReloaded) await page.reload().then(() => untilRead(page));
    const [from, to] = await shownIn(page);
    expect([from <= Number(ms), Number(ms) <= to]).toEqual([true, true]);
  }
  expect(await read()).toBe(shown);
  return { words: words!, action: action!, host: host!, event: Number(event) };
}

test.each(Object.keys(CASES))("each step and fault of %s selects its own record", async (name) => {
  const file = path.join(folder, `${name}.html`);
  const data = await writePage(name, file);
  await openRun(page, file);
  const steps = data.explanation!.lines.filter(({ step }) => step !== null);
  const rows = page.locator(".steps :is(.step, tr)");
  expect(await rows.count()).toBe(steps.length);
  for (const [i, { text, step }] of steps.entries()) {
    await rows.nth(i).getByRole("button").click();
    const { words, action, host, event } = await selection(i === 0 || i === steps.length - 1);
    const about = `${name}: "${text}" selects ${action}: ${words}`;
    expect.soft(event, about).toBe(step!.event);
    expect.soft(await rows.nth(i).getAttribute("class"), about).toContain("selected");
    if (action.startsWith("nemesis.")) {
      const kind = await page.locator(".fields dt:text-is('kind') + dd").textContent();
      expect.soft(text, about).toContain(kind);
      continue;
    }
    expect.soft(text, about).toContain(host);
    const start = words.split(" ").slice(0, 2).join(" ");
    if (!text.includes(start)) expect.soft(text, about).toMatch(SAYS.find(([each]) => each.test(action))?.[1] ?? start);
  }

  const model = new RunModel(data);
  for (const [i, { kind, startUs, endUs }] of data.faults.entries()) {
    await page.locator(".faults button").nth(i).click();
    expect((await selection(i === 0)).words).toContain(`injects ${kind}`);
    const address = page.url();
    await page.keyboard.press("Escape");
    await page.keyboard.press("0");
    const canvas = page.locator(".diagram canvas");
    const x = axisOf(wholeOf(model), (await canvas.boundingBox())!.width)((startUs + (endUs ?? model.endUs)) / 2);
    await canvas.click({ position: { x, y: faultsTop(model) + (model.faultRows[i]! + 0.5) * FAULT_ROW } });
    expect.soft(page.url(), `${name}: the bar of ${kind}`).toBe(address);
  }
  expect(problems).toEqual([]);
});
