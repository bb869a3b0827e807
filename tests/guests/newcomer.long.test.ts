import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterEach, expect, test } from "vitest";
import { EXIT } from "../../runtime/command/errors.ts";
import { blocksOf, readPage } from "../docs/pages.ts";
import { campaign } from "./campaign.fixture.ts";

const files = new Map(
  blocksOf(readPage("docs/services/guests.md"))
    .filter(({ info }) => info.startsWith("js "))
    .map(({ info, text }) => [info.slice("js ".length), text]),
);
const folders: string[] = [];

afterEach(() => {
  for (const folder of folders.splice(0)) fs.rmSync(folder, { recursive: true });
});

/** The exit code of a campaign over the files of the page, with this server. */
function campaignWith(server: string): number | null {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-newcomer-"));
  folders.push(folder);
  for (const [name, text] of files) fs.writeFileSync(path.join(folder, name), text);
  fs.writeFileSync(path.join(folder, "server.js"), server);
  return campaign(path.join(folder, "notes.scenario.mjs"), "--seeds", "1..20", "--bail").exitCode;
}

test("the service of guests.md forgets a note at some power loss, and with the save of the page it never does", () => {
  const server = files.get("server.js")!; // the page has it
  expect(campaignWith(server)).toBe(EXIT.failed);
  const mended = server.replace(/function save[\s\S]*?\n\}\n/, files.get("save.js")!);
  expect(mended).not.toBe(server);
  expect(campaignWith(mended)).toBe(EXIT.held);
});
