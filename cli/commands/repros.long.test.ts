/** What every command that takes a repro makes of one that cannot be read, and of one that does not fail any more. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { STALE_READ } from "../../explain/reruns/stale-read.fixture.ts";
import { makeRepro, Provenance } from "../../campaign/failures/repro.ts";
import { execute } from "../../run/execute.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { lessonStaleRead } from "../../scenarios/lessons/stale-read.ts";
import { diffCommand } from "./diff.ts";
import { explainCommand } from "./explain.ts";
import { exportCommand } from "./export.ts";
import { replayCommand } from "./replay.ts";
import { reportCommand } from "./report.ts";
import { showCommand } from "./show.ts";
import { shrinkCommand } from "./shrink.ts";

const folder = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-repros-")));
const { result } = await execute(lessonStaleRead, STALE_READ);
const size = { faults: 2, operations: 1, clients: 2, nodes: 3, chaosUs: 488_000 };
const repro = {
  ...makeRepro({ name: "lesson-stale-read", file: null }, result, new Provenance()),
  // As a run that was shrunk it is judged by this property alone: it is too small for others to say anything.
  shrunk: {
    signatures: [{ property: "linearizable", anomaly: "" }],
    attempts: 0,
    isComplete: true,
    before: size,
    after: size,
    tried: {},
  },
};

function written(name: string, text: string): string {
  fs.writeFileSync(path.join(folder, name), text);
  return path.join(folder, name);
}

const failing = written("failing.json", JSON.stringify(repro));
const holding = written(
  "holding.json",
  JSON.stringify({ ...repro, input: { ...repro.input, plan: { format: 1, faults: [] } } }),
);
const cut = written("cut.json", JSON.stringify(repro).slice(0, 900));
const unknown = written("unknown.json", JSON.stringify({ ...repro, scenario: "lesson-stale-reed" }));

const looks = { color: false, json: false, quiet: false, verbose: false, set: [] };
/** With the exit code for a repro that holds now. */
const COMMANDS: readonly (readonly [string, (target: string) => Promise<number>, number])[] = [
  ["replay", (target) => replayCommand({ ...looks, target }), 0],
  ["shrink", (target) => shrinkCommand({ ...looks, target, workers: "1" }), 0],
  ["explain", (target) => explainCommand({ ...looks, target, workers: "1" }), 0],
  ["show", (target) => showCommand({ ...looks, target, follow: [], host: [], type: [] }), 0],
  ["report", (target) => reportCommand({ ...looks, target, open: false }), 0],
  ["export", (target) => exportCommand({ ...looks, target, format: "edn" }), 0],
  ["diff", (target) => diffCommand({ first: target, second: failing }), 1],
];

let err = "";
beforeEach(() => {
  err = "";
  vi.spyOn(process.stdout, "write").mockReturnValue(true);
  vi.spyOn(process.stderr, "write").mockImplementation((text) => {
    err += String(text);
    return true;
  });
});
afterEach(() => void vi.restoreAllMocks());

test.each(COMMANDS)("%s says what is wrong with a repro", async (_name, run, codeOfHolding) => {
  const refusal = async (target: string): Promise<string> => {
    const error: unknown = await run(target).catch((caught: unknown) => caught);
    expect(error).toBeInstanceOf(UsageError);
    return (error as UsageError).message;
  };
  expect(await refusal(cut)).toMatch(/cut\.json is not valid JSON: .*Is the file cut off\?/);
  expect(await refusal(unknown)).toBe(
    `${unknown}: scenario: There is no scenario "lesson-stale-reed". Did you mean "lesson-stale-read"?`,
  );
  expect(await refusal(path.join(folder, "missing.json"))).toMatch(/missing\.json cannot be read: ENOENT/);
  expect(await run(holding)).toBe(codeOfHolding);
  expect(err).toContain("plan was edited after the failure was recorded");
});

test("diff of a repro with itself finds nothing", async () => {
  expect(await diffCommand({ first: failing, second: failing })).toBe(0);
});
