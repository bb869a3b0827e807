/** Each condition and each part of `stress` shows a bug of a toy that runs without it miss. The correct toy holds. */
import { expect, test } from "vitest";
import { execute, learnTiming, run } from "../run/execute.ts";
import { resolveInput } from "../run/resolve.ts";
import { scenario } from "../run/scenario.ts";
import { keepingData, redisServer } from "../runtime/guests/emulators.ts";
import { queue, replicas } from "./index.ts";
import { JOB_KILL } from "./job-kills.ts";

const [encode, decode] = [(text) => new TextEncoder().encode(`${text}\n`), (bytes) => new TextDecoder().decode(bytes)];

function lines(onLine) {
  let rest = "";
  return (bytes) => {
    const all = (rest + decode(bytes)).split("\n");
    rest = all.pop();
    all.forEach(onLine);
  };
}

/** Keeps items, and the removals for devices that return. */
const serverWith = (bug) => (host) => {
  const [items, removed] = [new Set(), new Set()];
  let saving = 0;
  const save = async () => {
    if (saving++ > 2 && bug === "slow disk") throw new Error("saves pile up");
    await (await host.disk.open("/items", { create: true })).close();
    saving--;
  };
  host.spawn("save", async () => {
    for (; ; await host.timers.sleep(100_000)) host.spawn("save", save);
  });
  const answer = (forgotten, verb, item) => {
    if (verb === "add" && !removed.has(item)) items.add(item);
    if (verb === "remove") removed.add(item) && items.delete(item);
    if (verb === "stored") return [...items].filter((each) => bug !== "lossy store" || !each.startsWith("e"));
    return verb === "list" ? [[...items], [...removed].slice(forgotten)] : null;
  };
  host.net.listen(1, (connection) => {
    const forgotten = bug === "compaction" ? Math.max(0, removed.size - 1_000) : 0;
    return { onData: lines((line) => connection.write(encode(JSON.stringify(answer(forgotten, ...line.split(" ")))))) };
  });
};

/** Sends its edits and fetches all items, twice a second, on one connection. */
const deviceWith = (bug) => (host) => {
  const [items, unsent, waiting] = [new Set(), [], []];
  let [connection, refusals, isEditing] = [null, 0, false];
  const drop = (lost) => {
    if (connection !== lost) return;
    connection = null;
    for (const { reject } of waiting.splice(0)) reject(new Error("closed"));
  };
  const ask = (line) =>
    new Promise((resolve, reject) => {
      const asked = connection;
      if (asked === null) return reject(new Error("offline"));
      const timer = host.timers.after(3_000_000, () => void (bug === "no timeout" || [asked.reset(), drop(asked)]));
      waiting.push({ resolve: (value) => [timer.cancel(), resolve(value)], reject });
      asked.write(encode(line));
    });
  const sync = async () => {
    connection ??= await host.net.connect({ host: "n1", port: 1 }, (own) => ({
      onData: lines((line) => connection === own && waiting.shift().resolve(JSON.parse(line))),
      onClose: () => drop(own),
    }));
    refusals = 0;
    unsent.splice(0, (await Promise.all(unsent.map(ask))).length);
    const [present, removed] = await ask("list");
    for (const item of present) if (!unsent.includes(`remove ${item}`)) items.add(item);
    for (const item of removed) items.delete(item);
  };
  host.spawn("sync", async () => {
    for (; ; await host.timers.sleep(500_000))
      await sync().catch(({ code }) => {
        if (code === "ECONNREFUSED" && ++refusals === 3 && bug === "gives up") throw new Error("refused three times");
      });
  });
  host.timers.after(100_000_000, () => (bug === "periodic" && connection === null ? ask("list") : undefined));
  return {
    edit: async (item) => {
      if (isEditing && bug === "not reentrant") return;
      isEditing = true;
      await null;
      isEditing = false;
      items.add(item) && unsent.push(`add ${item}`);
    },
    remove: (item) => items.delete(item) && unsent.push(`remove ${item}`),
    read: () => items,
    isSettled: () => unsent.length === 0 && bug !== "never settles",
    readServer: () => ask("stored"),
  };
};

const toy = (bug, options = {}) =>
  replicas({ server: serverWith(bug), participant: deviceWith(bug), latency: "region", withinUs: 20e6, ...options });

const without = (condition, { faults, ...rest }) =>
  scenario({ ...rest, faults: { ...faults, conditions: faults.conditions.filter((each) => each !== condition) } });

/** The first seed that does not hold, and why. */
async function firstFailure(subject, seeds, settings = {}) {
  for (const seed of seeds) {
    const { properties } = await run(subject, { seed, settings });
    const found = properties.find(({ verdict }) => verdict !== "valid");
    if (found !== undefined) return { seed, reason: found.reason };
  }
  return null;
}

/** The first seeds whose input has this. */
async function seedsWith(subject, count, has) {
  const learned = await learnTiming(subject);
  const seeds = [];
  for (let seed = 1; seeds.length < count && seed < 500; seed++)
    if (has(resolveInput(learned, { seed: `${seed}` }))) seeds.push(`${seed}`);
  return seeds;
}

const hasFault = (isIt) => (input) => input.plan.faults.some(isIt);
const isRefusing = (input) =>
  input.settings.chaosUs < 20e6 && input.settings.storm === "none" && hasFault(({ refuses }) => refuses)(input);

test.each([
  ["slow-storage", "slow disk", {}, hasFault(({ minUs }) => minUs > 200_000), "saves pile up"],
  ["refused-connections", "gives up", {}, isRefusing, "refused three times"],
  ["periodic-work", "periodic", {}, ({ settings }) => settings.chaosUs > 100e6, "offline"],
  ["silent-connections", "no timeout", { hasSilentConnections: true }, hasFault(({ isSilent }) => isSilent), "cannot"],
])("%s shows the bug %j", async (condition, bug, options, has, reason) => {
  const seeds = await seedsWith(toy(bug, options), 4, has);
  const failure = await firstFailure(toy(bug, options), seeds);
  expect(failure?.reason).toContain(reason);
  expect(await firstFailure(toy(null, options), [failure.seed])).toBeNull();
  expect(await firstFailure(without(condition, toy(bug, options)), [failure.seed])).toBeNull();
});

test("missed-bulk shows a bug of compaction, which the bulk alone does not", async () => {
  const settings = { hasBulk: true };
  const failure = await firstFailure(toy("compaction"), ["1", "2", "3", "4"], settings);
  expect(failure?.reason).toContain("after a removal");
  expect(await firstFailure(toy(null), [failure.seed], settings)).toBeNull();
  const input = resolveInput(await learnTiming(toy("compaction")), { seed: failure.seed, settings });
  expect((await run(toy("compaction"), { ...input, plan: { format: 1, faults: [] } })).verdict).toBe("held");
});

test("calls of one participant overlap only with stress", async () => {
  const subject = toy("not reentrant", { stress: true });
  expect((await firstFailure(subject, ["1"], { hasBursts: true, hasBulk: false }))?.reason).toContain("on no replica");
  expect(await firstFailure(toy("not reentrant", { stress: false }), ["1"])).toBeNull();
  const { history } = await execute(toy(null), { seed: "1", settings: { hasBursts: true, runSize: 100 } });
  const open = new Set();
  let most = 0;
  for (const { type, process } of history.filter(({ process }) => process % 3 === 0)) {
    expect(open.has(process)).toBe(type !== "invoke");
    if (!open.delete(process)) open.add(process);
    most = Math.max(most, open.size);
  }
  expect(most).toBeGreaterThan(1);
});

test("a replica must settle, and the server must have the replicas' items", async () => {
  const reasonOf = async (bug) => (await firstFailure(toy(bug), ["1"], { hasFaults: false }))?.reason;
  expect(await reasonOf("never settles")).toContain("isSettled() is still false on c1, c2, c3");
  expect(await reasonOf("lossy store")).toContain("is on every replica, and is missing on the server");
});

/** Each job is taken and then leased, in two commands or in one. A lease ends after 5 s. */
function jobs({ isAtomic, expires = true }, options = {}) {
  const server = (host) => {
    const states = new Map();
    const lease = (job) => expires && host.timers.after(5e6, () => void (states.has(job) && states.set(job, "ready")));
    const answer = (verb, job = [...states.keys()].find((each) => states.get(each) === "ready")) => {
      if (verb === "push" || (verb === "take" && job)) states.set(job, verb === "push" ? "ready" : "taken");
      if (verb === "done") states.delete(job);
      if (job && verb === (isAtomic ? "take" : "lease")) lease(job);
      return job ?? "";
    };
    host.net.listen(1, (each) => ({ onData: lines((line) => each.write(encode(answer(...line.split(" "))))) }));
  };
  const participant = async (host) => {
    const waiting = [];
    const connection = await host.net.connect({ host: "n1", port: 1 }, () => ({
      onData: lines((line) => waiting.shift()(line)),
    }));
    const ask = (line) => new Promise((resolve) => waiting.push(resolve) && connection.write(encode(line)));
    const work = async (handle) => {
      for (; ; await host.timers.sleep(200_000)) {
        const job = await ask("take");
        if (job) void ask(`lease ${job}`).then(() => handle(job).then(() => ask(`done ${job}`)));
      }
    };
    return { enqueue: (job) => ask(`push ${job}`), work };
  };
  return queue({ server, participant, withinUs: 20e6, faults: { servers: [], participants: ["kill"] }, ...options });
}

test("a kill falls between two commands, and the second is never sent", async () => {
  const hasTrigger = hasFault(({ when }) => when?.name === "TAKE > LEASE");
  const [seed] = await seedsWith(jobs({ isAtomic: false }), 1, hasTrigger);
  const { plan } = resolveInput(await learnTiming(jobs({ isAtomic: false })), { seed });
  const faults = plan.faults.filter(({ when }) => when?.on === "command");
  const verdictOf = async (isAtomic) => (await run(jobs({ isAtomic }), { seed, plan: { ...plan, faults } })).verdict;
  expect([await verdictOf(false), await verdictOf(true)]).toEqual(["failed", "held"]);
});

test("a job hangs only if the queue claims to survive that, and the summary names what is off", async () => {
  const hanging = { hasHangingJobs: true };
  const failure = (toy, options) => firstFailure(jobs(toy, options), ["1", "2", "3", "4"], { hasFaults: false });
  expect((await failure({ expires: false }, hanging))?.reason).toContain("hangs on purpose");
  expect(await failure({ expires: true }, hanging)).toBeNull();
  expect(await failure({ expires: false })).toBeNull();
  const leftOut = async (options, settings) =>
    (
      await run(jobs({}, options), { seed: "1", settings: settings && { ...settings, hasTwoNames: true } })
    ).happened.leftOut.join();
  expect(await leftOut({})).toMatch(/hasHangingJobs: true.*hasSilentConnections: true/);
  const all = {
    hasSilentConnections: true,
    names: ["a", "b"],
    faults: { servers: [], participants: ["kill"], except: ["clock-step"] },
    ...hanging,
  };
  const calm = { hasFaults: false, hasBursts: false };
  expect(await leftOut(all, calm)).toBe(`${JOB_KILL.what},concurrent calls (more seeds, or --set hasBursts=true)`);
  expect(await leftOut({ ...all, stress: false }, { hasFaults: false })).toBe(
    `${JOB_KILL.what},concurrent calls (stress: true)`,
  );
  expect(await leftOut(all, { ...calm, hasBursts: true })).toBe(JOB_KILL.what);
  const plan = { format: 1, faults: [{ kind: "kill", hosts: ["c1"], atUs: 1_000_000, forUs: 1_000 }] };
  const killed = await run(jobs({}, all), { seed: "1", plan, settings: { hasTwoNames: false } });
  expect(killed.happened.leftOut).toContain("errors and hangs without faults (more seeds, or --set hasFaults=false)");
});

test("stress restarts the servers that keep their data, unless the user has listed the kinds", () => {
  const [db, api] = [keepingData(() => {}), () => {}];
  const faultsOf = (more) => queue({ servers: { db, api, bus: redisServer }, participant: () => ({}), ...more }).faults;
  const killsOf = (more) => ["db", "api", "bus"].map((host) => faultsOf(more).addedKinds[host].kill);
  expect(killsOf({})).toEqual(["always", "learned", "always"]);
  expect(killsOf({ stress: false })).toEqual([undefined, "learned", "always"]);
  expect(faultsOf({ servers: { db, bus: redisServer } }).kinds).toContain("kill");
  expect(killsOf({ faults: { servers: ["pause"] } })).toEqual([undefined, undefined, undefined]);
  expect(faultsOf({ stress: true, faults: { servers: ["pause"] } }).kinds).toEqual(["pause"]);
});

test("a chaos phase that the user has set is never extended, and the profile has no bulk", async () => {
  const settings = { chaosUs: { kind: "integer", min: 4e6, max: 5e6, about: "" } };
  const fixed = await learnTiming(toy(null, { settings }));
  for (let seed = 0; seed < 50; seed++)
    expect(resolveInput(fixed, { seed: `${seed}` }).settings.chaosUs).toBeLessThan(5e6);
  const learned = await learnTiming(toy(null, { stress: true }));
  expect(resolveInput(learned, { seed: "profile" }).settings.hasBulk).toBe(false);
});
