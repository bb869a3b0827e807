import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, afterEach, beforeAll, expect, test, vi } from "vitest";
import { selectScenarios } from "../../campaign/catalog.ts";
import { makeRepro, Provenance, type Repro, readRepro } from "../../campaign/failures/repro.ts";
import { execute } from "../../run/execute.ts";
import { main } from "../program.ts";
import { explainCommand } from "./explain.ts";
import { replayCommand } from "./replay.ts";
import { type ShrinkArguments, shrinkCommand } from "./shrink.ts";

/**
 * Fails "pair" when the values 7 and 19 were both written; and "alone" when 7 was not: a shrinker that slips ends
 * there.
 */
const SCENARIO = `const invalid = (property) =>
  ({ kind: "invalid", checker: property, operations: 1, evidence: { property, lines: ["it is wrong"], proof: [] } });
const valid = { kind: "valid", checker: "x", operations: 1 };
const wrote = ({ history }, value) => history.some((event) => event.type === "ok" && event.value === value);
export const mine = {
  name: "mine", title: "t",
  settings: { nodes: { kind: "choice", of: [2], about: "a" }, chaosUs: { kind: "choice", of: [400000], about: "a" } },
  faults: { kinds: ["partition", "delay", "pause"], intensityPerMille: 9000 },
  node: () => () => {},
  client: () => ({ invoke: async ({ value }) => ({ type: "ok", value }) }),
  operations: (random, { clients }) =>
    Array.from({ length: 30 }, (_, value) => ({ process: value % clients.length, afterUs: 1000, f: "write", value })),
  checks: [
    { name: "pair", check: (run) => (wrote(run, 7) && wrote(run, 19) ? invalid("pair") : valid) },
    { name: "alone", check: (run) => (wrote(run, 19) && !wrote(run, 7) ? invalid("alone") : valid) },
  ],
};
`;

const before = process.cwd();
let folder = "";

beforeAll(async () => {
  folder = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-shrink-")));
  process.chdir(folder);
  fs.writeFileSync("mine.scenario.mjs", SCENARIO);
  const [entry] = await selectScenarios({ arguments: ["mine.scenario.mjs"] });
  const { result } = await execute(entry!.scenario, { seed: "1", settings: { hasFaults: true } });
  expect(result.input.plan!.faults.length).toBeGreaterThan(0);
  fs.writeFileSync("repro.json", JSON.stringify(makeRepro(entry!.ref, result, new Provenance())));
});
afterEach(() => vi.restoreAllMocks());
afterAll(() => {
  process.chdir(before);
  fs.rmSync(folder, { recursive: true });
});

type CommandResult = { readonly code: number; readonly out: string; readonly err: string };

async function captured(command: () => Promise<number>): Promise<CommandResult> {
  const text = { out: "", err: "" };
  vi.spyOn(process.stdout, "write").mockImplementation((chunk) => {
    text.out += String(chunk);
    return true;
  });
  vi.spyOn(process.stderr, "write").mockImplementation((chunk) => {
    text.err += String(chunk);
    return true;
  });
  const code = await command();
  vi.restoreAllMocks();
  return { code, ...text };
}

const looks = { json: false, quiet: false, verbose: false, color: false };
const shrinkOf = (target: string, more: Partial<ShrinkArguments> = {}): Promise<CommandResult> =>
  captured(() => shrinkCommand({ target, workers: "1", ...looks, ...more }));

function edited(name: string, change: (repro: { -readonly [field in keyof Repro]: Repro[field] }) => void): string {
  const repro = JSON.parse(fs.readFileSync("repro.json", "utf8")) as Repro;
  change(repro);
  fs.writeFileSync(name, JSON.stringify(repro));
  return name;
}

test("what is left still fails in the same way, is as small as can be, and replays with its digest", async () => {
  const { code, out } = await shrinkOf("repro.json");
  expect({ code, out }).toMatchObject({
    code: 1,
    out: expect.stringContaining("0 faults, 2 operations, 1 client, 2 nodes"),
  });
  const { input, property, shrunk } = readRepro("shrunk.json");
  expect(property).toBe("pair");
  expect(input.workload!.map(({ value }) => value)).toEqual([7, 19]);
  expect(shrunk).toMatchObject({ isComplete: true, signatures: [{ property: "pair", anomaly: "it is wrong" }] });
  const replayed = await captured(() => replayCommand({ target: "shrunk.json", set: [], ...looks }));
  expect(replayed).toMatchObject({ code: 1, err: "", out: expect.stringContaining("= recorded") });
});

test("two workers come to the same bytes as one", async () => {
  await shrinkOf("repro.json", { out: "two.json", workers: "2" });
  expect(fs.readFileSync("two.json", "utf8")).toBe(fs.readFileSync("shrunk.json", "utf8"));
});

test("after a campaign the first failure of each kind is shrunk, unless --no-shrink leaves it out", async () => {
  const words = ["campaign", "mine.scenario.mjs", "--seeds", "1..3", "-j", "1", "--out", "out"];
  expect((await captured(() => main([...words, "--no-shrink"]))).code).toBe(1);
  const shrunk = (): string[] =>
    fs.readdirSync("out/failures").filter((name) => fs.existsSync(`out/failures/${name}/shrunk.json`));
  expect(shrunk()).toEqual([]);
  const results = fs.readFileSync("out/results.jsonl", "utf8");
  const resume = [...words.slice(0, -2), "--resume", "out", "--shrink-attempts", "2"];
  const { out } = await captured(() => main(resume));
  expect(out).toMatch(/FAIL {2}mine .*\(partly shrunk\)\n.*kind: pair: it is wrong, in 3 of 3 runs/s);
  expect(shrunk()).toEqual(["mine-1"]);
  expect(readRepro("out/failures/mine-1/shrunk.json").shrunk!.attempts).toBe(2);
  expect(fs.readFileSync("out/results.jsonl", "utf8")).toBe(results);
});

test("a time limit keeps the smallest so far, or writes nothing when the failure was not even seen", async () => {
  const { code, err } = await shrinkOf("repro.json", { out: "cut.json", timeLimit: "1ms" });
  expect({ code, isWritten: fs.existsSync("cut.json") }).toEqual({ code: 2, isWritten: false });
  expect(err).toContain("Nothing was written");
});

test("a repro that holds now is said to hold, and nothing is written", async () => {
  const target = edited("holds.json", (repro) => {
    repro.input = { ...repro.input, workload: repro.input.workload!.slice(0, 5) };
  });
  const { code, err } = await shrinkOf(target, { out: "nothing.json" });
  expect({ code, isWritten: fs.existsSync("nothing.json") }).toEqual({ code: 0, isWritten: false });
  expect(err).toContain("the run no longer fails");
});

test("another digest though nothing differs is nondeterminism", async () => {
  const { hashJson } = await import("../../campaign/failures/repro.ts");
  const target = edited("random.json", (repro) => {
    repro.digest = "0000000000000000";
    repro.recorded = { ...repro.recorded, digest: hashJson(repro.digest) };
  });
  expect((await shrinkOf(target, { out: "nothing.json" })).code).toBe(3);
  expect(fs.existsSync("nothing.json")).toBe(false);
});

test("a truncated repro, an unknown scenario and a file that is not a repro are errors of the user", async () => {
  fs.writeFileSync("torn.json", fs.readFileSync("repro.json", "utf8").slice(0, 700));
  await expect(shrinkOf("torn.json")).rejects.toThrow(/^torn\.json.*cut off/s);
  const unknown = edited("unknown.json", (repro) => {
    repro.file = null;
    repro.scenario = "no-such-scenario";
  });
  await expect(shrinkOf(unknown)).rejects.toThrow(/^unknown\.json: scenario: /);
  await expect(shrinkOf("mine.scenario.mjs")).rejects.toThrow(/give the path of a repro\.json/);
  await expect(shrinkOf("gone.json")).rejects.toMatchObject({ name: "UsageError" });
});

test("explain limits its shrinking by processor time, so a busy machine shrinks as far", async () => {
  const now = performance.now.bind(performance);
  let waitedMs = 0;
  const clock = vi.spyOn(performance, "now").mockImplementation(() => now() + waitedMs);
  // A minute of real time passes as soon as shrinking has set its limit.
  const timeout = vi.spyOn(AbortSignal, "timeout").mockImplementation((ms) => {
    waitedMs = 60_000;
    return ms <= waitedMs ? AbortSignal.abort() : new AbortController().signal;
  });
  const explained = captured(() => explainCommand({ target: "repro.json", workers: "1", shrink: true, ...looks }));
  const { out } = await explained.finally(() => [clock, timeout].map((spy) => spy.mockRestore()));
  expect(out).toMatch(/to 0 faults, 2 operations.* attempts\n/);
});

test("explain shrinks first and drops needless faults, except with --no-shrink or --json", async () => {
  const explain = async (more) => {
    // The time limit must not decide.
    vi.spyOn(AbortSignal, "timeout").mockReturnValue(new AbortController().signal);
    const args = { target: "repro.json", workers: "1", shrink: true, ...looks, ...more };
    return (await captured(() => explainCommand(args))).out;
  };
  const small = /^shrunk from.* to 0 faults, 2 operations.*without any injected fault.*replay \S*\.seedbed.shrunk/s;
  expect(await explain({})).toMatch(small);
  expect(await explain({ target: "mine.scenario.mjs", seed: "1" })).toMatch(small);
  expect(await explain({ shrink: false })).toMatch(/^pair fails.*replay repro.json/s);
  const { faults } = JSON.parse(await explain({ json: true }));
  expect(faults).toHaveLength(readRepro("repro.json").input.plan!.faults.length);
});
