/** What disks must hold when replicas speak about them. */
import { expect, it } from "vitest";
import { type DiskImage, DiskMonitor, type DiskState } from "./disk-monitor.ts";
import { held, sentencesOf } from "./shorthand.fixture.ts";

const disk = (holds: string, states: readonly DiskState[] = []): DiskImage => ({ holds: held(holds), states });
const state = (holds: string, hash: string, key = ""): DiskState => ({ key, holds: held(holds), state: hash });

it("rejects what a replica claims and its disk lacks", () => {
  const monitor = new DiskMonitor();
  monitor.claimed("a", "acknowledged", held("a2 b1"), disk("a2 b3"));
  expect(monitor.violations).toEqual([]);
  monitor.claimed("a", "acknowledged", held("a3 b1"), disk("a2 b1"));
  monitor.claimed("a", "counts as durable", held("a2 b1"), disk("a2"));
  expect(sentencesOf(monitor)).toEqual([
    "a acknowledged a/3, which its disk does not hold durably.",
    "a counts as durable b/1, which its disk does not hold durably.",
  ]);
});

it("rejects copies that are on fewer disks than were promised; a harmed disk may have had one", () => {
  const monitor = new DiskMonitor();
  const a1 = { actor: "a", counter: 1 };
  monitor.copied("a", a1, 2, [disk("a1"), null, disk("b1")]);
  expect(monitor.violations).toEqual([]);
  monitor.copied("a", a1, 2, [disk("a1"), disk("b1")]);
  monitor.copied("a", a1, 1, [disk("")]);
  expect(sentencesOf(monitor)).toEqual([
    "a acknowledged a/1 with 2 copies, but 1 other disk holds it durably.",
    "a acknowledged a/1 with 1 copies, but 0 other disks hold it durably.",
  ]);
});

it("rejects a stored state that names other contents than it had in memory", () => {
  const monitor = new DiskMonitor();
  monitor.reached(state("a1", "one"));
  monitor.reached(state("a2", "two"));
  monitor.reached(state("a2", "of k", "k"));
  monitor.stored("a", disk("a2", [state("a1", "one"), state("a2", "two"), state("a2", "of k", "k")]));
  expect(monitor.violations).toEqual([]);
  monitor.stored("b", disk("a2", [state("a2", "one")]));
  monitor.stored("b", disk("a2", [state("a2", "two", "k")]));
  expect(sentencesOf(monitor)).toEqual([
    "The disk of b holds a state that no replica had when it contained a/1-2.",
    "The disk of b holds a state of k that no replica had when it contained a/1-2.",
  ]);
});
