/**
 * Notices a change in what campaigns spend their time on. It only draws inputs. tests/README.md says how to renew it.
 */
import { expect, test } from "vitest";
import { learnTiming } from "../../run/execute.ts";
import { fittedSettings } from "../../run/fitted/draws.ts";
import { costOf } from "../../run/fitted/sizes.ts";
import { patternsOf, resolveInput } from "../../run/resolve.ts";
import { toy } from "../../workloads/toys.fixture.ts";
import { committed, planted } from "./planted.fixture.ts";

const SYSTEMS = {
  store: () => planted("raft"),
  lock: () => planted("lease"),
  queue: async () => learnTiming(await toy("queue")),
};

/** The percentages that the manual promises. */
const SHARES = { small: 55, full: 20, long: 15, bulk: 10, withoutFaults: 5 };

const seeds = (count) => Array.from({ length: count }, (_, i) => `shares-${i}`);

/** For each name, its percentage of the runs' weights. */
function sharesOf(runs) {
  const sum = (some) => some.reduce((total, { weight }) => total + weight, 0);
  const shareOf = (name) => Math.round((100 * sum(runs.filter(({ names }) => names.includes(name)))) / sum(runs));
  const all = [...new Set(runs.flatMap(({ names }) => names))].sort();
  return Object.fromEntries(all.map((name) => [name, shareOf(name)]));
}

/** The classes of a run, and its predicted events. */
function classesOf(scenario, seed) {
  const { runSize, loadFactor, hasBulk, hasFaults, chaosUs } = fittedSettings(scenario, { seed }, false);
  const stretch = Math.max(1, chaosUs / scenario.settings.chaosUs.max);
  const load = hasBulk ? scenario.faults.classes.find(({ name }) => name === "bulk").cost.load : loadFactor;
  const ofFullSize = stretch > 1 ? "long" : "full";
  const ofSize = runSize < 100 ? "small" : ofFullSize;
  const names = [hasBulk ? "bulk" : ofSize, ...(hasFaults ? [] : ["withoutFaults"])];
  return { names, weight: costOf(scenario.faults.profile, runSize, load, stretch) };
}

function moved(before, now) {
  return Object.keys({ ...before, ...now }).flatMap((name) => {
    const { [name]: was = 0 } = before;
    const { [name]: is = 0 } = now;
    const isGone = name in before && !(name in now);
    return isGone || Math.abs(is - was) > Math.max(2, was / 4) ? `${name}: ${was}% became ${is}%` : [];
  });
}

test.each(Object.keys(SYSTEMS))("no class or pattern of a %s has moved by a quarter", async (name) => {
  const scenario = await SYSTEMS[name]();
  const classes = sharesOf(seeds(3_000).map((seed) => classesOf(scenario, seed)));
  const plans = seeds(400).map((seed) => ({ names: patternsOf(scenario, seed).map((it) => it.name), weight: 1 }));
  const patterns = sharesOf(plans);
  const before = committed("shares.json", name, { classes, patterns });
  expect([...moved(before.classes, classes), ...moved(before.patterns, patterns)]).toEqual([]);
  for (const each of Object.keys(classes)) expect(classes[each], each).toBeGreaterThan(0.7 * SHARES[each]);
});

test("faults are aimed at the hosts and messages that only an action uses", async () => {
  const scenario = await planted("quorum");
  const faults = seeds(150).flatMap((seed) => resolveInput(scenario, { seed }).plan.faults);
  const ofAction = expect.arrayContaining(["seal", "locate"]);
  expect(faults.map(({ type }) => type)).toEqual(ofAction);
  expect(faults.map(({ when }) => when?.name)).toEqual(ofAction);
  for (const host of ["n4", "n5", "admin"]) expect(scenario.faults.profile.hosts[host].peers).not.toEqual([]);
});
