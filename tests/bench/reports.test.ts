import { expect, test } from "vitest";
import type { RunLine } from "../../campaign/store/run-line.ts";
import { dependenciesOf, readReport, reportNames, SCENARIO } from "./reports/manifest.ts";
import { summarize } from "./reports/search.ts";

/** What a user states about a system. Anything else, such as `settings` or `network`, could steer the search. */
const OPTIONS = `server servers participant participants faults guarantee withinUs overlapUs holdUs keptUs
  grantedWithinUs limit windowUs hasSilentConnections hasHangingJobs`.split(/\s+/);

test("the benchmark has at least 20 reports", () => {
  expect(reportNames().length).toBeGreaterThanOrEqual(20);
});

test.each(reportNames())("%s has a valid manifest, whose fix changes the faulty package", (name) => {
  const report = readReport(name);
  const [faulty, fixed] = (["faulty", "fixed"] as const).map((side) => Object.values(dependenciesOf(report, side))[0]);
  expect(faulty === fixed).toBe(report.fixed === null);
  expect(Object.keys(dependenciesOf(report, "fixed"))).toEqual(Object.keys(report.dependencies));
  expect(() => new RegExp(report.evidence ?? "")).not.toThrow();
});

test.each(reportNames())("%s is a ready workload, with no fault timing or generator of its own", (name) => {
  const code = readReport(name).files[SCENARIO]!.replace(/^ *\/\/.*\n/gm, "");
  const shape =
    /^(?:import \{ [\w, ]+ \} from "seedbed\/(?:guests|workloads)";\n)+\nexport const report = \w+\(\{\n(.*)\n\}\);\n$/s;
  expect(code).toMatch(shape);
  const options = shape.exec(code)![1]!;
  expect(options).not.toMatch(/\.\.\.|=>|function/);
  expect(OPTIONS).toEqual(expect.arrayContaining(options.match(/(?<=^ {2})\w+/gm)!));
});

const symptom = { kinds: ["jobs-finish: a job was never delivered"], evidence: "no worker got it" };

function run(seed: string, verdict: RunLine["verdict"], kind?: string, reason = ""): RunLine {
  const properties = kind === undefined ? [] : [{ name: kind.split(":")[0], verdict: "invalid", reason }];
  const operations = { ok: 1, fail: 0, info: 0 };
  return { seed, verdict, operations, properties, kinds: kind && [kind] } as unknown as RunLine;
}

test("only a failure with the reported kind and its evidence shows the bug", () => {
  const lines = [
    run("a", "held"),
    run("b", "failed", "liveness", "no worker got it"),
    run("c", "failed", symptom.kinds[0], "another cause"),
    run("d", "unknown"),
  ];
  const others = { liveness: 1, [symptom.kinds[0]!]: 1 };
  expect(summarize(symptom, lines, 9)).toEqual({ seconds: 9, runs: 4, held: 1, unknown: 1, seed: null, others });
  const shown = [...lines, run("e", "failed", symptom.kinds[0], "no worker got it")];
  expect(summarize(symptom, shown, 9)).toMatchObject({ runs: 5, seed: "e", others });
});

test("a campaign that tested nothing is neither a miss nor a pass", () => {
  const unloaded = { ...run("a", "failed", "no-uncaught-error"), operations: { ok: 0, fail: 3, info: 0 } };
  for (const lines of [[], [run("a", "unknown")], [run("a", "failed", "system-error")], [unloaded]])
    expect(() => summarize(symptom, lines, 60)).toThrow(/none of \d runs tested the package/);
});
