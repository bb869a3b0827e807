import { describe, expect, it } from "vitest";
import { run } from "../run/execute.ts";
import { extended } from "../run/scenario-extension.ts";
import { scenario } from "../run/scenario.ts";
import { olderSettings, resolveSettings } from "../run/settings.ts";
import type { Knob } from "../systems/kit/knob.ts";
import { lowering } from "./knobs.ts";

const QUEUE_MAX: Knob = { value: 1_000 };
const CACHE_MAX: Knob = { value: 64 };

function subject(onBoot: () => void = () => {}) {
  const knobs = lowering({
    queueMax: { knob: QUEUE_MAX, to: [1, 3], about: "length of the queue" },
    cacheMax: { knob: CACHE_MAX, to: [2], oneIn: 0, about: "size of the cache" },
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
    expect(result.input.settings).toMatchObject({ queueMax: 3, cacheMax: 64 });
    expect(QUEUE_MAX.value).toBe(1_000);
  });

  it("restores the production value after a run that has failed", async () => {
    const failing = subject(() => {
      throw new Error("broken");
    });
    expect((await run(failing, { seed: "1", settings: { cacheMax: 2 } })).verdict).not.toBe("held");
    expect(CACHE_MAX.value).toBe(64);
  });

  it("draws each value, but none for a knob that only goals lower", () => {
    const drawn = Array.from({ length: 40 }, (_, seed) => resolveSettings(subject(), String(seed), {}));
    expect(new Set(drawn.map((each) => each["queueMax"]))).toEqual(new Set([1, 3, 1_000]));
    expect(new Set(drawn.map((each) => each["cacheMax"]))).toEqual(new Set([64]));
  });

  it("runs a repro that is older than the knob with the production value", () => {
    expect(olderSettings(subject())).toMatchObject({ queueMax: 1_000, cacheMax: 64 });
  });
});
