/** What the newest edition adds, and that it loses nothing of the one before. */
import { expect, test } from "vitest";
import { echo, never, outcomeOf, QUICK, SECOND } from "../run/calls/calls.fixture.ts";
import { EDITIONS, editionOf } from "./editions.ts";
import { keyValue, queue } from "./index.ts";

test("each edition keeps the checks of the one before, and an older repro gets the older record", () => {
  const all = Object.values(EDITIONS);
  for (const [i, later] of all.slice(1).entries())
    expect(later).toMatchObject(Object.fromEntries(Object.entries(all[i]).filter(([, value]) => value === true)));
  expect(editionOf({ edition: "0.10" }, { hasEdition09: true, hasEdition010: false })).toBe(EDITIONS["0.9"]);
});

test("a library is called as soon as it has been created", async () => {
  const participant = (host) => {
    let entries = null;
    host.timers.after(1, () => void (entries = []));
    return { call: (value) => entries.push(value) };
  };
  const scenario = echo(never, { edition: "0.10", participant });
  expect((await outcomeOf(scenario, [], { startsOnDemand: false })).verdict).toBe("held");
  expect((await outcomeOf(scenario, [], { startsOnDemand: true })).kinds[0]).toMatch(/^calls-succeed.*TypeError/);
});

test("the start excuses no error that the language throws for a wrong value", async () => {
  const participant = (host) => {
    let entries = null;
    host.timers.after(1, () => void (entries = {}));
    return { call: () => Object.keys(entries).length };
  };
  const { kinds } = await outcomeOf(echo(never, { edition: "0.10", participant }), [], { startsOnDemand: true });
  expect(kinds[0]).toMatch(/^calls-succeed.*TypeError/);
});

test("participants that must run without calls, and earlier editions, start at their boot", () => {
  const library = { edition: "0.10", participant: () => ({}), participants: 1 };
  const has = (scenario) => "startsOnDemand" in scenario.settings;
  const others = [queue(library), keyValue({ ...library, participants: 3 }), keyValue({ ...library, edition: "0.9" })];
  expect([keyValue(library), ...others].map(has)).toEqual([true, false, false, false]);
});

test("repeatsOnlyAfterFaults fails a visibility timeout that is shorter than a job, until the first fault", async () => {
  const participant = (host) => {
    let handle = null;
    const enqueue = (job) => {
      const timer = host.timers.after(SECOND / 10, () => void handle(job));
      void handle(job).then(() => timer.cancel());
    };
    return { enqueue, work: (given) => void (handle = given) };
  };
  const outcomeWith = (more, faults = []) =>
    outcomeOf(queue({ ...QUICK, edition: "0.10", participants: 1, participant, ...more }), faults);
  const strict = { repeatsOnlyAfterFaults: true };
  expect((await outcomeWith({})).verdict).toBe("held");
  expect((await outcomeWith(strict)).kinds).toEqual(["at-least-once: a job was handled twice without any fault"]);
  expect((await outcomeWith(strict, [{ kind: "pause", hosts: ["n1"], atUs: 1_000, forUs: 1_000 }])).kinds).toEqual([]);
});
