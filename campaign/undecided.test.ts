/** What a campaign does about a run that its checker cannot decide. */
import { expect, test } from "vitest";
import { invalidVerdict, unknownVerdict, validVerdict } from "../run/checks.ts";
import { execute } from "../run/execute.ts";
import { CALM, totals } from "./hard-histories.fixture.ts";
import { Aggregate } from "./summary/aggregate.ts";
import { followUp } from "./undecided.ts";

async function followed(scenario, settings) {
  const first = await execute(scenario, { seed: "1", settings: { ...CALM, ...settings } });
  return { first, last: await followUp(scenario, first, (input, options) => execute(scenario, input, options)) };
}

test("a violation that a long history hides is proved with fewer calls, and replays", async () => {
  const scenario = totals({ wrongFromUs: 8_000_000, lostEach: 8, limits: { checkerStepsMax: 300_000 } });
  const { first, last } = await followed(scenario, { runSize: 100, chaosUs: 12_000_000 });
  expect(first.result.verdict).toBe("unknown");
  expect(first.verdicts[0].verdict.unexplained.call.output).toBe(-1);
  expect(last.result).toMatchObject({ verdict: "failed", seed: "1" });
  expect((await execute(scenario, last.result.input)).result.digest).toBe(last.result.digest);
});

const hasUnanswered = (history) => history.filter(({ type }) => type === "info").length > 5;

/** Its search gives up on histories of more than this many entries, if it finds them hard. */
const givingUp = (entriesMax, isHard = hasUnanswered) => ({
  name: "hard",
  check: ({ history }) => {
    const unknown = unknownVerdict("hard", 1, "out of steps\nget() is unexplained\nadvice");
    return history.length > entriesMax && isHard(history)
      ? { ...unknown, progress: { ...unknown.progress, steps: 1 } }
      : validVerdict("hard", 1);
  },
});

function reportOf(undecided, held, heldRuns) {
  const aggregate = new Aggregate(["workload"]);
  const lineOf = ({ result }, seed) => ({ ...result, seed, isCorpus: false, wallMs: 0, repro: null });
  aggregate.add(lineOf(undecided, "undecided"));
  for (let i = 0; i < heldRuns; i++) aggregate.add(lineOf(held, `${i}`));
  return aggregate.scenarios()[0];
}

test("one undecided run in ten is a remark once small and large runs near it have held", async () => {
  const hard = (entriesMax, fields) => totals({ model: undefined, checks: [givingUp(entriesMax)], ...fields });
  const { last: held } = await followed(hard(Infinity), { runSize: 7 });
  const { last: searched } = await followed(hard(200), { runSize: 40 });
  expect(searched.result.verdict).toBe("unknown");
  const { unknown, untested } = reportOf(searched, held, 9);
  expect(unknown).toBe(0);
  expect(Object.keys(untested.reasons)).toEqual(['hard: out of steps get() is unexplained (seed "undecided")']);
  expect(reportOf(searched, held, 8).unknown).toBe(1);
  for (const scenario of [
    hard(0, { checks: [givingUp(0, () => true)] }),
    hard(0, { checks: [givingUp(200, () => true)] }),
  ])
    expect(reportOf((await followed(scenario, { runSize: 40 })).last, held, 49).unknown).toBe(1);
});

test("a violation that needs many calls is proved without the unanswered ones", async () => {
  const check = (given) =>
    given.history.length > 250 && !hasUnanswered(given.history)
      ? invalidVerdict("hard", 1, ["wrong"])
      : givingUp(200).check(given);
  const { first, last } = await followed(totals({ model: undefined, checks: [{ name: "hard", check }] }), {
    runSize: 60,
  });
  expect([first.result.verdict, last.result.verdict]).toEqual(["unknown", "failed"]);
});
