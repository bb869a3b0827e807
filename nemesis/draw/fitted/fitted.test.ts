/** What fitted plans promise, and that their chances come out as the record says. */
import { expect, test } from "vitest";
import { Random } from "../../../sim/random.ts";
import { sweep } from "../../../tests/sweep.ts";
import { CONDITIONS } from "./conditions.ts";
import { CHANCES } from "./chances.ts";
import { generatePlan } from "../generate.ts";
import { parsePlan } from "../../parse-plan.ts";

/** The shares need this many plans. What holds for each plan can do with fewer. */
const PLANS = 500;
const SOME_PLANS = sweep(100, PLANS);
const host = (peers, more) => ({
  timeoutsUs: [500_000, 8_000_000],
  points: [{ on: "message", name: "stream", gapUs: 50_000 }],
  ...{ peers, hasConnections: true, hasDatagrams: false, ...more },
});
const profile = {
  ...{ startUs: 600_000, operationUs: 5_000, isBusyAlone: true, chaosUs: { min: 20e6, max: 20e6 } },
  hosts: {
    db: host(["clients"], { hasDisk: true }),
    clients: host(["db"], { commands: ["GET > SET"], periods: [{ periodUs: 15e6, firstUs: 15.1e6 }] }),
  },
};
const stage = {
  nodes: ["db"],
  clients: ["c1", "c2"],
  groups: [],
  targets: ["holder"],
  startUs: 600_000,
  endUs: 20.6e6,
};
const ALL = ["kill", "pause", "partition", "reset", "blackhole", "delay", "hold", "disk-slow"];

function plans({ kinds = ALL, clientKinds = ALL, spared, conditions, isExtended, count = PLANS } = {}) {
  const fitting = {
    profile,
    busyUntilUs: stage.endUs,
    mayHarm: false,
    clientTargets: ["holder"],
    conditions,
    isExtended,
  };
  const options = { ...stage, kinds, clientKinds, spared, fitting };
  return Array.from({ length: count }, (_, seed) => generatePlan(new Random(`${seed}`, "plan"), options).faults);
}

const [usual, conditioned] = [plans(), plans({ conditions: CONDITIONS })];
const expectShare = (all, has, perMillion) =>
  expect(all.filter(has).length / all.length).toBeCloseTo(perMillion / 1e6, 1);
const isBurst = (faults) => faults.length >= 10 && faults.every(({ kind }) => kind === "kill");

const textsOf = (faults) => faults.map((each) => JSON.stringify(each));
const usualTexts = usual.map(textsOf);

test("bursts of crashes, triggers and offline hosts are as frequent as the record says", () => {
  expectShare(usual, isBurst, CHANCES.crashBurst);
  const sequences = usual.filter((faults) => !isBurst(faults));
  const delays = sequences.flat().filter(({ kind }) => kind === "delay");
  expectShare(delays, ({ when }) => when !== undefined, CHANCES.trafficTrigger * (1 - CHANCES.secondFault / 1e6));
  const partitions = sequences.flatMap((faults) =>
    faults.filter(({ kind, forUs }) => kind === "partition" && forUs < 8e6).map((fault) => ({ ...fault, faults })),
  );
  const isOffline = ({ atUs, faults }) => atUs && faults.some((each) => each.kind === "reset" && each.atUs === atUs);
  expectShare(partitions, isOffline, CHANCES.offline);
});

test.each([
  ["slow-storage", ({ minUs, kind }) => kind === "disk-slow" && minUs],
  ["refused-connections", ({ refuses }) => refuses],
  ["periodic-work", ({ atUs, forUs, when }) => when?.afterUs === 15.1e6 || (atUs < 15.1e6 && atUs + forUs > 15.1e6)],
  ["between-commands", ({ kind, when }) => when?.on === "command" || kind === "reset"],
  ["paused-role", ({ kind, hosts }) => kind === "pause" && hosts[0] === "holder"],
  ["silent-connections", ({ isSilent }) => isSilent],
  ["slow-resets", ({ kind }) => kind === "delay" || kind === "reset"],
])("%s is added to its share of plans, and moves no other fault", (name, isIts) => {
  const changed = plans({ conditions: [name] });
  const changedTexts = changed.map(textsOf);
  expect(usualTexts.flatMap((texts, i) => texts.filter((text) => !changedTexts[i].includes(text)))).toEqual([]);
  const added = changed.map((faults, i) => faults.filter((_, j) => !usualTexts[i].includes(changedTexts[i][j])));
  expectShare(added, (faults) => faults.length > 0, CHANCES.conditions[name]);
  expect(added.flat().every(isIts)).toBe(true);
});

test("some holds between commands just outlast a timeout, after a reset", () => {
  const plansOfHolds = conditioned.filter((faults) =>
    faults.some(({ kind, when }) => kind === "hold" && when?.on === "command"),
  );
  const isLate = ({ forUs, when }, faults) =>
    [500_000, 8_000_000].some((us) => forUs > us && forUs < 2 * us) &&
    faults.some(({ kind, atUs }) => kind === "reset" && atUs !== undefined && atUs === when?.afterUs);
  expect(plansOfHolds.length).toBeGreaterThan(20);
  expect(plansOfHolds.every((faults) => faults.some((each) => isLate(each, faults)))).toBe(true);
});

test("plans are valid, start after start-up, and use only the allowed kinds on hosts that are not spared", () => {
  const context = { hosts: ["db", "c1", "c2"], groups: [], targets: ["holder"], kinds: ALL };
  for (const faults of conditioned.slice(0, sweep(50, 200))) parsePlan({ format: 1, faults }, context);
  expect(conditioned.flat().every(({ atUs, when }) => (atUs ?? when.afterUs) >= stage.startUs)).toBe(true);
  const allowed = { kinds: ["pause"], clientKinds: ["reset", "kill"], spared: ["c2"] };
  const narrow = plans({ ...allowed, conditions: CONDITIONS, count: SOME_PLANS });
  const hits = narrow.flat().map(({ kind, hosts, when, refuses }) => {
    const [target] = hosts[0] === "trigger" ? [when.target] : hosts;
    return `${refuses ? "refusal" : kind} ${target}`;
  });
  expect([...new Set(hits)].sort()).toEqual(["kill c1", "kill holder", "pause db", "reset c1", "reset holder"]);
});

test("an extended run that may have no outage keeps its usual faults", () => {
  const calm = { kinds: ["loss"], clientKinds: ["loss"], count: SOME_PLANS };
  expect(plans({ ...calm, conditions: CONDITIONS, isExtended: true })).toEqual(plans(calm));
});
