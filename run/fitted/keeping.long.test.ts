/** The faults that a workload adds because of what its programs do. */
import { expect, test } from "vitest";
import { projects } from "../../runtime/guests/project.fixture.ts";
import { redisServer } from "../../runtime/guests/emulators.ts";
import { postgres } from "../../servers/index.ts";
import { compose } from "../compose/compose.ts";
import { keyValue, lock, uniqueIds, workload } from "../../workloads/index.ts";
import { learnTiming, run } from "../execute.ts";
import { resolveInput } from "../resolve.ts";

const project = projects();
const WATCHED = ["kill", "power-loss", "clock-step"];

/** A store in memory, with the code `start` at its top level, and `save` after each write. */
const store = (start, save = "") =>
  project({
    "main.js": `const fs = require("node:fs"); let values = {};
      ${start}
      exports.read = (key) => values[key];
      exports.write = async (key, value) => { values[key] = value; ${save} };`,
  });
const LOAD = 'if (fs.existsSync("/tmp/data")) values = JSON.parse(fs.readFileSync("/tmp/data", "utf8"));';
const replacing = (options) =>
  `fs.writeFileSync("/tmp/new", JSON.stringify(values), ${options}); fs.renameSync("/tmp/new", "/tmp/data");`;
const testOf = (participant, more) => keyValue({ participant, participants: 1, calls: 20, ...more });

async function addedTo(scenario) {
  const learned = await learnTiming(scenario);
  const faults = Array.from({ length: 60 }, (_, i) => resolveInput(learned, { seed: `${i}` }).plan.faults).flat();
  const added = faults.filter(({ kind }) => WATCHED.includes(kind));
  const found = (learned.faults.profile.trials ?? []).map(({ kind, text }) => `${kind}: ${text}`);
  return { kinds: WATCHED.filter((kind) => added.some((fault) => fault.kind === kind)), added, found };
}

const LOG = 'fs.appendFileSync("/tmp/log", value);';
const UNSYNCED = "untested: power losses of n1 (no file is synced)";
const LOSES = "untested: crashes of n1, whose data is lost at a restart (add durable: true)";
const gone = (file) =>
  `undecided: n1 wrote "${file}", but the data was gone after a restart (linearizable failed in a trial run)`;
/** A store whose data is only in the names of empty files, which it lists on demand. */
const inNames = project({
  "main.js": `const fs = require("node:fs"); fs.mkdirSync("/tmp/s", { recursive: true });
    const nameOf = (key) => fs.readdirSync("/tmp/s").find((name) => name.startsWith(key + "="));
    exports.read = (key) => nameOf(key)?.split("=")[1];
    exports.write = (key, value) => {
      const [old, next] = [nameOf(key), "/tmp/s/" + key + "=" + value];
      old ? fs.renameSync("/tmp/s/" + old, next) : fs.closeSync(fs.openSync(next, "w"));
    };`,
});

test.each([
  ["nothing", store(""), [], [LOSES]],
  ["data", store(LOAD, replacing("{}")), ["kill"], [UNSYNCED]],
  [
    "data that it saves after a delay",
    store(LOAD, `setTimeout(() => { ${replacing("{}")} }, 1000);`),
    ["kill"],
    [UNSYNCED],
  ],
  ["data in the names of files", inNames, ["kill"], [UNSYNCED]],
  ["synced data", store(LOAD, replacing("{ flush: true }")), ["kill", "power-loss"], []],
  ["data that it never loads", store("", replacing("{ flush: true }")), [], [gone("/tmp/data")]],
  [
    "a log that it reads back",
    store('fs.existsSync("/tmp/log") && fs.readFileSync("/tmp/log");', LOG),
    [],
    [gone("/tmp/log")],
  ],
])("a host that keeps %s", async (_, participant, kinds, found) => {
  expect(await addedTo(testOf(participant))).toMatchObject({ kinds: [...kinds, "clock-step"], found });
});

test("the field durable, and a test that names or excludes kill, need no trial", async () => {
  const forgetful = store("", replacing("{ flush: true }"));
  const seen = (more) => addedTo(testOf(forgetful, { clocks: () => ({ offsetUsMax: 1_000 }), ...more }));
  for (const more of [
    { durable: true },
    { durable: ["participants"] },
    { faults: { also: { participants: ["kill"] } } },
  ])
    expect(await seen(more)).toMatchObject({ kinds: ["kill", "power-loss"], found: [] });
  for (const more of [{ durable: false }, { faults: { except: ["kill"] } }, { faults: { spared: { n1: ["kill"] } } }])
    expect(await seen(more)).toMatchObject({ kinds: [], found: [] });
});

test("durable is refused if it names no host, or one that is never killed", () => {
  const of = (more) => () => testOf(store(""), more);
  expect(of({ durable: ["db"] })).toThrow(/durable\[0\]: no host "db"/);
  expect(of({ durable: true, faults: { except: ["kill"] } })).toThrow(/durable: needs kills of n1/);
  expect(of({ durable: ["n1"], faults: { participants: ["pause"] } })).toThrow(/durable: needs kills of n1/);
});

test("without reads of stored data, files count as data only if clients notice their loss", async () => {
  const counting = project({
    "main.js": `const fs = require("node:fs"); let last = fs.existsSync("/tmp/id") ? +fs.readFileSync("/tmp/id") : 0;
      require("node:http").createServer((_, response) => {
        fs.writeFileSync("/tmp/id", String(++last));
        response.end(String(last));
      }).listen(80);`,
  });
  const asking = project({
    "main.js": `exports.generate = () => new Promise((resolve, reject) => require("node:http")
      .get("http://n1", (response) => resolve(require("node:stream/consumers").text(response))).on("error", reject));`,
  });
  expect((await addedTo(uniqueIds({ server: counting, participant: asking, calls: 12 }))).found).toEqual([UNSYNCED]);
  const unchecked = workload({ participant: store("", LOG), participants: 1, writes: { write: () => ["k", "v"] } });
  expect((await addedTo(unchecked)).found).toEqual([
    'undecided: n1 wrote "/tmp/log", but this workload cannot tell whether the data survives a restart',
  ]);
});

test("a program that never serves after a restart fails the first run with faults, which replays", async () => {
  const once = store(
    `const isUsed = fs.existsSync("/tmp/used"); fs.writeFileSync("/tmp/used", "");`,
    "if (isUsed) throw new Error('used');",
  );
  const scenario = () => testOf(once, { withinUs: 5_000_000 });
  const { verdict, input, digest } = await run(scenario(), { seed: "1", settings: { hasFaults: true } });
  expect(verdict).toBe("failed");
  expect((await run(scenario(), input)).digest).toBe(digest);
});

test("a composition gets the crashes that each of its parts would get", async () => {
  const keeping = (more) => testOf(store(LOAD, replacing("{}")), more);
  const seen = (parts) => addedTo(compose({ name: "both", title: "two stores", parts }));
  expect((await seen({ one: keeping(), other: keeping({ durable: true }) })).kinds).toContain("kill");
  expect((await seen({ one: keeping(), other: keeping({ durable: false }) })).kinds).not.toContain("kill");
  const { kinds, found } = await seen({ one: keeping(), other: testOf(store("", LOG)) });
  expect(kinds).not.toContain("kill");
  expect(found).toEqual([expect.stringMatching(/^undecided: the participants wrote .*the data was gone/)]);
});

test("the crashes of a composition are undecided if a volatile part spares the hosts of a durable one", async () => {
  const keeping = (durable) => testOf(store(LOAD, replacing("{}")), { durable });
  const of = (one, other, more) => compose({ name: "both", title: "two stores", parts: { one, other }, ...more });
  const both = (one, other, more) => of(keeping(one), keeping(other), more);
  const undecided = async (scenario) => {
    const { remarks = [] } = await run(scenario, { seed: "1", settings: { hasFaults: true } });
    return remarks.flatMap(({ kind, subject }) => (kind === "undecided-crashes" ? subject : []));
  };
  for (const mixed of [both(true, false), of(both(true, false), both(false, false))])
    expect(await undecided(mixed)).toEqual([expect.stringMatching(/^one part must keep its data on clients/)]);
  for (const decided of [both(true, true), both(false, false), both(true, false, { acceptedGaps: ["crashes"] })])
    expect(await undecided(decided)).toEqual([]);
  const accepted = (...all) => {
    const parts = Object.fromEntries(all.map((acceptedGaps, i) => [`p${i}`, { ...keeping(true), acceptedGaps }]));
    return compose({ name: "both", title: "two stores", parts }).acceptedGaps;
  };
  expect([accepted(["crashes: n1"], []), accepted(["crashes: n1"], ["crashes"])]).toEqual([[], ["crashes: n1"]]);
});

test("an exact list, an exception, declared clocks and a workload of leases leave faults out", async () => {
  const keeping = store(LOAD, replacing("{}"));
  const kindsWith = async (more) => (await addedTo(testOf(keeping, more))).kinds;
  expect(await kindsWith({ faults: { participants: ["pause"] } })).toEqual([]);
  expect(await kindsWith({ faults: { except: ["kill"] } })).toEqual(["clock-step"]);
  expect(await kindsWith({ clocks: () => ({ offsetUsMax: 1_000 }) })).toEqual(["kill"]);
  const leases = lock({ participants: 1, overlapUs: 0, participant: () => ({ acquire: () => true, release() {} }) });
  expect((await addedTo(leases)).kinds).toEqual(["kill"]);
});

test("a workload about time lists clock steps as untested, unless the test has decided on them", () => {
  const participant = () => ({ acquire: () => true, release() {} });
  const isListed = (more) => lock({ overlapUs: 0, participant, ...more }).goals.some(({ what }) => /clock/.test(what));
  const decided = [{ faults: { also: { participants: ["clock-step"] } } }, { faults: { except: ["clock-step"] } }];
  expect([{}, ...decided].map(isListed)).toEqual([true, false, false]);
});

test("an added kind hits only the servers that get it", async () => {
  const servers = { cache: redisServer, memory: () => {}, other: () => {} };
  const { added } = await addedTo(testOf(store(""), { servers }));
  const hostsOf = (wanted) => new Set(added.flatMap(({ kind, hosts }) => (kind === wanted ? hosts : [])));
  expect(hostsOf("kill")).toEqual(new Set(["cache"]));
  expect(hostsOf("clock-step")).toEqual(new Set(["memory", "other", "c1"]));
});

test("a failure that needs an added fault says how to leave it out, and replays without the profile", async () => {
  const forgetful = () => testOf(store(LOAD, `setTimeout(() => { ${replacing("{}")} }, 500);`));
  const [scenario, results] = [forgetful(), []];
  for (let i = 0; i < 40 && results.at(-1)?.verdict !== "failed"; i++)
    results.push(await run(scenario, { seed: `${i}` }));
  const { properties, remarks, input, digest } = results.at(-1);
  expect(properties.map(({ reason }) => reason).join()).toMatch(/n1 gets kill by default.*except: \["kill"\]/);
  expect(remarks).toContainEqual(expect.objectContaining({ kind: "added-fault", subject: "kill" }));
  expect((await run(forgetful(), input)).digest).toBe(digest);
});

test("only the side that starts children gets kill-child, even if it starts them late", async () => {
  const fork = 'if (!process.send) setTimeout(() => require("node:child_process").fork(__filename), 500);';
  const scenario = testOf(store(fork), { server: () => {}, durable: false });
  const targets = [];
  for (const seed of ["1", "2", "3", "4"]) {
    const { input } = await run(scenario, { seed, settings: { hasFaults: true } });
    targets.push(...input.plan.faults.flatMap(({ kind, hosts }) => (kind === "kill-child" ? hosts : [])));
  }
  expect(new Set(targets)).toEqual(new Set(["c1"]));
});

test("torn appends are listed as untested until a host has written and restarted after one", async () => {
  const isListed = async (save, when, seed = "1") => {
    const scenario = testOf(store("", save), { durable: true, faults: { participants: ["kill", "power-loss"] } });
    const workload = [1, 2, 3].map((i) => ({ process: 0, afterUs: 1000, f: "write", key: "k0", value: `v${i}` }));
    const faults = [when, { atUs: 2_900_000 }].map((it) => ({ kind: "power-loss", hosts: ["n1"], forUs: 1000, ...it }));
    const plan = { format: 1, faults };
    const { happened, marks } = await run({ ...scenario, checks: [] }, { seed, workload, plan });
    return [happened.leftOut.join().includes("torn append"), marks];
  };
  const append = 'fs.appendFileSync("/log", value, { flush: true }); fs.fsyncSync(fs.openSync("/", "r"));';
  expect((await isListed(append, { atUs: 1_000_000 }))[0]).toBe(true);
  expect((await isListed(replacing("{ flush: true }"), { atUs: 1_000_000 }))[0]).toBe(false);
  const listed = new Set();
  for (let seed = 0; seed < 12; seed++) {
    const [is, marks] = await isListed(append, { when: { on: "disk", name: "sync", count: 3 } }, `${seed}`);
    const isDamaged = marks["disk.sector-lost"] > 0 || marks["disk.torn-sector"] > 0;
    expect(is).toBe(!isDamaged || marks["disk.length-lost"] > 0);
    listed.add(is);
  }
  expect(listed.size).toBe(2);
});

test("a workload with a database lists failed statements as untested", () => {
  const isListed = (db) => JSON.stringify(testOf(() => ({}), { servers: { db } }).goals).includes("failed database");
  expect([postgres({ engine: "seedbed" }), redisServer].map(isListed)).toEqual([true, false]);
});
