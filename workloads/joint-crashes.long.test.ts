/** Joint crashes show a server's late sync, which surviving participants would repair. A correct server holds. */
import { expect, test } from "vitest";
import { openJournal, rpc } from "../index.ts";
import { learnTiming, run } from "../run/execute.ts";
import { resolveInput } from "../run/resolve.ts";
import { replicas } from "./index.ts";

const api = rpc(7000, ["merge"]);

const serverWith = (bug) => async (host) => {
  const items = new Set();
  const apply = (added) => added.map((item) => items.add(item));
  const journal = await openJournal(host, { apply, snapshot: () => [[...items]] });
  api.serve(host, {
    async merge(theirs) {
      const added = theirs.filter((item) => !items.has(item));
      const store = () => (added.length > 0 ? journal.append(added) : Promise.resolve());
      if (bug === "does not wait for its sync") host.spawn("store", store);
      else if (bug === "writes a second later") host.timers.after(1_000_000, () => host.spawn("store", store));
      else await store();
      return [...items];
    },
  });
};

/** Keeps its items only in memory, and sends them all twice a second. */
function participant(host) {
  const [items, client] = [new Set(), api.client(host, "n1")];
  const merge = async () => (await client.merge([...items])).map((item) => items.add(item));
  host.spawn("merge", async () => {
    for (; ; await host.timers.sleep(500_000)) await merge().catch(() => {});
  });
  return { edit: (item) => items.add(item) && merge(), read: () => items };
}

const FAULTS = { also: { servers: ["kill", "power-loss"] } };
const toy = (bug, options = {}) =>
  learnTiming(replicas({ server: serverWith(bug), participant, guarantee: "durable", faults: FAULTS, ...options }));
const SEEDS = Array.from({ length: 20 }, (_, i) => `${i + 1}`);
/** The endings crash all hosts too, and would find the same bugs. */
const NO_ENDINGS = { hasColdStart: false, endsSuddenly: false };

async function failuresOf(subject, settings) {
  const reasons = [];
  for (const seed of SEEDS) {
    const { properties } = await run(subject, { seed, settings });
    reasons.push(...properties.filter(({ verdict }) => verdict === "invalid").map(({ reason }) => reason));
  }
  return reasons;
}

test.each(["does not wait for its sync", "writes a second later"])("they show a server that %s", async (bug) => {
  const subject = await toy(bug);
  const found = await failuresOf(subject, { ...NO_ENDINGS, hasJointCrashes: true });
  const usual = await failuresOf(subject, { ...NO_ENDINGS, hasJointCrashes: false });
  for (const reason of found) expect(reason).toContain("is on no replica");
  expect(found.length).toBeGreaterThan(2 * usual.length + 2);
});

test("a correct server holds, and so does a late write that the guarantee allows", async () => {
  expect(await failuresOf(await toy(null), { hasJointCrashes: true })).toEqual([]);
  const bounded = await toy("writes a second later", { guarantee: undefined, durableAfterUs: 5_000_000 });
  expect(await failuresOf(bounded, { hasJointCrashes: true })).toEqual([]);
});

test("they use only the faults that the test allows", async () => {
  const crashesOf = async (options) => {
    const subject = await toy(null, options);
    const faults = SEEDS.flatMap((seed) => resolveInput(subject, { seed }).plan.faults);
    const joint = faults.filter(({ layer, kind }) => layer === "joint-crashes" && kind !== "disk-slow");
    return [...new Set(joint.map(({ kind, hosts }) => `${kind} ${hosts}`))].sort();
  };
  expect(await crashesOf({})).toEqual(["kill c1,c2,c3", "power-loss n1"]);
  expect(await crashesOf({ faults: { except: ["power-loss"] } })).toEqual(["kill c1,c2,c3", "kill n1"]);
  expect(await crashesOf({ faults: { except: ["kill", "power-loss"] } })).toEqual([]);
  expect(await crashesOf({ faults: { ...FAULTS, participants: ["pause"] } })).toEqual([]);
  expect(await crashesOf({ guarantee: "convergent" })).toEqual([]);
});
