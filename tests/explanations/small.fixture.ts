/** A list on one server, and a function that explains a run with given calls and faults, and checks its rules. */
import { expect } from "vitest";
import { localBatchRunner } from "../../campaign/shrink/local-batch-runner.fixture.ts";
import { explainIn } from "../../explain/explain-run.ts";
import type { Recording } from "../../explain/reruns/recording.ts";
import { followWord } from "../../explain/story/focus/follow-word.ts";
import { wholeStory } from "../../explain/story/whole.ts";
import { execute } from "../../run/execute.ts";
import type { RunOutcome } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";
import { rpc } from "../../systems/kit/rpc.ts";
import { brokenRules } from "./rules.fixture.ts";

export const api = rpc(7000, ["add", "list", "ping"]);
export const call = (f: string, value: unknown, afterUs = 0) => ({ process: 0, afterUs, f, value });

export function explained(scenario: Scenario, calls: unknown[], faults: unknown[] = []) {
  const settings = { chaosUs: 1_000_000, latencyUs: 1000, isSteady: true, healing: "all" };
  return explainedInput(scenario, { seed: "1", settings, workload: calls, plan: { format: 1, faults } });
}

export async function explainedInput(scenario: Scenario, input) {
  const outcome = await execute(scenario, input, { isTracing: true });
  expect(outcome.result.verdict, JSON.stringify(outcome.result.properties)).toBe("failed");
  const run = { outcome, scenario, execute, as: { scenario: { name: scenario.name, file: null } } };
  const traced: RunOutcome[] = [];
  let recording!: Recording;
  const options = {
    signal: new AbortController().signal,
    onTraced: (each: RunOutcome) => traced.push(each),
    onRecorded: (each) => (recording = each),
  };
  const { story, effort } = (await explainIn(localBatchRunner(execute, scenario), run, options))!;
  const text = story.map(({ text, step }) => (step?.mark ? `${text} <- ${step.mark}` : text)).join("\n");
  expect(traced[0]!.result.digest).toBe(outcome.result.digest);
  expect(brokenRules(story, traced[0]!)).toEqual([]);
  const brokenWithout = (part: string): string =>
    `${brokenRules(
      story.filter(({ text }) => !text.includes(part)),
      traced[0]!,
    )}`;
  const follow = followWord(recording, wholeStory(recording));
  return { text, story, recording, follow, effort, brokenWithout, events: outcome.result.events };
}

export function store(host): void {
  const items: string[] = [];
  api.serve(host, { add: (item) => void items.push(item), list: () => items, ping: () => {} });
}

async function watcher(host): Promise<void> {
  const { ping } = api.client(host, "n1");
  for (let round = 1; ; round++) {
    await host.timers.sleep(30_000);
    await ping(round).catch(() => {});
    host.observe("watcher", () => ({ round }));
  }
}

export const list = {
  servers: { n1: store, n2: watcher },
  participants: 1,
  participant: (host) => ({ ...api.client(host, "n1") }),
  writes: { add: (_, { unique }) => [`i${unique}`] },
  reads: { list: () => [] },
  assert(_, [{ result }]) {
    if (result.indexOf("i70") !== result.lastIndexOf("i70")) throw new Error("i70 is in the list twice");
  },
};
