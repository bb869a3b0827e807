/** The faults that a workload adds because of what its programs do. */
import { expect, test } from "vitest";
import { projects } from "../../runtime/guests/project.fixture.ts";
import { redisServer } from "../../runtime/guests/emulators.ts";
import { keyValue, lock } from "../../workloads/index.ts";
import { learnTiming, run } from "../execute.ts";
import { resolveInput } from "../resolve.ts";

const project = projects();
const WATCHED = ["kill", "power-loss", "kill-child", "clock-step"];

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
  return { kinds: WATCHED.filter((kind) => added.some((fault) => fault.kind === kind)), added };
}

test.each([
  ["nothing", store(""), []],
  ["data", store(LOAD, replacing("{}")), ["kill"]],
  ["synced data", store(LOAD, replacing("{ flush: true }")), ["kill", "power-loss"]],
  ["a log that it rotates", store('fs.existsSync("/tmp/log");', 'fs.appendFileSync("/tmp/log", value);'), []],
  [
    "a pid file",
    store('if (fs.existsSync("/tmp/pid")) fs.readFileSync("/tmp/pid"); fs.writeFileSync("/tmp/pid", "1");'),
    [],
  ],
  ["a child", store('if (!process.send) require("node:child_process").fork(__filename);'), ["kill-child"]],
])("a host that keeps %s", async (_, participant, kinds) => {
  expect((await addedTo(testOf(participant))).kinds).toEqual([...kinds, "clock-step"]);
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

test("an added kind hits only the servers that get it", async () => {
  const servers = { cache: redisServer, memory: () => {}, other: () => {} };
  const { added } = await addedTo(testOf(store(""), { servers }));
  const hostsOf = (wanted) => new Set(added.flatMap(({ kind, hosts }) => (kind === wanted ? hosts : [])));
  expect(hostsOf("kill")).toEqual(new Set(["cache"]));
  expect(hostsOf("clock-step")).toEqual(new Set(["memory", "other", "c1"]));
});

test("a failure that needs an added fault says how to leave it out, and replays without the profile", async () => {
  const forgetful = () => testOf(store(LOAD, `if (key === "k0") { ${replacing("{}")} }`));
  const [scenario, results] = [forgetful(), []];
  for (let i = 0; i < 40 && results.at(-1)?.verdict !== "failed"; i++)
    results.push(await run(scenario, { seed: `${i}` }));
  const { properties, remarks, input, digest } = results.at(-1);
  expect(properties.map(({ reason }) => reason).join()).toMatch(/n1 gets kill by default.*except: \["kill"\]/);
  expect(remarks).toContainEqual(expect.objectContaining({ kind: "added-fault", subject: "kill" }));
  expect((await run(forgetful(), input)).digest).toBe(digest);
});
