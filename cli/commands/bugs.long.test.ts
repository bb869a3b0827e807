/** What a hunt leaves behind, and what becomes of it. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { readRepro, type Repro } from "../../campaign/failures/repro.ts";
import { EXIT } from "../../runtime/command/errors.ts";
import { bugsRunCommand } from "./bugs-run.ts";
import { corpusAddCommand } from "./corpus.ts";
import { replayCommand } from "./replay.ts";

const before = process.cwd();
const FILE = path.join(".seedbed", "bugs", "RAFT-1-0.json");
let folder = "";
let repro: Repro;
let told = "";

beforeAll(async () => {
  folder = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-bugs-")));
  process.chdir(folder);
  vi.spyOn(process.stdout, "write").mockImplementation((text) => {
    told += String(text);
    return true;
  });
  vi.spyOn(process.stderr, "write").mockImplementation(() => true);
  const args = { ids: ["RAFT-1"], seeds: "8", starts: "1", clientSeeds: "1", workers: "1", json: true, quiet: true };
  expect(await bugsRunCommand(args)).toBe(EXIT.held);
  repro = readRepro(FILE);
});

afterAll(() => {
  vi.restoreAllMocks();
  process.chdir(before);
  fs.rmSync(folder, { recursive: true, force: true });
});

type Document = { readonly digest: string; readonly verdict: string; readonly warnings: readonly string[] };

async function replayed(change: Partial<Repro> = {}): Promise<{ readonly code: number; readonly document: Document }> {
  fs.writeFileSync("changed.json", JSON.stringify({ ...repro, ...change }));
  told = "";
  const code = await replayCommand({ target: "changed.json", set: [], json: true, quiet: true, verbose: false });
  return { code, document: JSON.parse(told) as Document };
}

test("bugs run keeps the first failure of a start, with the bug and the hash of its patch", () => {
  const { bugs } = JSON.parse(told) as { bugs: { starts: { repro: string; property: string }[] }[] };
  expect(bugs[0]!.starts[0]).toMatchObject({ repro: FILE, property: repro.property });
  expect(repro).toMatchObject({ scenario: "kv", verdict: "failed", bug: { id: "RAFT-1" } });
  expect(repro.bug!.patch).toMatch(/^[0-9a-f]{64}$/);
});

test("replay builds the bug again: the same digest and verdict, and it says so", async () => {
  const { code, document } = await replayed();
  expect(code).toBe(EXIT.failed);
  expect(document).toMatchObject({ digest: repro.digest, verdict: "failed" });
  expect(document.warnings[0]).toContain("applied: bug RAFT-1 of the bug catalogue");
});

test("without the bug the same input holds", async () => {
  const { bug: _bug, ...rest } = repro;
  fs.writeFileSync("bare.json", JSON.stringify(rest));
  told = "";
  await replayCommand({ target: "bare.json", set: [], json: true, quiet: true, verbose: false });
  expect((JSON.parse(told) as Document).verdict).toBe("held");
});

test("a patch that has changed since is told of", async () => {
  const { document } = await replayed({ bug: { id: "RAFT-1", patch: "0".repeat(64) } });
  expect(document.warnings).toContain("the patch of the bug RAFT-1 has changed since the failure was recorded");
});

test("a bug that the catalogue does not have, and a setting that the scenario does not have, are refused", async () => {
  await expect(replayed({ bug: { id: "RAFT-99", patch: "x" } })).rejects.toThrow(
    /bug\.id: the bug catalogue has no bug/,
  );
  const input = { ...repro.input, settings: { ...repro.input.settings, gremlins: 1 } };
  await expect(replayed({ input })).rejects.toThrow(/changed\.json: input\.settings: /);
});

test("a corpus takes no repro that needs a bug", async () => {
  await expect(corpusAddCommand({ repros: [FILE] })).rejects.toThrow(/a corpus runs without patches/);
  expect(fs.existsSync("corpus")).toBe(false);
});
