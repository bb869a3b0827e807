import { expect, test } from "vitest";
import { execute } from "../../../run/execute.ts";
import { scenario } from "../../../run/scenario.ts";
import { jsonCodec } from "../../../systems/kit/json-codec.ts";
import { falseSentences } from "../../../tests/explanations/sentences.fixture.ts";
import { record } from "../../reruns/recording.ts";
import { draftOf } from "../story.ts";

/** n1 offers a new job every 70 ms, and resends the first open one every 300 ms. n2 takes only the first two jobs. */
async function storyWith(ballast: number): Promise<string> {
  const n1 = (host) => {
    const state = { offered: 0, done: 0, open: {}, ballast: Array(ballast).fill(0) };
    host.observe("state", () => state);
    const socket = host.net.open({ port: 1, codec: jsonCodec(), onMessage: () => state.done++ });
    const offer = (job) => socket.send({ host: "n2", port: 1 }, { type: "offer", job });
    const every = (us, act) => host.timers.after(us, () => [act(), every(us, act)]);
    every(70_000, () => offer(++state.offered));
    every(300_000, () => offer(state.done + 1));
    state.open["t1.1"] = { job: 3 };
  };
  const n2 = (host) => {
    const onMessage = ({ job }, from) => void (job <= 2 && socket.send(from, { type: "done", job }));
    const socket = host.net.open({ port: 1, codec: jsonCodec(), onMessage });
  };
  const subject = scenario({
    name: "jobs",
    title: "jobs",
    faults: { kinds: [] },
    nodeNames: ["n1", "n2"],
    node: (name) => ({ n1, n2 })[name],
    watch: () => ({ eventually: [{ name: "ends", withinUs: 5_000_000, pending: () => "jobs are open" }] }),
  });
  const input = { seed: "1", settings: { chaosUs: 100_000, latencyUs: 500, hasFaults: false, isSteady: true } };
  const traced = (variant) => execute(variant, input, { isTracing: true, isTracingContents: true });
  const recording = await record(traced, subject, new Set(), 0);
  const story = draftOf(recording, subject);
  expect(falseSentences(story, recording.outcome)).toEqual([]);
  return story.map(({ part, text, step }) => `${part}: ${text}${step?.mark ? ` <- ${step.mark}` : ""}`).join("\n");
}

test("a stall has its retry, the host that ignores it, and the last change that does not repeat", async () => {
  const text = await storyWith(0);
  expect(text).toMatch(/^loop: n1 sends .*"job":3\} to n2 \(\d+ times since .*; n2 sends nothing on receiving them\)/m);
  expect(text).toMatch(/^loop: n1 sends .*"job":\d\d\} to n2 \(\d+ like it .* nothing on receiving the last \d+\)/m);
  expect(text).toMatch(/^step: n1 gets done from n2, and changes: done 1→2 <- last progress of n1$/m);
  expect(text).toMatch(/^end: n1: offered \d+, done 2, open\["t1\.1"\]\.job 3, ballast \[\]$/m);
});

test("the changes of a large state, which is read less often, are attributed to no event", async () => {
  const text = await storyWith(20_000);
  expect(text).not.toMatch(/^loop: .*change|last progress|changes: offered/m);
  expect(text).toMatch(/^loop: n1 sends .*"job":3\}/m);
});
