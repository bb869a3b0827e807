/** Opens pages in Debian's chromium, or in the browser that CHROMIUM names. Without one, the tests fail. */
import { pathToFileURL } from "node:url";
import { chromium, type Page } from "playwright-core";

/** Returns a tab of a laptop's size. Errors in it, and requests for anything but a file, are added to `problems`. */
export async function openTab(problems: string[]): Promise<Page> {
  const executablePath = process.env["CHROMIUM"] ?? "/usr/bin/chromium";
  const browser = await chromium.launch({ executablePath, timeout: 120_000 });
  const page = await browser.newPage({ viewport: { width: 1366, height: 768 } });
  page.setDefaultTimeout(60_000);
  page.on("pageerror", (error) => problems.push(error.message));
  page.on("request", (request) => void (request.url().startsWith("file:") || problems.push(request.url())));
  return page;
}

export async function closeTab(page: Page | undefined): Promise<void> {
  await page?.context().browser()?.close();
}

export async function openRun(page: Page, file: string, address = ""): Promise<void> {
  await page.goto("about:blank");
  await page.goto(pathToFileURL(file).href + address);
  await untilRead(page);
}

export async function untilRead(page: Page): Promise<void> {
  await page.waitForFunction("document.documentElement.dataset.read === 'all'");
}

/** Returns the times, in milliseconds, between which the diagram shows the run. */
export async function shownIn(page: Page): Promise<readonly [number, number]> {
  const label = (await page.locator(".diagram canvas").getAttribute("aria-label"))!;
  const [, from, to] = /([\d.]+) ms to ([\d.]+) ms/.exec(label)!;
  return [Number(from), Number(to)];
}
