/** examples/board with its server, in two tabs of a browser: Debian's chromium, or what CHROMIUM names. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { build } from "esbuild";
import { type BrowserContext, chromium, type Page } from "playwright-core";
import { expect, onTestFinished } from "vitest";
import { stablePort } from "../ports.ts";
import type { Project } from "./project.ts";

const WAIT = { timeout: 60_000 };

const shows = (page: Page, ...cards: string[]) => expect.poll(() => cardsOf(page), WAIT).toEqual(cards);
const hasTexts = (page: Page, ...cards: string[]) =>
  expect.poll(async () => (await cardsOf(page)).map((it) => it.replaceAll("|", "")), WAIT).toEqual(cards);
const hasStatus = (page: Page, status: string | RegExp) =>
  expect.poll(() => page.getByRole("status").textContent(), WAIT).toMatch(status);

/** The project needs the locked packages `board`. */
export async function boardExample(project: Project): Promise<void> {
  const { a, b, problems } = await openTabs(await copyBoard(project, "board"));

  for (const text of ["buy milk", "call 😀", "pay"]) await addCard(a, text);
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
  // A tab that is offline neither shows nor shares a cursor.
  await shows(a, "call 😀", "to buy milk!");
  await shows(b, "buy milk", "pay", "call 😀 Ann");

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
  await hasTexts(b, ...inOrder("to buy oat milk!"));
  expect(problems).toEqual([]);
}

/** An undo keeps the other tab's text, the usual keys work next to its cursor, and a deleted card leaves the server. */
export async function boardKeepsAndErases(project: Project): Promise<void> {
  const folder = await copyBoard(project, "erases");
  const { a, b, problems } = await openTabs(folder);
  await a.getByRole("button", { name: "Add a card" }).click();
  await typeAt(b, 0, "End", "abcd");
  await hasTexts(a, "abcd");
  await a.keyboard.press("Control+z");
  for (const tab of [b, a]) {
    await typeAt(tab, 0, "Home", "");
    for (let i = 0; i < 2; i++) await tab.keyboard.press("ArrowRight");
  }
  await shows(a, "ab|cd");
  for (const key of ["Delete", "Backspace"]) await a.keyboard.press(key);
  await hasTexts(b, "ad");

  // Undoing a replacement leaves the caret after the restored text.
  await a.keyboard.press("Control+z");
  await a.keyboard.press("Control+y");
  await hasTexts(b, "ad");
  await a.keyboard.press("Control+a");
  await a.keyboard.insertText("x");
  await a.keyboard.press("Control+z");
  await a.keyboard.insertText(" first secret");
  await hasTexts(b, "ad first secret");

  const isStored = (text: string): boolean => folder.read("data/main.crdt").includes(text);
  await addCard(a, "second secret");
  await press(a, 0, "Delete");
  await a.getByRole("button", { name: "Undo" }).click();
  await hasTexts(b, "ad first secret", "second secret");
  await a.getByRole("button", { name: "Redo" }).click();
  await hasStatus(a, "saved");
  expect(isStored("first secret")).toBe(true);
  await a.evaluate("for (let i = 0; i < 100; i++) document.querySelector('#add').click()");
  await expect.poll(() => isStored("first secret"), WAIT).toBe(false);
  await press(a, 0, "Delete");
  await hasStatus(a, "saved");
  expect(isStored("second secret")).toBe(true);
  await reload(a);
  await expect.poll(() => isStored("second secret"), WAIT).toBe(false);
  expect(problems).toEqual([]);
}

/** However the user asks for an undo, it takes back that user's step and none of the other tab's text. */
export async function boardUndoesOwnSteps(project: Project): Promise<void> {
  const { a, b, problems } = await openTabs(await copyBoard(project, "undoes"));
  const device = await a.context().newCDPSession(a);
  const pressWithControl = (key: string, code: string, more: object = {}) =>
    device.send("Input.dispatchKeyEvent", { type: "rawKeyDown", modifiers: 2, key, code, ...more });
  const haveText = (text: string) => Promise.all([a, b].map((tab) => hasTexts(tab, text)));
  await addCard(b, "Pay 1500 EUR");
  await haveText("Pay 1500 EUR");

  const ways = [
    () => pressWithControl("я", "KeyZ"),
    () => pressWithControl("z", "KeyY"),
    // A menu's command, which the page can cancel, and a script's, which it cannot.
    () => pressWithControl("Unidentified", "", { commands: ["undo"] }),
    () => a.evaluate("document.execCommand('undo')"),
  ];
  for (const [i, undo] of ways.entries()) {
    // The button leaves a step in the browser's own history, whose position is then in the other tab's text.
    await typeAt(a, 0, "Home", "TODO: ");
    await a.getByRole("button", { name: "Undo" }).click();
    await typeAt(a, 0, "End", "");
    await undo();
    await a.keyboard.insertText(` ${i}`);
    await haveText(`Pay 1500 EUR ${i}`);
    await undo();
    await haveText("Pay 1500 EUR");
  }
  await pressWithControl("н", "KeyY");
  await haveText("Pay 1500 EUR 3");
  // On Dvorak, this key is at the position of Z.
  await pressWithControl(";", "KeyZ", { windowsVirtualKeyCode: 186 });

  // A composition is one step, despite a pause, a peer's edit and a peer's move of its card.
  const compose = (text: string) =>
    device.send("Input.imeSetComposition", { text, selectionStart: text.length, selectionEnd: text.length });
  await compose("に");
  await haveText("Pay 1500 EUR 3に");
  await pauseTyping(a);
  await typeAt(b, 0, "Home", "Do: ");
  await addCard(b, "next");
  await press(b, 0, "Down");
  await hasTexts(a, "next", "Do: Pay 1500 EUR 3に");
  await compose("にほん");
  await a.keyboard.insertText("日本");
  await hasTexts(b, "next", "Do: Pay 1500 EUR 3日本");
  await a.keyboard.press("Control+z");
  await hasTexts(b, "next", "Do: Pay 1500 EUR 3");
  expect(problems).toEqual([]);
}

/** A user's steps survive a peer's delete and its undo. */
export async function boardKeepsSteps(project: Project): Promise<void> {
  const { a, b, problems } = await openTabs(await copyBoard(project, "steps"));
  const undo = (tab: Page) => tab.getByRole("button", { name: "Undo" }).click();
  await addCard(b, "");
  for (const word of ["one", " two", " three"]) {
    await typeAt(a, 0, "End", word);
    await pauseTyping(a);
  }
  await hasTexts(b, "one two three");
  await press(b, 0, "Delete");
  await hasTexts(a);
  await a.keyboard.press("Control+z");
  await undo(b);
  await hasTexts(a, "one two three");

  await typeAt(b, 0, "End", " four");
  await hasTexts(a, "one two three four");
  await typeAt(a, 0, "End", "");
  for (let i = 0; i < 5; i++) await a.keyboard.press("Shift+ArrowLeft");
  await a.keyboard.press("Backspace");
  await hasTexts(b, "one two three");
  await undo(a);
  await hasTexts(b, "one two three four");
  await undo(b);
  await hasTexts(a, "one two three");
  expect(problems).toEqual([]);
}

/** The keyboard's focus stays where the user put it, and the other tab sees the caret where it is. */
export async function boardKeepsFocus(project: Project): Promise<void> {
  const { a, b, problems } = await openTabs(await copyBoard(project, "focus"));
  for (const text of ["one", "two", "three"]) await addCard(a, text);
  expect(await a.getByRole("textbox", { name: "Text of the card" }).count()).toBe(3);
  const pressEnterTwice = async (card: number, name: string): Promise<void> => {
    await a.getByRole("listitem").nth(card).getByRole("button", { name }).focus();
    for (let i = 0; i < 2; i++) await a.keyboard.press("Enter");
  };
  await pressEnterTwice(0, "Down");
  await hasTexts(b, "two", "three", "one");
  await pressEnterTwice(2, "Up");
  await hasTexts(b, "one", "two", "three");
  await pressEnterTwice(1, "Delete");
  await hasTexts(b, "one", "three");
  expect(await a.locator("li:focus").textContent()).toContain("three");

  await typeAt(a, 1, "End", "!");
  await a.keyboard.press("Home");
  await shows(b, "one", "|three!");
  await a.keyboard.press("Control+z");
  await shows(b, "one", "three|");
  await a.keyboard.press("Home");
  await shows(b, "one", "|three");
  await a.getByRole("button", { name: "Redo" }).click();
  await shows(b, "one", "three!|");

  // Text that the peer inserts at the caret does not move it, in either tab.
  await typeAt(a, 0, "End", "");
  await typeAt(b, 0, "End", " more");
  await shows(b, "one| more", "three!");
  expect(problems).toEqual([]);
}

/** Two tabs work offline, reload, and survive a killed server, a deploy that adds fields, and its rollback. */
export async function boardSurvives(project: Project): Promise<void> {
  const folder = await copyBoard(project, "survives");
  const { a, b, server, problems, openProfile } = await openTabs(folder);
  const markup = "<img src=x onerror=alert(1)>";
  await addCard(a, markup);
  await hasTexts(b, markup);
  await hasStatus(a, "saved");
  await a.evaluate(() => navigator.serviceWorker.ready.then(() => {}));

  // An edit that was shown as saved is on the server's disk: a new profile gets it while both tabs are offline.
  await server.kill();
  for (const tab of [a, b]) await tab.getByLabel("Offline").check();
  await server.start();
  const other = await openProfile();
  await hasTexts(other, markup);
  await other.close();

  await server.kill();
  await b.getByLabel("Offline").uncheck();
  await addCard(a, "from a");
  await typeAt(b, 0, "End", " from b");
  for (const tab of [a, b]) await hasStatus(tab, "offline");
  await reload(a);
  await hasTexts(a, `${markup} from b`, "from a");
  await server.start();
  await hasTexts(b, `${markup} from b`, "from a");
  for (const tab of [a, b]) await hasStatus(tab, "saved");

  // Tab a gets the new deploy, and tab b keeps the old one.
  const first = { "record.js": folder.read("record.js"), "board.js": folder.read("board.js") };
  const second = {
    "record.js": first["record.js"]
      .replace("movableList,", "movableList, pnCounter,")
      .replace("{ text: fugueText }", "{ text: fugueText, votes: pnCounter }")
      .replace("{ cards:", "{ title: fugueText, cards:"),
    "board.js": `${first["board.js"]}\nwindow.board = board;`,
  };
  const deploy = async (files: typeof first): Promise<void> => {
    await server.kill();
    folder.write(files);
    await bundle(folder);
    await server.start();
    await reload(a);
  };
  await deploy(second);
  await a.evaluate("board.update(({ title, cards }) => [title.push('Plan'), cards.get(cards.idAt(1)).votes.add(3)])");
  await typeAt(a, 1, "End", ", new");
  await hasTexts(b, `${markup} from b`, "from a, new");
  await typeAt(b, 1, "End", ", old");
  await press(b, 1, "Up");
  await hasTexts(a, "from a, new, old", `${markup} from b`);

  await deploy(first);
  await typeAt(a, 0, "End", ", back");
  await hasTexts(b, "from a, new, old, back", `${markup} from b`);

  // The server loses its data, so the new fields can only come back through tabs that do not know them.
  await server.kill();
  await folder.expect("rm -r data");
  await server.start();
  for (const tab of [a, b]) await reload(tab).then(() => hasStatus(tab, "saved"));
  folder.write(second);
  await bundle(folder);
  const upgraded = await openProfile();
  await hasStatus(upgraded, "saved");
  expect(await upgraded.evaluate("board.read()")).toEqual({
    title: "Plan",
    cards: [
      { text: "from a, new, old, back", votes: 3 },
      { text: `${markup} from b`, votes: 0 },
    ],
    trash: {},
  });

  // Enough keystrokes to compact the log in IndexedDB.
  await server.kill();
  await upgraded.evaluate(() => navigator.serviceWorker.ready.then(() => {}));
  await upgraded.evaluate("for (let i = 0; i < 600; i++) board.fields.title.push('!')");
  await expect.poll(() => upgraded.evaluate(countLogEntries), WAIT).toBeLessThan(200);
  await reload(upgraded);
  expect(await upgraded.evaluate("board.read().title")).toBe(`Plan${"!".repeat(600)}`);

  await server.start();
  await a.goto(`${server.url}?board=../${encodeURIComponent(markup)}`);
  await hasStatus(a, /^refused: A name must/);
  for (const tab of [a, b]) expect(await tab.getByRole("alert").textContent()).toBe("");
  expect(problems).toEqual([]);
}

function countLogEntries(): Promise<number> {
  return new Promise((resolve) => {
    indexedDB.open("board/main").onsuccess = ({ target }) => {
      const request = target.result.transaction("log").objectStore("log").count();
      request.onsuccess = () => resolve(request.result);
    };
  });
}

export async function copyBoard(project: Project, name: string): Promise<Project> {
  await project.expect(`cp -r node_modules/seedbed/examples/board ${name}`);
  return project.at(name);
}

/** Does what the example's script `build` does. */
async function bundle({ folder }: Project): Promise<void> {
  await build({ absWorkingDir: folder, entryPoints: ["board.js"], bundle: true, format: "esm", outdir: "dist" });
}

export async function startServer({ folder }: Project) {
  const port = await stablePort();
  let child: ReturnType<typeof spawn>;
  const start = async (): Promise<void> => {
    const env = { ...process.env, PORT: String(port) };
    child = spawn(process.execPath, ["server.js"], { cwd: folder, env, stdio: ["ignore", "pipe", "ignore"] });
    const [output] = await Promise.race([once(child.stdout!, "data"), once(child, "exit")]);
    expect(String(output)).toContain("The board is at");
  };
  const kill = async (): Promise<void> => {
    expect(child.kill("SIGKILL"), "the server was still running").toBe(true);
    await once(child, "exit");
  };
  onTestFinished(() => void child.kill("SIGKILL"));
  await start();
  return { url: `http://127.0.0.1:${port}/`, start, kill };
}

async function openTabs(folder: Project) {
  await bundle(folder);
  const server = await startServer(folder);
  const executablePath = process.env["CHROMIUM"] ?? "/usr/bin/chromium";
  const browser = await chromium.launch({ executablePath, timeout: 120_000 });
  onTestFinished(() => browser.close());
  const problems: string[] = [];
  const createProfile = async (): Promise<BrowserContext> => {
    const profile = await browser.newContext();
    profile.setDefaultTimeout(WAIT.timeout);
    profile.on("weberror", (error) => problems.push(error.error().message));
    profile.on("request", (request) => {
      if (!request.url().startsWith(server.url) || request.resourceType() === "image") problems.push(request.url());
    });
    return profile;
  };
  const open = async (profile: BrowserContext): Promise<Page> => {
    const page = await profile.newPage();
    await page.goto(server.url);
    return page;
  };
  const shared = await createProfile();
  const [a, b] = [await open(shared), await open(shared)];
  return { a, b, server, problems, openProfile: async () => open(await createProfile()) };
}

/** Reloads the page, and waits until it has read its storage. */
async function reload(page: Page): Promise<void> {
  await page.reload();
  await page.getByRole("button", { name: "Add a card" }).click({ trial: true });
}

/** Ends the tab's step. The page's timer of 500 ms was set earlier, so it fires first however busy the machine is. */
function pauseTyping(page: Page): Promise<unknown> {
  return page.evaluate(() => new Promise((resolve) => setTimeout(resolve, 600)));
}

async function addCard(page: Page, text: string): Promise<void> {
  await page.getByRole("button", { name: "Add a card" }).click();
  await typeAt(page, -1, "End", text);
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
