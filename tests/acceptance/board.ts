/** examples/board in two tabs of a browser: Debian's chromium, or what CHROMIUM names. */
import { context } from "esbuild";
import { chromium, type Page } from "playwright-core";
import { expect, onTestFinished } from "vitest";
import { stablePort } from "../ports.ts";
import type { Project } from "./project.ts";

const WAIT = { timeout: 60_000 };

/** The project needs the locked packages `board`. */
export async function boardExample(project: Project): Promise<void> {
  await project.expect("cp -r node_modules/seedbed/examples/board .");
  const [a, b, problems] = await openTabs(project.at("board").folder);
  const shows = (page: Page, ...cards: string[]) => expect.poll(() => cardsOf(page), WAIT).toEqual(cards);

  for (const [i, text] of ["buy milk", "call 😀", "pay"].entries()) {
    await a.getByRole("button", { name: "Add a card" }).click();
    await typeAt(a, i, "End", text);
  }
  await shows(b, "buy milk", "call 😀", "pay|");
  await typeAt(b, 0, "Home", "");
  for (let i = 0; i < 4; i++) await b.keyboard.press("ArrowRight");
  await shows(a, "buy |milk", "call 😀", "pay");

  await b.getByLabel("Offline").check();
  await press(b, 1, "Down");
  await typeAt(b, 2, "End", " Ann");
  await typeAt(b, 0, "Home", "");
  for (let i = 0; i < 4; i++) await b.keyboard.press("ArrowRight");
  await typeAt(a, 0, "End", "!");
  await press(a, 1, "Up");
  await press(a, 2, "Delete");
  await typeAt(a, 1, "Home", "to ");
  await shows(a, "call 😀", "to buy |milk!");
  await shows(b, "buy milk", "pay|", "call 😀 Ann");

  // A click would take the focus from the editor, whose own cursor must survive the edits on both of its sides.
  await b.getByLabel("Offline").evaluate((box) => box.click());
  await expect.poll(async () => (await cardsOf(b)).toSorted(), WAIT).toEqual(["call 😀 Ann", "to |buy milk!"]);
  await b.keyboard.insertText("oat ");
  // Both tabs have moved one card, and their random names decide which move wins.
  const isFirst = (await cardsOf(b))[0]!.startsWith("call");
  const inOrder = (text: string): string[] => (isFirst ? ["call 😀 Ann", text] : [text, "call 😀 Ann"]);
  await shows(a, ...inOrder("to buy oat |milk!"));

  await a.keyboard.press("Control+z");
  await shows(a, ...inOrder("buy oat |milk!"));
  await a.getByRole("button", { name: "Undo" }).click();
  await expect.poll(() => cardsOf(b), WAIT).toContain("pay");
  await a.getByRole("button", { name: "Redo" }).click();
  await a.getByRole("button", { name: "Redo" }).click();
  await b.reload();
  await expect
    .poll(async () => (await cardsOf(b)).map((it) => it.replace("|", "")), WAIT)
    .toEqual(inOrder("to buy oat milk!"));
  expect(problems).toEqual([]);
}

/** Serves the example as its script `start` does. */
async function openTabs(folder: string): Promise<[Page, Page, problems: string[]]> {
  const build = await context({ absWorkingDir: folder, entryPoints: ["board.js"], bundle: true, outdir: "dist" });
  onTestFinished(() => build.dispose());
  const { port } = await build.serve({ host: "127.0.0.1", port: await stablePort(), servedir: folder });
  const executablePath = process.env["CHROMIUM"] ?? "/usr/bin/chromium";
  const browser = await chromium.launch({ executablePath, timeout: 120_000 });
  onTestFinished(() => browser.close());
  const tabs = await browser.newContext();
  tabs.setDefaultTimeout(WAIT.timeout);
  const url = `http://127.0.0.1:${port}/`;
  const problems: string[] = [];
  tabs.on("weberror", (error) => problems.push(error.error().message));
  tabs.on("request", (request) => void (request.url().startsWith(url) || problems.push(request.url())));
  const [a, b] = [await tabs.newPage(), await tabs.newPage()];
  for (const page of [a, b]) await page.goto(url);
  return [a, b, problems];
}

/** The text of each card, with "|" for the cursor of a peer. */
function cardsOf(page: Page): Promise<string[]> {
  return page
    .locator(".cm-line")
    .evaluateAll((lines) =>
      lines.map((line) => [...line.childNodes].map((it) => (it.className === "peer" ? "|" : it.textContent)).join("")),
    );
}

async function typeAt(page: Page, card: number, key: "Home" | "End", text: string): Promise<void> {
  await page.getByRole("textbox").nth(card).click();
  await page.keyboard.press(key);
  if (text !== "") await page.keyboard.insertText(text);
}

function press(page: Page, card: number, name: string): Promise<void> {
  return page.getByRole("listitem").nth(card).getByRole("button", { name }).click();
}
