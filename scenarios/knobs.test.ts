import { describe, expect, it } from "vitest";
import { run } from "../run/execute.ts";
import { extended } from "../run/scenario-extension.ts";
import { scenario } from "../run/scenario.ts";
import { olderSettings, resolveSettings } from "../run/settings.ts";
import type { Knob } from "../systems/kit/knob.ts";
import { low, lowering } from "./knobs.ts";

const QUEUE_MAX: Knob = { value: 1_000 };
const CACHE_MAX: Knob = { value: 64 };

function subject(onBoot: () => void = () => {}) {
  const knobs = lowering({
    queueMax: low(QUEUE_MAX, [1, 3], "length of the queue"),
    cacheMax: low(CACHE_MAX, [2], "size of the cache", 1),
  });
  return scenario(extended({ name: "knobs", title: "knobs", node: () => onBoot, faults: { kinds: [] } }, [knobs]));
}

describe("lowering", () => {
  it("gives each host the value of the setting, records it, and restores the production value", async () => {
    const seen = new Set<number>();
    const result = await run(
      subject(() => seen.add(QUEUE_MAX.value)),
      { seed: "1", settings: { queueMax: 3 } },
    );
    expect([...seen]).toEqual([3]);
    expect(result.input.settings).toMatchObject({ queueMax: 3, cacheMax: 2 });
    expect(QUEUE_MAX.value).toBe(1_000);
  });

  it("restores the production value after a run that has failed", async () => {
    const failing = subject(() => {
      throw new Error("broken");
    });
    expect((await run(failing, { seed: "1", settings: { cacheMax: 2 } })).verdict).not.toBe("held");
    expect(CACHE_MAX.value).toBe(64);
  });

  it("gives each of several runs that are started at once its own value", async () => {
    const seen: number[] = [];
    const one = subject(() => seen.push(QUEUE_MAX.value));
    const values = [3, 1, 1_000];
    await Promise.all(values.map((queueMax) => run(one, { seed: "1", settings: { queueMax, nodes: 1 } })));
    expect(seen).toEqual(values);
  });

  it.each([
    [subject().settings, 2],
    [{}, 64],
  ])("restores the production value after a scenario that borrows only `watch`", async (settings, value) => {
    const seen = new Set<number>();
    const node = () => () => void seen.add(CACHE_MAX.value);
    const { watch, faults } = subject();
    await run(scenario({ name: "borrower", title: "borrower", settings, node, watch, faults }), { seed: "1" });
    expect([...seen, CACHE_MAX.value]).toEqual([value, 64]);
  });

  it("draws each value, but never the production value of a knob that every run lowers", () => {
    const drawn = Array.from({ length: 40 }, (_, seed) => resolveSettings(subject(), String(seed), {}));
    expect(new Set(drawn.map((each) => each["queueMax"]))).toEqual(new Set([1, 3, 1_000]));
    expect(new Set(drawn.map((each) => each["cacheMax"]))).toEqual(new Set([2]));
  });

  it("runs a repro that is older than the knob with the production value", () => {
    expect(olderSettings(subject())).toMatchObject({ queueMax: 1_000, cacheMax: 64 });
  });
});
