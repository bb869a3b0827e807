import { expect, test } from "vitest";
import { Series } from "./series.ts";

test("the tallest bar is the highest mean, in as many columns as there are", () => {
  const series = new Series();
  for (const value of [0, 1, 2, 7]) series.add(value);
  expect(series.draw(80)).toEqual({ bars: "▁▂▃█", max: 7 });
  expect(series.draw(2)).toEqual({ bars: "▂█", max: 4.5 });
});

test("a long campaign keeps its shape", () => {
  const series = new Series();
  for (let i = 0; i < 100_000; i++) series.add(i < 50_000 ? 10 : 20, 10);
  const { bars, max } = series.draw(40);
  expect(max).toBe(2);
  expect(bars).toMatch(/^▅+▇?█+$/);
  expect(bars.length).toBeLessThanOrEqual(40);
  expect(Math.abs(bars.indexOf("█") - bars.length / 2)).toBeLessThan(bars.length / 8);
});
