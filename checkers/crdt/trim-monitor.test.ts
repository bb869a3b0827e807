import { expect, it } from "vitest";
import { sentencesOf, held } from "./shorthand.fixture.ts";
import { TrimMonitor } from "./trim-monitor.ts";

const a1 = { actor: "a", counter: 1 };
const b1 = { actor: "b", counter: 1 };

it("rejects an update at a time that somebody has trimmed", () => {
  const monitor = new TrimMonitor();
  monitor.made("a", a1, 3);
  monitor.observe("c", held("a1"), 3);
  monitor.made("b", { actor: "b", counter: 2 }, 4);
  expect(monitor.violations).toEqual([]);
  monitor.made("b", b1, 3);
  expect(sentencesOf(monitor)).toEqual(["b made b/1 at time 3, when c had trimmed up to 3."]);
});

it("rejects what a trimming has left out, once anybody holds it", () => {
  const monitor = new TrimMonitor();
  monitor.made("a", a1, 1);
  monitor.made("b", b1, 2);
  monitor.observe("c", held("a1"), 2);
  monitor.observe("a", held("a1"), 0); // the update of b may be lost for ever
  expect(monitor.violations).toEqual([]);
  monitor.observe("a", held("a1 b1"), 2);
  expect(sentencesOf(monitor)).toEqual(["a holds b/1 of time 2, but c trimmed up to 2 without it."]);
});
