import { expect, test } from "vitest";
import { execute } from "../../run/execute.ts";
import { type Scenario, scenario } from "../../run/scenario.ts";
import { validVerdict } from "../../run/checks.ts";
import { FATE_LOST } from "../../sim/fates.ts";
import { jsonCodec } from "../../systems/kit/json-codec.ts";
import { kindsOf } from "../failures/signature.ts";
import { failingOf } from "./failing.ts";
import { detailsOf, localBatchRunner } from "./local-batch-runner.fixture.ts";
import { singleMessages } from "./messages.ts";
import { type Shrunk, shrink } from "./shrink.ts";

/** n1 sends a tick every 10 ms; at 600 ms n2 must have one of those that it waits for. */
function ticks(awaited: readonly number[]): Scenario {
  return scenario({
    name: "ticks",
    title: "t",
    settings: { nodes: { kind: "choice", of: [2], about: "a" } },
    faults: { kinds: ["partition", "hold", "loss", "delay"] },
    node: (name) => async (host) => {
      const seen = new Set<number>();
      const codec = jsonCodec<{ type: "tick"; n: number }>();
      const socket = host.net.open({ port: 1, codec, onMessage: ({ n }) => void seen.add(n) });
      for (let n = 0; n < 60; n++) {
        if (name === "n1") socket.send({ host: "n2", port: 1 }, { type: "tick", n });
        await host.timers.sleep(10_000);
      }
      const isInTime = name === "n1" || awaited.some((n) => seen.has(n));
      await host.timers.sleep(300_000);
      host.always(isInTime, "in-time");
    },
    client: () => ({ invoke: async () => ({ type: "ok" }) }),
    operations: () => [],
    checks: [{ name: "none", check: () => validVerdict("none", 1) }],
  });
}

const inputWith = (fault: object) => ({
  seed: "1",
  settings: { isSteady: true, latencyUs: 1000 },
  plan: { format: 1, faults: [{ atUs: 300_000, forUs: 400_000, links: ["n1>n2"], ...fault }] },
});
const LOSS = { kind: "loss", perMillion: 1_000_000 };

async function shrunk(subject: Scenario, fault: object, { workers = 1, attemptsMax = 1000 } = {}): Promise<Shrunk> {
  const details = await detailsOf(execute, subject, inputWith(fault));
  const batchRunner = localBatchRunner(execute, subject, workers);
  const as = { scenario: { name: "x", file: null } };
  return shrink(batchRunner, as, failingOf(details)!, kindsOf(details), { pass: singleMessages, attemptsMax });
}

test("a fault gives way to the messages whose loss matters, with any number of workers", async () => {
  const one = await shrunk(ticks([40, 51]), LOSS);
  expect(one.smallest.input.choices).toEqual([40, 51].map((n) => ({ at: `net/n1>n2#${n}:26`, bits: FATE_LOST })));
  expect(one.record.after).toMatchObject({ faults: 0, messages: 2 });
  expect(await shrunk(ticks([40, 51]), LOSS, { workers: 3 })).toEqual(one);
});

test("a message that was held back arrives when it did", async () => {
  const { input } = (await shrunk(ticks([40]), { kind: "hold" })).smallest;
  expect(input.plan.faults).toEqual([]);
  const { trace } = await execute(ticks([40]), input, { isTracing: true });
  const ofTick = trace.filter(({ data }) => data?.["ordinal"] === 40);
  expect(ofTick.map(({ action }) => action)).toEqual(["net.send", "net.late", "net.deliver"]);
  expect(ofTick.at(-1)!.timeUs).toBe(700_000);
});

test.each([
  [{ kind: "delay", shape: "constant", meanUs: 250_000 }, 251_000],
  [{ kind: "hold", forUs: 1_000_000 }, FATE_LOST],
])("%j leaves the one message that is not in time", async (fault, bits) => {
  const { input } = (await shrunk(ticks([40]), fault)).smallest;
  expect([input.plan.faults, input.choices]).toEqual([[], [{ at: "net/n1>n2#40:26", bits }]]);
});

test.each([
  ["the failure needs many of its messages", [40, 41, 42], 1000],
  ["the search ends before few are left", [40], 3],
])("the fault stays when %s", async (_why, awaited, attemptsMax) => {
  const { input } = (await shrunk(ticks(awaited), LOSS, { attemptsMax })).smallest;
  expect([input.plan.faults.length, input.choices]).toEqual([1, []]);
});
