import { expect, test } from "vitest";
import { Random } from "../../sim/random.ts";
import { SortedKeys } from "./sorted-keys.ts";

test("ranges equal those of a sorted list while the set grows over many blocks and empties again", () => {
  const random = new Random("1", "sorted-keys");
  const [keys, model] = [new SortedKeys(), new Set<string>()];
  const draw = (): string => String(random.below(4_000));
  const compare = (): void => {
    const [from, to, limit] = [draw(), draw(), random.pick([0, 1, 700, Infinity])];
    const sorted = [...model].sort();
    expect(keys.all.join()).toBe(sorted.join());
    expect(keys.from(from).join()).toBe(sorted.filter((key) => key >= from).join());
    const inside = sorted.filter((key) => key >= from && key < to);
    expect(keys.between(from, to, limit).join()).toBe(inside.slice(0, limit).join());
  };
  for (const addsPerMillion of [900_000, 0, 0, 0, 0, 500_000]) {
    for (let step = 1; step <= 8_000; step++) {
      const key = draw();
      const verb = random.chance(addsPerMillion) ? "add" : "delete";
      for (const set of [keys, model]) set[verb](key);
      if (step % 1_000 === 0) compare();
    }
  }
  expect(model.size).toBeGreaterThan(1_000);
});
