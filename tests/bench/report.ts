/**
 * `npm run bench:report`: how large the page of a long run is, and what a browser has to do for it. Needs Debian's
 * chromium, or what CHROMIUM names.
 *
 * Times are those of the processor in the thread of the page: what a shared machine cannot blur.
 */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { pathToFileURL } from "node:url";
import { type CDPSession, chromium, type Page } from "playwright-core";
import { loadScenario } from "../../campaign/catalog.ts";
import { runPage } from "../../cli/report/html/run-data.ts";
import { formatPage } from "../../cli/report/html/write-page.ts";
import { execute } from "../../run/execute.ts";
import type { RunOutcome } from "../../run/result.ts";
import { machineName, row } from "./measure.ts";

const SCENARIO = "membership-large";
const EVENTS = [100_000, Number.POSITIVE_INFINITY];
/** A reader who looks for something: the whole run, then closer and along it, and back. */
const KEYS = [
  "0",
  ..."++++".split(""),
  ...Array<string>(12).fill("ArrowLeft"),
  ..."++++".split(""),
  "ArrowRight",
  ..."------".split(""),
];
const ROUNDS = 3;
const QUERIES = ["nemesis.strike", "n17", "no such text"];

/** The run as it was when this event ended. */
function beginningOf(outcome: RunOutcome, events: number): RunOutcome {
  const trace = outcome.trace.filter(({ event }) => event <= events);
  const virtualUs = trace.at(-1)!.timeUs;
  const history = outcome.history.filter(({ timeUs }) => timeUs <= virtualUs);
  const result = { ...outcome.result, events: Math.min(events, outcome.result.events), virtualUs };
  return { ...outcome, trace, history, result };
}

/** Milliseconds of the processor that the page has taken so far. */
async function busyMs(session: CDPSession): Promise<number> {
  const { metrics } = await session.send("Performance.getMetrics");
  return metrics.find(({ name }) => name === "TaskDuration")!.value * 1000;
}

/** What the page does for one deed, to the frame that shows it. */
async function costOf(page: Page, session: CDPSession, deed: () => Promise<unknown>): Promise<number> {
  const before = await busyMs(session);
  await deed();
  await page.evaluate(
    "new Promise((done) => requestAnimationFrame(() => setTimeout(() => requestAnimationFrame(done))))",
  );
  return (await busyMs(session)) - before;
}

function quantile(values: readonly number[], share: number): number {
  const sorted = [...values].sort((x, y) => x - y);
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))]!;
}

async function measure(file: string): Promise<void> {
  const browser = await chromium.launch({ executablePath: process.env["CHROMIUM"] ?? "/usr/bin/chromium" });
  const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
  page.setDefaultTimeout(300_000);
  const session = await page.context().newCDPSession(page);
  await session.send("Performance.enable", { timeDomain: "threadTicks" });
  const ms = (value: number): string => `${value.toFixed(0)} ms`;
  const opened = await costOf(page, session, async () => {
    await page.goto(pathToFileURL(file).href, { waitUntil: "commit" });
    await page.waitForSelector("canvas");
  });
  row("until the diagram is there", ms(opened));
  const read = await costOf(page, session, () =>
    page.waitForFunction("document.documentElement.dataset.read === 'all'"),
  );
  row("until all texts are read, while it can be used", ms(read));
  const frames: number[] = [];
  for (let round = 0; round < ROUNDS; round++)
    for (const key of KEYS) frames.push(await costOf(page, session, () => page.keyboard.press(key)));
  row("frame of pan and zoom, 95 %", ms(quantile(frames, 0.95)), `median ${ms(quantile(frames, 0.5))}`);
  const searches: number[] = [];
  for (const query of QUERIES)
    searches.push(await costOf(page, session, () => page.getByRole("searchbox").fill(query)));
  row("search, the slowest of three", ms(Math.max(...searches)));
  await session.send("HeapProfiler.collectGarbage");
  const heap = (await session.send("Runtime.getHeapUsage")) as {
    readonly usedSize: number;
    readonly backingStorageSize?: number;
  };
  row("memory of the page", `${((heap.usedSize + (heap.backingStorageSize ?? 0)) / 1e6).toFixed(0)} MB`);
  await browser.close();
}

process.stdout.write(`${machineName()}\n`);
const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-page-"));
try {
  const scenario = await loadScenario({ name: SCENARIO, file: null });
  const outcome = await execute(scenario, { seed: "1" }, { isTracing: true });
  for (const events of EVENTS) {
    const part = beginningOf(outcome, events);
    const file = path.join(folder, "report.html");
    const startMs = performance.now();
    fs.writeFileSync(file, await formatPage(runPage(part, { replay: `seedbed replay ${SCENARIO} --seed 1` })));
    process.stdout.write(`${SCENARIO}, ${part.result.events} events, ${part.trace.length} records\n`);
    row(
      "size",
      `${(fs.statSync(file).size / 1e6).toFixed(1)} MB`,
      `written in ${((performance.now() - startMs) / 1000).toFixed(1)} s`,
    );
    await measure(file);
    if (process.env["KEEP"] !== undefined)
      fs.copyFileSync(file, path.join(process.env["KEEP"], `${part.result.events}.html`));
  }
} finally {
  fs.rmSync(folder, { recursive: true });
}
