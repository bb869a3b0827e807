/** Explanations of many failures state nothing that their traces contradict. */
import { expect, test } from "vitest";
import { selectScenarios } from "../../campaign/catalog.ts";
import { explain } from "../reruns/explain.ts";
import { kindsIn, type Recording, record } from "../reruns/recording.ts";
import { inputWithout, suspectsOf } from "../reruns/without.ts";
import { localBatchRunner } from "../../campaign/shrink/local-batch-runner.fixture.ts";
import { satisfies } from "../../run/named-checks.ts";
import { execute } from "../../run/execute.ts";
import type { RunInput } from "../../run/result.ts";
import { type Scenario, scenario } from "../../run/scenario.ts";
import { guest, guestClient } from "../../servers/index.ts";
import { sweep } from "../../tests/sweep.ts";
import { FAULTY, SEEDS_MAX, toy } from "../../workloads/toys.fixture.ts";
import { failingIn } from "../explain-run.ts";
import { showLines } from "../../cli/report/show.ts";
import { claimsOf } from "./claims.fixture.ts";
import { storyOf } from "./story.ts";
import { linesOf } from "./lines/lines.ts";

const one = { kind: "choice", of: [1], about: "one" } as const;
const talks = scenario({
  name: "talks",
  title: "an edit that is never sent",
  settings: { nodes: one, clients: one },
  node: () => guest("./fixtures/talks.cjs"),
  client: guestClient("./fixtures/talks.cjs"),
  operations: () => ["first", "second"].map((value) => ({ process: 0, afterUs: 300_000, f: "add", value })),
  finalOperations: () => [{ process: 0, afterUs: 0, f: "read", value: null }],
  faults: { kinds: ["pause", "reset", "partition"] },
  checks: [satisfies("final-set")],
});

/** The selected steps and all steps of a run, without reruns; null if it does not fail. */
async function told(subject: Scenario, input: RunInput) {
  if (failingIn(await execute(subject, input)) === null) return null;
  const outcome = await execute(subject, input, { isTracing: true });
  const failing = failingIn(outcome)!;
  const recorded = (each: RunInput) =>
    record(
      (variant) => execute(variant, each, { isTracing: true, isTracingContents: true }),
      subject,
      kindsIn(outcome),
    );
  const recording = await recorded(outcome.result.input);
  expect(recording.outcome.result.digest).toBe(outcome.result.digest);
  const as = { scenario: { name: subject.name, file: null } };
  const explanation = (await explain(
    localBatchRunner(execute, subject),
    { scenario: subject, as, failing, trace: outcome.trace },
    { costMax: 1 },
  ))!;
  const contrasts = [];
  for (const suspect of suspectsOf(explanation, outcome).slice(0, sweep(1, 3)))
    contrasts.push({ suspect, recording: await recorded(inputWithout(failing, suspect)) });
  const [story, all] = [false, true].map((isAll) => storyOf(explanation, recording, contrasts, subject, isAll));
  const claims = [story, all.slice(0, sweep(150, 600))].flatMap((lines) => claimsOf(lines, recording));
  expect(claims.filter(({ isTrue }) => !isTrue)).toEqual([]);
  return { recording, story, all, sorts: claims.map(({ sort }) => sort) };
}

/** One explanation may lack a sort of claim, so this goes on until it has checked all that are wanted. */
async function expectClaims(subject: Scenario, wanted: readonly string[]): Promise<void> {
  const sorts: string[][] = [];
  const isEnough = () => sorts.length >= sweep(1, 5) && wanted.every((sort) => sorts.flat().includes(sort));
  for (let seed = 1; seed <= SEEDS_MAX && !isEnough(); seed++) {
    const found = await told(subject, { seed: `${seed}` });
    if (found !== null) sorts.push(found.sorts);
  }
  expect([...new Set(sorts.flat())]).toEqual(expect.arrayContaining([...wanted]));
}

test.each(["lesson-stale-read", "lesson-early-ack-log", "lesson-wall-clock-lock", "lesson-unfenced-lock"])(
  "the claims about %s are true",
  async (name) => {
    const [{ scenario }] = await selectScenarios({ arguments: [name] });
    await expectClaims(scenario, ["time", "host", "message"]);
  },
);

test.each(FAULTY)("the claims about a toy for %s that %s are true", async (workload, bug, edit) => {
  const callsServer = bug !== "uses its own clock";
  await expectClaims(await toy(workload, edit), ["time", "host", ...(callsServer ? ["message"] : [])]);
});

test("frames and datagrams are shown as they were sent", async () => {
  const { all, story, recording } = (await told(talks, { seed: "1", settings: { hasFaults: false } }))!;
  expect(all.map(({ text }) => text)).toEqual(
    expect.arrayContaining(
      ["c1 connects to n1:8080", 'sends {"type":"heartbeat"} to n1', 'sends {"type":"add"} to n1'].map((text) =>
        expect.stringContaining(text),
      ),
    ),
  );
  expect(story.map(({ text }) => text).join("\n")).toContain('sends {"type":"edit","value":"first"} to n1');
  expect(showLines(recording.outcome, { hosts: ["n1"], types: ["add"], only: [] })).toHaveLength(2);
  const lie = all.find(({ text }) => text.includes("sends {"))!;
  expect(claimsOf([{ ...lie, text: "c1 sends add second to n1" }], recording).at(-1)).toMatchObject({ isTrue: false });
  await expectClaims(talks, ["message"]);
});

test("the time of a late reply is not given as that of its request", () => {
  const write = (event: number, host: string, to: string, texts: object) => {
    const data = { to, port: 1, peerPort: 1, position: 1, ...texts };
    return { event, timeUs: event * 200_000, host, action: "net.write", data, cause: 0 };
  };
  const trace = [write(1, "c1", "db", { requests: ["BLPOP q"] }), write(2, "db", "c1", { responses: ["job"] })];
  const read = { ...trace[0], host: "db", action: "net.data", data: { peer: "c1", port: 1, peerPort: 1, position: 1 } };
  const recording = { outcome: { trace: trace.toSpliced(1, 0, read as never) }, reports: [] } as unknown as Recording;
  const { words, event, timeUs } = linesOf(recording, { values: [] })[0]!;
  const text = words();
  const isTrue = (said: string) =>
    claimsOf([{ part: "step", text: said, step: { event, timeUs, mark: "" } }], recording).every((each) => each.isTrue);
  expect(text).toBe("c1 to db: BLPOP q -> job (the reply is sent at 400.000 ms)");
  expect([text, text.replace("the reply is ", "")].map(isTrue)).toEqual([true, false]);
});

test("a trigger matches a datagram by its field type, and by udp", async () => {
  const pausedUs = async (name: string, count: number) => {
    const plan = {
      format: 1,
      faults: [{ kind: "pause", hosts: ["n1"], when: { on: "message", name, count }, forUs: 1000 }],
    };
    const { trace } = await execute(talks, { seed: "1", settings: { chaosUs: 2_000_000 }, plan }, { isTracing: true });
    return trace.find(({ action }) => action === "host.pause")?.timeUs;
  };
  expect(await pausedUs("add", 2)).toBeGreaterThan(600_000);
  expect(await pausedUs("add", 2)).toBe(await pausedUs("udp", 2));
  expect(await pausedUs("vote", 1)).toBeUndefined();
});
