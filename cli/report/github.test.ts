import { expect, test } from "vitest";
import type { CampaignReport } from "../../campaign/summary/campaign-report.ts";
import {
  ANNOTATIONS_MAX,
  githubAnnotations,
  githubSummary,
  type GithubTextOptions,
  MESSAGE_MAX,
  SUMMARY_BYTES_MAX,
} from "./github.ts";
import { line, reportOf } from "./report.fixture.ts";

const options: GithubTextOptions = {
  placeOf: () => null,
  smallestOf: () => null,
  replayCommand: (repro) => `npx seedbed replay ${repro}`,
};
const failing = (seed: string, reason: string, signature: string): ReturnType<typeof line> =>
  line("mine", seed, "failed", {
    signature,
    repro: `results/${seed}.json`,
    properties: [{ name: "own", verdict: "invalid", reason, monitor: false }],
  });
/** A campaign that failed in so many ways. */
const failedIn = (kinds: number, reason: string): CampaignReport =>
  reportOf(Array.from({ length: kinds }, (_, i) => failing(String(i), reason, `kind ${i}`)));

test("runs that fail in one way are one annotation, at the scenario, that ends with the replay", () => {
  const report = reportOf([failing("1", "50 %\nlost", "x"), failing("2", "50 %\nlost", "x")]);
  const placeOf = (): { file: string; line: number } => ({ file: "deep/my,own.scenario.ts", line: 5 });
  expect(githubAnnotations(report, { ...options, placeOf })).toEqual([
    '::error file=deep/my%2Cown.scenario.ts,line=5,title=mine%3A x (2 runs%2C 100%25)::seed "1"%0Aown: 50 %25%0Alost%0Areplay: npx seedbed replay results/1.json',
  ]);
});

test("a failure that was made small is shown small, whichever run it was made of", () => {
  const report = reportOf([failing("1", "long", "x"), failing("2", "long", "x")]);
  const smallestOf = (repro: string | null): readonly string[] | null =>
    repro === "results/2.json" ? ["FAIL mine", "replay: small"] : null;
  expect(githubAnnotations(report, { ...options, smallestOf })).toEqual([
    "::error title=mine%3A x (2 runs%2C 100%25)::FAIL mine%0Areplay: small",
  ]);
  expect(githubSummary(report, { ...options, smallestOf })).toContain("```text\nFAIL mine\nreplay: small\n```");
});

test("there are never more annotations than GitHub keeps, and the last one counts the others", () => {
  expect(githubAnnotations(failedIn(ANNOTATIONS_MAX, "no"), options)).toHaveLength(ANNOTATIONS_MAX);
  const many = githubAnnotations(failedIn(30, "no"), options);
  expect(many).toHaveLength(ANNOTATIONS_MAX);
  expect(many.at(-1)).toBe("::error title=seedbed::21 more are listed in the job summary");
});

test("a message that is too long keeps its replay command", () => {
  const lines = Array.from({ length: 200 }, (_, i) => `${i} ${"x".repeat(80)}`);
  const smallestOf = (): readonly string[] => [...lines, "replay: npx seedbed replay a.json"];
  const [text] = githubAnnotations(failedIn(1, ""), { ...options, smallestOf });
  const message = text!.replace(/^.*?::.*?::/, "").replaceAll("%0A", "\n");
  expect(message).toHaveLength(MESSAGE_MAX);
  expect(message).toMatch(/\n…\nreplay: npx seedbed replay a\.json$/);
});

test("two executions that differ are an error, and what was not looked at is a warning", () => {
  const report = { ...reportOf([line("kv", "1", "held")], { kv: 3 }), determinism: { checked: 4, differed: 1 } };
  expect(
    githubAnnotations({ ...report, unreached: [{ name: "torn", scenario: "kv", runs: 2, seed: "7" }] }, options),
  ).toEqual([
    "::error title=nondeterminism::1 run differed when repeated (docs/simulation/determinism.md)",
    "::warning title=seedbed::stopped by --time-limit: 3 of 4 runs were not run (kv 3 of 4)",
    "::warning title=seedbed::never reached: torn (kv: evaluated in 2 runs, first with seed 7)",
  ]);
});

test("the summary is a table and a block for each kind of failure, whatever their text holds", () => {
  const text = githubSummary(reportOf([failing("1", "a ``` b | <img>", "x"), line("kv", "1", "held")]), options);
  expect(text).toMatchInlineSnapshot(`
    "## Seedbed: failed

    2 runs, 1 failed, 0 unknown in 3.0 s (seeds 1..9)

    | scenario | runs | failed | unknown | events |
    | --- | --: | --: | --: | --: |
    | mine | 1 | 1 | 0 | 10 |
    | kv | 1 | 0 | 0 | 10 |

    | scenario | kind of failure | runs | share | status | replay |
    | --- | --- | --: | --: | --- | --- |
    | mine | x | 1 | 100% |  | npx seedbed replay results/1.json |

    ### mine: x (1 run, 100%)

    \`\`\`\`text
    seed "1"
    own: a \`\`\` b | <img>
    replay: npx seedbed replay results/1.json
    \`\`\`\`
    "
  `);
});

test("a summary is never larger than GitHub takes", () => {
  const smallestOf = (): readonly string[] => ["é".repeat(4000)];
  const text = githubSummary(failedIn(300, ""), { ...options, smallestOf });
  expect(Buffer.byteLength(text)).toBeLessThan(SUMMARY_BYTES_MAX);
  expect(text).toMatch(/\n\d+ more kinds of failure: see the stored campaign\.\n$/);
});

test("the summary of a campaign whose runs differed does not say that it held", () => {
  const report = { ...reportOf([line("mine", "1", "held")]), determinism: { checked: 1, differed: 1 } };
  expect(githubSummary(report, options)).toMatch(/^## Seedbed: nondeterminism\n.*1 run differed/s);
});
