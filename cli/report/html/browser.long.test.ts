/** The pages of a run and of a campaign in a browser. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { pathToFileURL } from "node:url";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { execute } from "../../../run/execute.ts";
import { scenario } from "../../../run/scenario.ts";
import { lessonStaleRead } from "../../../scenarios/lessons/stale-read.ts";
import { main } from "../../program.ts";
import { writeReport } from "../../library/report.ts";
import { closeTab, openRun, openTab, shownIn } from "./browser.fixture.ts";
import { RunModel } from "./page/model.ts";
import { axisOf, BAR, headOf, LANE } from "./page/picture.ts";
import { type RunPageDocument, runPage } from "./run-data.ts";
import { expiredLockPage } from "./service.fixture.ts";
import { formatPage } from "./write-page.ts";

const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-page-"));
const file = path.join(folder, "report.html");
const problems: string[] = [];
let page: Page;
let document: RunPageDocument;

beforeAll(async () => {
  const outcome = await execute(lessonStaleRead, { seed: "13" }, { isTracing: true });
  document = runPage(outcome, { replay: "seedbed replay lesson-stale-read --seed 13" });
  fs.writeFileSync(file, await formatPage(document));
  page = await openTab(problems);
  await openRun(page, file);
});

afterAll(async () => {
  await closeTab(page);
  fs.rmSync(folder, { recursive: true });
});

const shown = (): Promise<readonly [number, number]> => shownIn(page);
const selected = async (): Promise<string> => (await page.locator(".details section").first().textContent())!;

test("opens with the verdict and the operations that prove it, and a click on one selects its answer", async () => {
  expect(await page.title()).toBe("lesson-stale-read 13: failed");
  expect(await page.locator(".broken").textContent()).toContain("linearizable");
  await page.getByRole("button", { name: 'client c1 write "v53"' }).click();
  expect(await selected()).toMatch(/^c1 completes write "v53"client\.ok on c1, event \d+, 1104\.741 ms/);
  expect(page.url()).toContain(`#event=${/event (\d+)/.exec(await selected())![1]}`);
});

test("the selected record and the states are visible together with the diagram and the keys", async () => {
  expect((await page.locator(".legend").textContent())!.trim()).toBe("");
  for (const part of [".findings", ".diagram", ".record", ".states h2", ".keys", ".top .command"]) {
    const { y, height } = (await page.locator(part).boundingBox())!;
    expect([y >= 0, y + height <= 768], part).toEqual([true, true]);
  }
});

test("zooming keeps the selected record in view, and J and K move it to another host", async () => {
  for (let i = 0; i < 8; i++) await page.keyboard.press("+");
  const [from, to] = await shown();
  expect([from < 1104.741, to > 1104.741, to - from < 20]).toEqual([true, true, true]);
  await page.keyboard.press("K");
  expect(await selected()).toContain("on n3");
  await page.keyboard.press("J");
  expect(await selected()).toContain("on c1");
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
  expect(first).toMatch(/nemesis\.strike/);
  await page.keyboard.press("Enter");
  expect(await selected()).toMatch(/nemesis\.strike/);
  expect(await selected()).not.toBe(first);
  await page.getByText(/\d+ of 12 found/).waitFor();
  await page.keyboard.press("Escape");
  const second = await selected();
  await page.keyboard.press("N");
  expect([await selected(), await page.getByRole("searchbox").inputValue()]).toEqual([first, "nemesis.strike"]);
  await page.keyboard.press("n");
  expect(await selected()).toBe(second);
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

test("an address without a record says so, and selects nothing", async () => {
  await openRun(page, file, "#event=99999");
  expect(await page.getByRole("alert").textContent()).toContain("no record at #event=99999");
  expect(await page.locator(".details").count()).toBe(0);
});

test("one click copies the replay command", async () => {
  await page.getByRole("banner").getByRole("button", { name: "Copy" }).click();
  await page.getByRole("searchbox").press("ControlOrMeta+v");
  expect(await page.getByRole("searchbox").inputValue()).toBe("seedbed replay lesson-stale-read --seed 13");
});

test.each([0.05, 0.5, 0.99])("a file that is cut to %s of its length says so", async (share) => {
  const whole = fs.readFileSync(file);
  const cut = path.join(folder, "cut.html");
  fs.writeFileSync(cut, whole.subarray(0, whole.length * share));
  await page.goto(pathToFileURL(cut).href);
  expect(await page.locator("#page").textContent()).toContain("its file is truncated");
});

test("a run whose only fault is a lost message says so", async () => {
  const input = fs.readFileSync(new URL("../../../tests/explanations/inputs/lesson-stale-read.json", import.meta.url));
  const outcome = await execute(lessonStaleRead, JSON.parse(`${input}`), { isTracing: true });
  const lost = path.join(folder, "lost.html");
  fs.writeFileSync(lost, await formatPage(runPage(outcome, { replay: "seedbed replay 1" })));
  await openRun(page, lost);
  expect(await page.locator(".facts summary").textContent()).toMatch(/operations, 1 lost message, trace/);
});

test("markup and line separators in what a run holds are shown, and do nothing", async () => {
  const hostile = "</script><img src=x onerror=document.title='hit'>\u2028<!--";
  const { result, trace, ...rest } = await execute(lessonStaleRead, { seed: "13" }, { isTracing: true });
  const log = { ...trace.find(({ host }) => host === "n1")!, action: "host.log", data: { message: hostile } };
  const outcome = { ...rest, result: { ...result, scenario: hostile }, trace: [log, ...trace] };
  const other = path.join(folder, "hostile.html");
  fs.writeFileSync(other, await formatPage(runPage(outcome, { replay: hostile })));
  await openRun(page, other, `#event=${log.event}`);
  expect(await page.locator("h1").textContent()).toContain(hostile);
  await page.getByText("logs: </script><img").first().waitFor();
  expect(await page.locator("img").count()).toBe(0);
  expect(await page.title()).not.toBe("hit");
  expect(problems).toEqual([]);
});

test("a failed invariant shows the states that it read, and marks the host that is down", async () => {
  const node = () => (host) => host.observe("state", () => ({ log: [host.name] }));
  const allUp = ({ states, down }) => Object.values(states).every(({ log }) => log[0]) && down.length === 0;
  const toy = scenario({ name: "toy", title: "toy", node, faults: { kinds: ["kill"] }, invariants: { allUp } });
  const plan = { format: 1, faults: [{ kind: "kill", hosts: ["n5"], atUs: 500_000, forUs: 300_000 }] };
  const outcome = await execute(toy, { seed: "1", settings: { nodes: 5 }, plan }, { isTracing: true });
  const other = path.join(folder, "invariant.html");
  fs.writeFileSync(other, await formatPage(runPage(outcome, { replay: "" })));
  await openRun(page, other);
  expect(await page.locator(".broken").textContent()).toContain('n5 (down): log is ["n5"]');
  expect(await selected()).toContain("violates allUp");
  expect(await page.locator(".states .down").textContent()).toMatch(/^n5down .*log\[0\] n5$/);
  expect(await page.locator(".states .up p").count()).toBe(4);
});

test("all hosts' states fit, other downtime is listed, and keys and clicks select what they point at", async () => {
  const state = Object.fromEntries(Array.from({ length: 60 }, (_, i) => [`field${i}`, i]));
  const node = () => (host) => host.observe("state", () => state);
  const toy = scenario({
    name: "toy",
    title: "toy",
    node,
    faults: { kinds: ["kill"] },
    invariants: { any: () => true },
  });
  const plan = { format: 1, faults: [{ kind: "kill", hosts: ["n5"], atUs: 500_000, forUs: 300_000 }] };
  const outcome = await execute(toy, { seed: "1", settings: { nodes: 5 }, plan }, { isTracing: true });
  const last = outcome.trace.at(-1)!;
  const kill = { ...last, host: "n2", action: "host.kill", data: { reason: "operator" } };
  const result = { ...outcome.result, virtualUs: last.timeUs + 1_000 };
  const lines = [0, 2, 1].map((record) => ({
    text: "",
    step: { ...outcome.trace[record]!, host: "", mark: "", record },
  }));
  const other = path.join(folder, "states.html");
  const source = { ...outcome, result, trace: [...outcome.trace, kill] };
  fs.writeFileSync(other, await formatPage(runPage(source, { replay: "", explanation: { lines, curve: [] } })));
  await openRun(page, other);
  const visited: string[] = [];
  for (const _ of lines) {
    await page.keyboard.press("s");
    visited.push((await page.locator(".steps .selected .ordinal").textContent())!);
  }
  expect(visited).toEqual(["1", "2", "3"]);

  await page.getByRole("button", { name: "n2 is killed (operator)" }).click();
  await page.keyboard.press("e");
  expect(await page.getByRole("alert").textContent()).toBe("There is no failure.");
  expect(await selected()).toContain("n2 is killed");
  const bottom = async (): Promise<number> => {
    const { y, height } = (await page.locator(".states dl").boundingBox())!;
    return y + height;
  };
  expect([await page.locator(".states dt").count(), (await bottom()) < 740]).toEqual([5, true]);
  await page.locator(".states dt button").first().click();
  expect(await bottom()).toBeGreaterThan(740);
});

test("a click on an operation's bar selects its end, and on a phone a tap in a list shows the diagram", async () => {
  await openRun(page, file);
  await page.getByRole("button", { name: 'client c1 write "v53"' }).click();
  const end = await selected();
  const [call] = /[\d.]+(?= ms to)/.exec(
    (await page.locator(".broken li", { hasText: 'write "v53"' }).textContent())!,
  )!;
  await page.keyboard.press("0");
  while (await shown().then(([from, to]) => to - from > 16 * (1104.741 - Number(call)))) await page.keyboard.press("+");
  await page.keyboard.press("Escape");
  const model = new RunModel(document.page);
  const [from, to] = await shown();
  const { width } = (await page.locator(".diagram canvas").boundingBox())!;
  const x = axisOf({ fromUs: from * 1000, toUs: to * 1000 }, width)(Number(call) * 1000) + 3;
  const lane = headOf(model) + (model.page.hosts.indexOf("c1") + 0.5) * LANE;
  const y = lane + BAR.top + 5 - (await page.locator(".diagram").evaluate((element) => element.scrollTop));
  await page.locator(".diagram canvas").click({ position: { x, y } });
  expect(await selected()).toBe(end);

  await page.setViewportSize({ width: 390, height: 600 });
  await page.locator(".faults button").first().click();
  expect((await page.locator(".record").boundingBox())!.y).toBeLessThan(500);
  await page.setViewportSize({ width: 1366, height: 768 });
});

test("a service's page opens at the cause, hides idle polling, and offers no state that the run lacks", async () => {
  const other = path.join(folder, "service.html");
  fs.writeFileSync(other, await formatPage(await expiredLockPage()));
  await openRun(page, other);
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

/** Returns each text of the page whose contrast with its background is below 4.5 to 1, as WCAG computes it. */
const FAINT_TEXTS = `(() => {
  const context = document.createElement("canvas").getContext("2d", { willReadFrequently: true });
  const luminanceOf = (layers) => {
    for (context.fillStyle of layers) context.fillRect(0, 0, 1, 1);
    const [r, g, b] = [...context.getImageData(0, 0, 1, 1).data].map((each) => ((each / 255 + 0.055) / 1.055) ** 2.4);
    return 0.2126 * r + 0.7152 * g + 0.0722 * b + 0.05;
  };
  const layersOf = (element) => {
    if (element === null) return [];
    const { backgroundColor, backgroundImage } = getComputedStyle(element);
    return [...layersOf(element.parentElement), backgroundColor, ...(/color\\(.*?\\)/.exec(backgroundImage) ?? [])];
  };
  return [...document.querySelectorAll("#page *")].filter((element) => {
    if (![...element.childNodes].some((node) => node.nodeType === 3 && node.data.trim() !== "")) return false;
    const ratio = luminanceOf([getComputedStyle(element).color]) / luminanceOf(layersOf(element));
    return Math.max(ratio, 1 / ratio) < 4.5;
  }).map((element) => element.outerHTML);
})()`;

test("a kind of failure leads to its shrunk and explained run and back, readably in both schemes", async () => {
  const out = path.join(folder, "campaign");
  const write = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  await main([..."campaign lesson-stale-read --seed 13 --workers 1 --out".split(" "), out]);
  const summary = write.mock.calls.join("");
  write.mockRestore();
  await page.goto(pathToFileURL((await writeReport(out, { workers: 1 })).file).href);
  const [, operations, faults] = /([\d,]+) successful operations, (\d+) faults? with/.exec(summary)!;
  const cells = await page.locator("#checked td").allTextContents();
  const heads = await page.locator("#checked th").allTextContents();
  const cellOf = (head: string): string => cells[heads.indexOf(head)]!;
  expect([cellOf("successful operations"), cellOf("faults with an effect")]).toEqual([operations, faults]);
  expect(await page.locator(".properties").textContent()).toContain("linearizable 1");
  expect(await page.locator(".scenario").textContent()).toContain(lessonStaleRead.title);
  expect(await page.locator("h1").textContent()).toMatch(/^failed 1 of 1 run/);
  await page.setViewportSize({ width: 390, height: 600 });
  await page.locator("#faults .wide").evaluate((element) => element.scrollTo(1_000, 0));
  expect((await page.locator("#faults td").first().boundingBox())!.x).toBeGreaterThan(0);
  await page.setViewportSize({ width: 1366, height: 768 });
  const headline = (await page.locator(".broken p").first().textContent())!;
  for (const [link, title, text] of [
    ["Open the shrunk run", ", shrunk", headline],
    ["The run before shrinking", ", before shrinking", "linearizable"],
    ["Back to the campaign", "1 run", headline],
  ] as const) {
    await page.getByRole("link", { name: link }).first().click();
    await page.locator("h1", { hasText: title }).waitFor();
    expect(await page.locator(".broken").first().textContent()).toContain(text);
    expect((await page.locator(".steps").count()) > 0).toBe(title === ", shrunk");
    for (const colorScheme of ["dark", "light"] as const) {
      await page.emulateMedia({ colorScheme });
      expect(await page.evaluate(FAINT_TEXTS), `${title} in ${colorScheme}`).toEqual([]);
    }
  }

  const shrunk = path.join(out, "failures/lesson-stale-read-13/shrunk.json");
  fs.writeFileSync(shrunk, JSON.stringify({ ...JSON.parse(`${fs.readFileSync(shrunk)}`), digest: "0".repeat(16) }));
  const notices: string[] = [];
  await writeReport(out, { workers: 1, onNotice: ({ message }) => notices.push(message) });
  expect(notices).toEqual([expect.stringContaining("no longer gives the run that the campaign found")]);
  await page.reload();
  await page.getByText("The shrunk run").first().waitFor();
  expect(await page.getByRole("link", { name: "Open the shrunk run" }).count()).toBe(0);
  expect(problems).toEqual([]);
});
