import { expect, it } from "vitest";
import { NameMonitor } from "./name-monitor.ts";
import { sentencesOf } from "./shorthand.fixture.ts";

it("rejects a name that is given twice, by another boot or by the same", () => {
  const monitor = new NameMonitor();
  monitor.given("request c1/1", "boot 1 of c1");
  monitor.given("request c1/2", "boot 1 of c1");
  monitor.given("update c1/1", "boot 1 of c1");
  expect(monitor.violations).toEqual([]);
  monitor.given("request c1/1", "boot 2 of c1");
  monitor.given("request c1/2", "boot 1 of c1");
  expect(sentencesOf(monitor)).toEqual([
    "boot 2 of c1 reused the id of request c1/1, which boot 1 of c1 had already issued.",
    "boot 1 of c1 reused the id of request c1/2, which boot 1 of c1 had already issued.",
  ]);
});

it("rejects an update without a request of its own", () => {
  const monitor = new NameMonitor();
  monitor.given("request c1/1", "boot 1 of c1");
  monitor.used("request c1/1", "n1");
  expect(monitor.violations).toEqual([]);
  monitor.used("request c1/1", "n2");
  monitor.used("request c1/2", "n2");
  expect(sentencesOf(monitor)).toEqual([
    "n2 made an update for request c1/1, which had already been executed.",
    "n2 made an update for request c1/2, which nobody issued.",
  ]);
});
