import * as fs from "node:fs";
import * as path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { CampaignReport } from "../../campaign/summary/campaign-report.ts";
import type { FileCoverage } from "../../campaign/coverage/libraries.ts";
import { markedGaps, PROJECT, unexecutedIn } from "../../campaign/coverage/project.fixture.ts";
import { PAIR_FILE, PAIR_SOURCE } from "../../campaign/pair-scenario.fixture.ts";
import { readLines } from "../../campaign/store/store.ts";
import { type Options, seedbed, temporaryFolder } from "./seedbed.ts";

function project(files: { readonly [name: string]: string }) {
  const base = fs.realpathSync(temporaryFolder());
  onTestFinished(() => fs.rmSync(base, { recursive: true }));
  const cwd = path.join(base, "a #1 100% é");
  for (const [name, text] of Object.entries(files)) {
    fs.mkdirSync(path.dirname(path.join(cwd, name)), { recursive: true });
    fs.writeFileSync(path.join(cwd, name), text);
  }
  const read = (name: string): string => fs.readFileSync(path.join(cwd, name), "utf8");
  return {
    cwd,
    read,
    report: (out: string) => JSON.parse(read(`${out}/report.json`)) as CampaignReport,
    run: (words: string, options: Options = {}) => seedbed(words.split(" "), { cwd, ...options }),
  };
}

/** How often lcov.info says that the first line with this text was executed. */
function timesExecuted(lcov: string, source: string, text: string): number {
  const line = source.split("\n").findIndex((each) => each.includes(text)) + 1;
  return Number(new RegExp(`^DA:${line},(\\d+)$`, "m").exec(lcov)?.[1]);
}

/** The pair scenario, whose node executes one line of its own in each run. */
function counting(): string {
  return PAIR_SOURCE.replace("node: () => () => {},", `node: () => () => {\n    void "counted";\n  },`);
}

test("Host programs and guests on two workers: exactly the marked gaps, and the same digests", async () => {
  const { cwd, run, read, report } = project(PROJECT);
  const campaign = "campaign measured.scenario.mjs --seeds 1..4";
  const measured = await run(`${campaign} --workers 2 --coverage-files src/** --out on --json`);
  expect(measured.code, measured.stderr).toBe(0);
  const { codeCoverage } = JSON.parse(measured.stdout) as CampaignReport;
  expect(codeCoverage).toEqual(report("on").codeCoverage);
  const sources = Object.keys(PROJECT).filter((name) => /^src\/(?!types|host\.test)/.test(name));
  const gaps = (kind: "never" | "partly") => Object.fromEntries(sources.map((name) => [name, markedGaps(name)[kind]]));
  expect(unexecutedIn(read("on/coverage/lcov.info"))).toEqual(gaps("never"));
  expect(Object.fromEntries(codeCoverage!.files.map((each) => [each.file, each.partialLines]))).toEqual(gaps("partly"));
  const final = JSON.parse(read("on/coverage/coverage-final.json")) as { [file: string]: FileCoverage };
  for (const { path: file, statementMap, s } of Object.values(final)) {
    const lines = Object.keys(s).flatMap((id) => (s[id] === 0 ? [statementMap[id]!.start.line] : []));
    expect([...new Set(lines)], file).toEqual(markedGaps(path.relative(cwd, file)).never);
  }
  expect(read("on/coverage/host.ts.html")).toContain("&lt;/script&gt;&lt;img src=x&gt;");

  // One arm is taken by the Host program and the other by a guest.
  expect(codeCoverage!.files.find(({ file }) => file === "src/shared.ts")?.branches).toEqual({ covered: 2, total: 2 });

  expect((await run(`${campaign} --workers 1 --out off`)).code).toBe(0);
  const digests = (out: string): string[] =>
    readLines(path.join(cwd, out, "results.jsonl"), () => {})
      .lines.map(({ seed, digest }) => `${seed} ${digest}`)
      .sort();
  expect(digests("on")).toEqual(digests("off"));
  expect(digests("on")).toHaveLength(4);
});

test("traces, determinism checks and shrinking are not counted, and merge says that it leaves coverage out", async () => {
  const { run, read } = project({ [PAIR_FILE]: counting() });
  const flags = "--workers 1 --coverage --verify-determinism --shrink-attempts 5 --shard 1/1 --out out";
  const { code, stdout } = await run(`campaign ${PAIR_FILE} --seeds 1..3 ${flags}`);
  expect([code, stdout]).toEqual([1, expect.stringContaining("code coverage of 1 file in 3 runs")]);
  expect(timesExecuted(read("out/coverage/lcov.info"), counting(), '"counted"')).toBe(3);
  expect((await run("merge out --out merged")).stderr).toContain("Code coverage is not merged");
});

test("a killed worker and Ctrl-C lose no finished run", async () => {
  // Each worker dies when it gets the fourth job after it has loaded the file.
  const source = `let jobs = 0;\nprocess.on("message", () => ++jobs === 4 && process.exit(9));\n${counting()}`;
  const { run, read, report } = project({ [PAIR_FILE]: source });
  const campaign = `campaign ${PAIR_FILE} --seeds 1..1000 --workers 1 --verbose`;
  let isSent = false;
  const onErr: Options["onErr"] = (text, kill) => {
    if (isSent || !/^failed +pair 9 /m.test(text)) return;
    isSent = true;
    kill("SIGINT");
  };
  expect((await run(`${campaign} --coverage --out out`, { onErr })).code).toBe(130);
  const { totals, codeCoverage } = report("out");
  expect(totals.runs).toBeGreaterThanOrEqual(3);
  expect(codeCoverage?.runs).toBe(totals.runs);
  expect(timesExecuted(read("out/coverage/lcov.info"), source, '"counted"')).toBe(totals.runs);
});

test("what cannot be measured is refused before anything is written, or ends with exit code 4", async () => {
  const { cwd, run } = project({ [PAIR_FILE]: PAIR_SOURCE.replace("wrote(run, 4)", "false"), "other.js": "f();" });
  for (const [flags, message] of [
    ["--coverage --resume out", "--coverage cannot be given with --resume"],
    ["--coverage --queue redis://127.0.0.1:1", "--coverage cannot be given with --queue"],
    ["--coverage-files lib/**", '--coverage-files "lib/**" matches no JavaScript or TypeScript source file'],
    ["--coverage-files !other.js", "every glob excludes files"],
  ]) {
    const { code, stderr } = await run(`campaign ${PAIR_FILE} ${flags}`);
    expect([code, stderr]).toEqual([64, expect.stringContaining(message!)]);
  }
  expect(fs.existsSync(path.join(cwd, ".seedbed"))).toBe(false);
  const { code, stderr } = await run(`campaign ${PAIR_FILE} --seed 1 --coverage-files other.js`);
  expect([code, stderr]).toEqual([4, expect.stringContaining("no run loaded a file that --coverage-files selects")]);
});
