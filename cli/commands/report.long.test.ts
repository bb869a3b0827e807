import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { selectScenarios } from "../../campaign/catalog.ts";
import { makeRepro, Provenance } from "../../campaign/failures/repro.ts";
import { execute } from "../../run/execute.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { type ReportArguments, reportCommand } from "./report.ts";

const folder = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-report-")));
const FLAGS = { set: [], json: false, color: false, open: false };

afterEach(() => void vi.restoreAllMocks());

async function report(args: Partial<ReportArguments> & { readonly target: string }): Promise<string> {
  let out = "";
  vi.spyOn(process.stdout, "write").mockImplementation((text) => {
    out += String(text);
    return true;
  });
  expect(await reportCommand({ ...FLAGS, ...args })).toBe(0);
  return out;
}

test("the page of a repro lies next to it, and its path is printed", async () => {
  const [entry] = await selectScenarios({ arguments: ["lesson-stale-read"], isAll: true });
  const { result } = await execute(entry!.scenario, { seed: "13" });
  const target = path.join(folder, "repro.json");
  fs.writeFileSync(target, JSON.stringify(makeRepro(entry!.ref, result, new Provenance())));
  const file = path.join(folder, "report.html");
  expect(await report({ target })).toBe(`${file}\n`);
  expect(fs.readFileSync(file, "utf8")).toMatch(/^<!doctype html>/);
});

test("a seed is reported with its settings, and as JSON when asked", async () => {
  const out = path.join(folder, "seed.html");
  const text = await report({
    target: "lesson-stale-read",
    seed: "13",
    set: ["clients=1", "hasFaults=false"],
    out,
    json: true,
  });
  expect(JSON.parse(text)).toEqual({ scenario: "lesson-stale-read", seed: "13", verdict: "held", file: out });
  expect(fs.existsSync(out)).toBe(true);
});

test("what cannot be reported is refused with what to do", async () => {
  const message = async (args: Partial<ReportArguments> & { readonly target: string }): Promise<string> => {
    const error: unknown = await reportCommand({ ...FLAGS, ...args }).catch((caught: unknown) => caught);
    expect(error).toBeInstanceOf(UsageError);
    return (error as UsageError).message;
  };
  expect(await message({ target: "kv" })).toContain("give the seed with --seed");
  expect(await message({ target: path.join(folder, "repro.json"), seed: "1" })).toContain("takes no --seed");
  const cut = path.join(folder, "cut.json");
  fs.writeFileSync(cut, '{"version":');
  expect(await message({ target: cut })).toContain("is not valid JSON");
  const nowhere = path.join(folder, "missing", "x.html");
  expect(await message({ target: "lesson-stale-read", seed: "1", out: nowhere })).toContain(
    "cannot be written: ENOENT",
  );
});
