import { expect, test } from "vitest";
import { invalidVerdict, unknownVerdict, validVerdict } from "../../run/checks.ts";
import { execute } from "../../run/execute.ts";
import type { RunInput } from "../../run/result.ts";
import { type Check, type RunData, type Scenario, scenario } from "../../run/scenario.ts";
import { lessonStaleRead } from "../../scenarios/lessons/stale-read.ts";
import { makeRepro, Provenance, type Repro } from "../failures/repro.ts";
import { kindsOf } from "../failures/signature.ts";
import { type Attempt, replacing, withRetries, trying } from "./attempts.ts";
import { singleFault } from "./single-fault.ts";
import { failingOf, sizeOf } from "./failing.ts";
import { detailsOf, localBatchRunner } from "./local-batch-runner.fixture.ts";
import { type Reproduced, reproduce, unshrunkText } from "./recorded.ts";
import { everyPass } from "./passes.ts";
import { type Shrunk, shrink } from "./shrink.ts";
import { stage } from "./stages.ts";

const AS = { scenario: { name: "x", file: null } };

async function shrunkOf(
  subject: Scenario,
  input: RunInput,
  {
    workers = 1,
    attemptsMax,
    interruptedAfter,
  }: { workers?: number; attemptsMax?: number; interruptedAfter?: number } = {},
): Promise<Shrunk> {
  const details = await detailsOf(execute, subject, input);
  const batchRunner = localBatchRunner(execute, subject, workers, interruptedAfter);
  const limits = { pass: everyPass(subject), ...(attemptsMax === undefined ? {} : { attemptsMax }) };
  return shrink(batchRunner, AS, failingOf(details)!, kindsOf(details), limits);
}

const wrote = ({ history }: RunData, value: number): boolean =>
  history.some((event) => event.type === "ok" && event.value === value);
const failsWhen = (name: string, isWrong: (run: RunData) => boolean): Check => ({
  name,
  check: (run) => (isWrong(run) ? invalidVerdict(name, 1, ["it is wrong"]) : validVerdict(name, 1)),
});

/** Clients write 0 to 29; what is wrong with that is up to the checks. */
const writes = (checks: readonly Check[]): Scenario =>
  scenario({
    name: "writes",
    title: "t",
    settings: { nodes: { kind: "choice", of: [2, 1], about: "a" } },
    faults: { kinds: ["partition", "delay", "pause"], intensityPerMille: 9000 },
    node: () => () => {},
    client: () => ({ invoke: async ({ value }) => ({ type: "ok", value }) }),
    operations: (_random, { clients }) =>
      Array.from({ length: 30 }, (_, value) => ({ process: value % clients.length, afterUs: 1000, f: "write", value })),
    checks,
  });

const SEED = { seed: "1", settings: { nodes: 2, hasFaults: true, chaosUs: 3_000_000 } };

test("what is left is what the failure needs, and nothing else", async () => {
  const pair = writes([failsWhen("pair", (run) => wrote(run, 7) && wrote(run, 19))]);
  const { smallest, record } = await shrunkOf(pair, SEED);
  expect(record.before).toMatchObject({ operations: 30, nodes: 2 });
  expect(record.before.faults).toBeGreaterThan(0);
  expect(record.after).toMatchObject({ faults: 0, operations: 2, clients: 1, nodes: 1 });
  expect(smallest.input.workload.map(({ value }) => value)).toEqual([7, 19]);
  expect(record.isComplete).toBe(true);
});

test("a brief search tries no other schedules for a small run, with any number of workers", async () => {
  const pair = writes([failsWhen("pair", (run) => wrote(run, 7) && wrote(run, 19))]);
  const details = await detailsOf(execute, pair, SEED);
  const limits = { pass: everyPass(pair), isBrief: true };
  const briefly = (workers) =>
    shrink(localBatchRunner(execute, pair, workers), AS, failingOf(details), kindsOf(details), limits);
  const { record } = await briefly(1);
  expect(record.after).toMatchObject({ faults: 0, operations: 2 });
  expect(record.attempts).toBeLessThan((await shrunkOf(pair, SEED)).record.attempts);
  expect((await briefly(3)).record).toEqual(record);
});

/** Shrinks with a stage of 300 attempts, of which only the one at `gainAt` keeps the failure. */
async function fruitless({ kind = "usual", operations = 30, faults = 0, gainAt = -1, workers = 1, endsEarly = true }) {
  const subject = writes([failsWhen("seven", (run) => wrote(run, 7))]);
  const workload = Array.from({ length: operations }, (_, value) => ({ process: 0, afterUs: 1000, f: "write", value }));
  const pause = { kind: "pause", hosts: ["n1"], atUs: 500_000, forUs: 1000 };
  const plan = { format: 1, faults: Array(faults).fill(pause) };
  const failing = failingOf(await detailsOf(execute, subject, { ...SEED, workload, plan }))!;
  const attempts = trying("operations", ({ input }) =>
    Array.from({ length: 300 }, (_, i) => {
      const isGain = i === gainAt && input.workload.length === operations;
      return { ...input, seed: `${input.seed}/${i}`, workload: workload.slice(0, isGain ? -1 : 1) };
    }),
  );
  // One run stands for all those that lack the failure.
  const held = await execute(subject, { ...failing.input, workload: workload.slice(0, 1) });
  const quick: typeof execute = async (scenario, input, options) =>
    input.workload!.length === 1 ? held : execute(scenario, input, options);
  const batchRunner = localBatchRunner(quick, subject, workers);
  const limits = { pass: stage(kind, attempts), endsEarly };
  return (await shrink(batchRunner, AS, failing, kindsOf(failing.details), limits)).record;
}

test.each([
  ["ends when it removes nothing", {}, { attempts: 200, isComplete: false }],
  ["ends at the same attempt with more workers", { workers: 7 }, { attempts: 200 }],
  ["counts from its last gain", { gainAt: 9 }, { attempts: 210 }],
  ["is complete if it leaves a readable run", { operations: 10 }, { attempts: 200, isComplete: true }],
  ["goes on with a budget that the user chose", { endsEarly: false }, { attempts: 300, isComplete: true }],
  ["leaves a large run to the tape if it is the first", { kind: "first" }, { attempts: 40 }],
  ["waits longer for that with more faults", { kind: "first", faults: 5 }, { attempts: 45 }],
])("a stage %s", async (_, given, expected) => {
  expect(await fruitless(given)).toMatchObject(expected);
});

test("a plan is replaced by a single fault, of a kind that the scenario draws", async () => {
  const subject = writes([failsWhen("always", () => true)]);
  const failing = failingOf(await detailsOf(execute, subject, SEED))!;
  const plans = new Set<string>();
  for (let attempt = singleFault(subject)(failing, () => null); attempt !== null; attempt = attempt.next(null))
    plans.add(attempt.input.plan.faults.map(({ kind }) => kind).join());
  expect([...plans]).toEqual(["partition"]);
  expect(singleFault({ ...subject, plan: () => failing.input.plan })(failing, () => null)).toBeNull();
});

test("a failure that needs no fault and no operation leaves neither, and the search ends", async () => {
  const { record } = await shrunkOf(writes([failsWhen("always", () => true)]), SEED, { attemptsMax: 1000 });
  expect(record).toMatchObject({ isComplete: true, after: { faults: 0, operations: 0, clients: 1, nodes: 1 } });
});

test("a candidate that fails in another way, or in another way as well, is refused", async () => {
  const slippery = writes([
    failsWhen("pair", (run) => wrote(run, 7) && wrote(run, 19)),
    failsWhen("alone", (run) => wrote(run, 7) !== wrote(run, 8)),
  ]);
  const { smallest } = await shrunkOf(slippery, SEED);
  expect(smallest.input.workload.map(({ value }) => value)).toEqual([7, 8, 19]);
});

test("any number of workers makes the same attempts; a limit or an interruption only cuts them", async () => {
  const pair = writes([failsWhen("pair", (run) => wrote(run, 7) && wrote(run, 19))]);
  for (const attemptsMax of [7, 1000]) {
    const one = await shrunkOf(pair, SEED, { attemptsMax });
    for (const workers of [2, 5]) expect(await shrunkOf(pair, SEED, { workers, attemptsMax })).toEqual(one);
    if (attemptsMax === 7) expect(one.record).toMatchObject({ attempts: 7, isComplete: false });
  }
  const cut = await shrunkOf(pair, SEED, { interruptedAfter: 20 });
  const { attempts } = cut.record;
  expect(attempts).toBeGreaterThan(5);
  expect(cut).toEqual(await shrunkOf(pair, SEED, { attemptsMax: attempts }));
});

test("operations that stay are called when they were before others were taken away", async () => {
  const late = failsWhen("late", ({ history }) =>
    history.some(({ value, timeUs }) => value === 29 && timeUs < 262_000),
  );
  const { smallest } = await shrunkOf(writes([late]), { ...SEED, settings: { ...SEED.settings, clients: 3 } });
  const calledUs = smallest.details.history.find(({ value }) => value === 29)!.timeUs;
  expect(smallest.input.workload.length).toBe(1);
  expect(calledUs).toBe(260_000);
});

// Of seed 5 nothing can go by itself: what is removed moves the latencies of the rest.
test.each(["13", "5"])(
  "a stale read of the lesson is shrunk to a few operations, and fails again: %s",
  async (seed) => {
    const { smallest, record } = await shrunkOf(lessonStaleRead, { seed });
    const { faults, messages, operations } = record.after;
    expect({ faults, messages, isSmall: operations <= 3 }).toEqual({ faults: 0, messages: 1, isSmall: true });
    const again = await detailsOf(execute, lessonStaleRead, smallest.input);
    expect(again.result.digest).toBe(smallest.details.result.digest);
    expect(kindsOf(again)).toEqual(record.signatures);
    expect(record.after).toMatchObject(sizeOf(smallest.input));
  },
);

test("a recorded failure that is another one now, or runs differently, is not taken for the same", async () => {
  const subject = writes([
    failsWhen("pair", (run) => wrote(run, 7) && wrote(run, 19)),
    failsWhen("alone", (run) => wrote(run, 19) && !wrote(run, 7)),
  ]);
  const { result } = await detailsOf(execute, subject, SEED);
  const repro = makeRepro(AS.scenario, result, new Provenance());
  const workload = result.input.workload!.filter(({ value }) => value !== 7);
  const found = (changed: Partial<Repro>, isAsRecorded: boolean): Promise<Reproduced> =>
    reproduce(localBatchRunner(execute, subject), AS, { ...repro, ...changed }, isAsRecorded);
  expect(await found({}, true)).toMatchObject({ kind: "failing", signatures: [{ property: "pair" }] });
  expect(await found({ input: { ...result.input, workload } }, false)).toEqual({ kind: "another", property: "alone" });
  const input = { ...result.input, workload: [] };
  expect(await found({ input }, false)).toEqual({ kind: "unknown", reason: "its verdict is now unknown" });
  expect(await found({ input, verdict: "unknown" }, false)).toMatchObject({ reason: "its verdict is unknown" });
  expect(unshrunkText({ kind: "held" }, null)).toBe("the run passes.");
  expect(await found({ digest: "0000000000000000" }, true)).toEqual({ kind: "diverged" });
});

test("what is left holds on a system without the mistake, though it is too small for other checks", async () => {
  const checks = (isMended: boolean): readonly Check[] => [
    failsWhen("pair", (run) => !isMended && wrote(run, 7) && wrote(run, 19)),
    { name: "many", check: ({ history }) => unknownVerdict("many", history.length, "there are too few operations") },
  ];
  const { smallest, record } = await shrunkOf(writes(checks(false)), SEED);
  const mended = writes(checks(true));
  const soleProperty = record.signatures[0]!.property;
  expect((await execute(mended, smallest.input)).result.verdict).toBe("unknown");
  expect((await execute(mended, smallest.input, { soleProperty })).result.verdict).toBe("held");
  expect((await execute(writes(checks(false)), smallest.input, { soleProperty })).result.verdict).toBe("failed");
});

test("what only goes together is removed in pairs", async () => {
  const balanced = failsWhen("balanced", (run) => wrote(run, 7) && wrote(run, 3) === wrote(run, 5));
  const { smallest } = await shrunkOf(writes([balanced]), SEED);
  expect(smallest.input.workload.map(({ value }) => value)).toEqual([7]);
});

test("a step that is refused is tried under other schedules, more of them the more it takes away", async () => {
  const failing = failingOf(await detailsOf(execute, writes([failsWhen("always", () => true)]), SEED))!;
  const seen = (left: number): readonly (readonly [string, string | undefined])[] => {
    const step = { ...failing.input, workload: failing.input.workload.slice(0, left) };
    const pass = withRetries(
      replacing(
        "step",
        () => 1,
        () => [step],
      ),
    );
    const after: Attempt = { part: "after", input: failing.input, next: () => null };
    const attempts: (readonly [string, string | undefined])[] = [];
    for (let next = pass(failing, () => after); next !== null; next = next.next(null))
      attempts.push([next.part, next.input.reseeds[0]?.seed]);
    return attempts;
  };
  expect(seen(29)).toEqual([
    ["step", undefined],
    ["step", "1~1"],
    ["step", "1~2"],
    ["step", "1~3"],
    ["after", undefined],
  ]);
  expect(seen(0).length).toBeGreaterThan(seen(5).length);
  expect(seen(5).length).toBeGreaterThan(seen(29).length);
});

test("a run with an anchored trigger is the run that it was", async () => {
  const when = { on: "message", name: "copy", target: "n2", count: 1, afterUs: 600_000 };
  const plan = { format: 1, faults: [{ kind: "partition", shape: "isolate", hosts: ["one"], when, forUs: 200_000 }] };
  const details = await detailsOf(execute, lessonStaleRead, { seed: "1", plan });
  const { input } = failingOf(details)!;
  expect([details.result.input, input].map(({ plan }) => "at" in plan!.faults[0]!.struck!)).toEqual([true, false]);
  expect((await execute(lessonStaleRead, input)).result.digest).toBe(details.result.digest);
});

test("a long run is first cut to the time of its failure, with one run for each cut", async () => {
  const subject = writes([failsWhen("never", () => false)]);
  const client = (host) => ({
    invoke: async ({ value }) => {
      host.always(value !== 2500, "in range");
      return { type: "ok", value };
    },
  });
  const workload = Array.from({ length: 3000 }, (_, value) => ({ process: 0, afterUs: 10_000, f: "write", value }));
  const input = { seed: "1", settings: { hasFaults: false, chaosUs: 40_000_000 }, workload };
  const { record } = await shrunkOf({ ...subject, client }, input, { interruptedAfter: 2 });
  expect(record.after.operations).toBeLessThan(100);
});
