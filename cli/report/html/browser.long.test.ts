/** The page in a browser: Debian's chromium, or what CHROMIUM names. Without one the tests fail. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { pathToFileURL } from "node:url";
import { type Browser, chromium, type Page } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { execute } from "../../../run/execute.ts";
import { lessonStaleRead } from "../../../scenarios/lessons/stale-read.ts";
import { runPage } from "./run-data.ts";
import { expiredLockPage } from "./service.fixture.ts";
import { formatPage } from "./write-page.ts";

const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-page-"));
const file = path.join(folder, "report.html");
const problems: string[] = [];
let browser: Browser;
let page: Page;

beforeAll(async () => {
  const outcome = await execute(lessonStaleRead, { seed: "13" }, { isTracing: true });
  fs.writeFileSync(file, await formatPage(runPage(outcome, { replay: "seedbed replay lesson-stale-read --seed 13" })));
  browser = await chromium.launch({ executablePath: process.env["CHROMIUM"] ?? "/usr/bin/chromium", timeout: 120_000 });
  page = await browser.newPage({ viewport: { width: 1280, height: 1000 } });
  page.setDefaultTimeout(60_000);
  page.on("pageerror", (error) => problems.push(error.message));
  page.on("request", (request) => void (request.url().startsWith("file:") || problems.push(request.url())));
  await page.goto(pathToFileURL(file).href);
  await page.waitForSelector("canvas");
}, 240_000);

afterAll(async () => {
  await browser?.close();
  fs.rmSync(folder, { recursive: true });
});

/** The times between which the diagram shows the run. */
async function shown(): Promise<readonly [number, number]> {
  const label = (await page.getByRole("img", { name: /Space-time/ }).getAttribute("aria-label"))!;
  const [, from, to] = /([\d.]+) ms to ([\d.]+) ms/.exec(label)!;
  return [Number(from), Number(to)];
}

const selected = async (): Promise<string> => (await page.locator(".details section").first().textContent())!;

test("opens with the verdict and the operations that prove it, and a click on one selects its answer", async () => {
  expect(await page.title()).toBe("lesson-stale-read 13: failed");
  expect(await page.locator(".broken").textContent()).toContain("linearizable");
  await page.getByRole("button", { name: 'client c1 write "v53"' }).click();
  expect(await selected()).toMatch(/^client\.ok on c1\s*event (\d+), 1104\.741 ms/);
  expect(page.url()).toContain(`#event=${/event (\d+)/.exec(await selected())![1]}`);
});

test("a system without roles or observed state gets no legend for them and no state panel", async () => {
  expect((await page.locator(".legend").textContent())!.trim()).toBe("");
  expect(await page.locator(".details .record").count()).toBe(1);
  expect(await page.locator(".states").count()).toBe(0);
});

test("j and k step over the records of the host, Escape leaves them", async () => {
  const before = await selected();
  await page.keyboard.press("j");
  expect(await selected()).toContain("on c1");
  expect(await selected()).not.toBe(before);
  await page.keyboard.press("k");
  expect(await selected()).toBe(before);
  await page.keyboard.press("Escape");
  await page.locator(".hint").waitFor();
  expect(await page.locator(".details").count()).toBe(0);
});

test("a search counts what it finds, and Enter leads from one to the next", async () => {
  await page.keyboard.press("/");
  await page.keyboard.type("nemesis.strike");
  await page.getByText("12 found").waitFor();
  await page.keyboard.press("Enter");
  const first = await selected();
  expect(first).toMatch(/^nemesis\.strike/);
  await page.keyboard.press("Enter");
  expect(await selected()).toMatch(/^nemesis\.strike/);
  expect(await selected()).not.toBe(first);
  await page.getByRole("searchbox").blur();
});

test("keys and the wheel with Shift or Ctrl zoom; the wheel alone scrolls the page", async () => {
  await page.keyboard.press("0");
  const [from, to] = await shown();
  expect(from).toBe(0);
  await page.keyboard.press("+");
  const [left, right] = await shown();
  expect(right - left).toBeCloseTo((to - from) / 2, 0);
  await page.getByRole("img", { name: /Space-time/ }).hover();
  await page.mouse.wheel(0, 100);
  expect(await shown()).toEqual([left, right]);
  for (const turn of [{ deltaY: 100 }, { deltaX: 100 }]) {
    const [before, after] = await shown();
    await page.locator(".diagram canvas").dispatchEvent("wheel", { ...turn, shiftKey: true });
    const [outer, last] = await shown();
    expect(last - outer).toBeGreaterThan((after - before) * 1.2);
  }
});

test("a link to a moment selects it in a page that is open, and nothing is loaded or thrown", async () => {
  await page.evaluate("location.hash = 'event=280'");
  await page.getByText("event 280,").waitFor();
  expect(problems).toEqual([]);
});

test("a run whose only fault is a lost message says so", async () => {
  const input = fs.readFileSync(new URL("../../../tests/explanations/inputs/lesson-stale-read.json", import.meta.url));
  const outcome = await execute(lessonStaleRead, JSON.parse(`${input}`), { isTracing: true });
  const lost = path.join(folder, "lost.html");
  fs.writeFileSync(lost, await formatPage(runPage(outcome, { replay: "seedbed replay 1" })));
  const other = await browser.newPage();
  await other.goto(pathToFileURL(lost).href);
  expect(await other.locator("header > details > summary").textContent()).toMatch(/operations, 1 lost message, trace/);
  await other.close();
});

test("markup and line separators in what a run holds are shown, and do nothing", async () => {
  const hostile = "</script><img src=x onerror=document.title='hit'>\u2028<!--";
  const { result, trace, ...rest } = await execute(lessonStaleRead, { seed: "13" }, { isTracing: true });
  const log = { ...trace.find(({ host }) => host === "n1")!, action: "host.log", data: { message: hostile } };
  const outcome = { ...rest, result: { ...result, scenario: hostile }, trace: [log, ...trace] };
  const other = path.join(folder, "hostile.html");
  fs.writeFileSync(other, await formatPage(runPage(outcome, { replay: hostile })));
  await page.goto(`${pathToFileURL(other).href}#event=${log.event}`);
  await page.waitForFunction("document.documentElement.dataset.read === 'all'");
  expect(await page.locator("h1").textContent()).toContain(hostile);
  await page.getByText("logs: </script><img").first().waitFor();
  expect(await page.locator("img").count()).toBe(0);
  expect(await page.title()).not.toBe("hit");
  expect(problems).toEqual([]);
});

test("a service's page opens at the cause, hides idle polling, and offers no state that the run lacks", async () => {
  const other = path.join(folder, "service.html");
  fs.writeFileSync(other, await formatPage(await expiredLockPage()));
  await page.goto(pathToFileURL(other).href);
  await page.waitForFunction("document.documentElement.dataset.read === 'all'");
  const cause = page.locator(".steps .selected");
  expect(await cause.textContent()).toMatch(
    /worker-\d → redis.*invoices\.cjs:16RPUSH invoices inv-1 last write of the value3$/s,
  );
  expect((await cause.boundingBox())!.y).toBeLessThan(700);
  expect(await page.locator(".tools").textContent()).not.toMatch(/state|leader/);
  expect(await page.locator(".requests .log").allTextContents()).toContainEqual(
    expect.stringContaining("issued inv-1"),
  );
  expect(await page.locator(".requests .polling").count()).toBe(0);
  await page.getByLabel("idle polling").check();
  await page.locator(".requests .polling").first().waitFor();
  expect(problems).toEqual([]);
});
