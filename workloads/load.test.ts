/** The load and the storms of ready workloads, from the profile to the shrunk failure. */
import { Chalk } from "chalk";
import { expect, test } from "vitest";
import { kindsOf } from "../campaign/failures/signature.ts";
import { loadUserFile } from "../campaign/load-file.ts";
import { failingOf } from "../campaign/shrink/failing.ts";
import { detailsOf, localBatchRunner } from "../campaign/shrink/local-batch-runner.fixture.ts";
import { everyPass } from "../campaign/shrink/passes.ts";
import { shrink } from "../campaign/shrink/shrink.ts";
import { failureLines } from "../cli/report/failure.ts";
import { execute, learnTiming, run } from "../run/execute.ts";
import { resolveInput } from "../run/resolve.ts";
import { resolveSettings } from "../run/settings.ts";
import { redisServer } from "../runtime/guests/emulators.ts";
import { jsonCodec } from "../systems/kit/json-codec.ts";
import { sweep } from "../tests/sweep.ts";
import { queue, uniqueIds } from "./index.ts";

/** A queue in one participant's memory. Enqueuing costs `steps` events, and the worker takes four jobs a second. */
function local({ steps = 1, lost = -1 } = {}) {
  const participant = (host) => {
    const jobs = [];
    const enqueue = async (job) => {
      for (let i = 0; i < steps; i++) await host.timers.sleep(1);
      if (Number(job.slice(1)) !== lost) jobs.push(job);
    };
    const work = async (handle) => {
      for (; ; await host.timers.sleep(250_000)) if (jobs.length > 0) await handle(jobs.shift());
    };
    return { enqueue, work };
  };
  return queue({ participant, participants: 1, jobUs: 100, withinUs: 5e6, faults: { participants: ["pause"] } });
}

async function sizesOf(subject) {
  const learned = await learnTiming(subject);
  return Array.from({ length: 150 }, (_, seed) => resolveInput(learned, { seed: `${seed}` }).workload.length);
}

test("the seed draws from a few operations to hundreds, unless they are costly", async () => {
  const sizes = await sizesOf(local());
  expect(Math.min(...sizes)).toBeLessThan(15);
  expect(Math.max(...sizes)).toBeGreaterThan(250);
  expect(Math.max(...(await sizesOf(local({ steps: 1_000 }))))).toBeLessThan(60);
});

test("a backlog may outlast the deadline while it moves, and a job that is lost in it still fails", async () => {
  const input = { seed: "1", settings: { loadFactor: 16, runSize: 100, chaosUs: 5e6, hasFaults: false } };
  const held = await run(local(), input);
  expect(held.verdict).toBe("held");
  expect(held.virtualUs).toBeGreaterThan(held.input.settings.chaosUs + 10e6);
  expect((await run(local({ lost: 9 }), input)).verdict).toBe("failed");
});

test("the copies of a storm come late, and stop before they flood a protocol that answers each message", async () => {
  const agesUs = [];
  const participant = (host, { peers: [peer] }) => {
    const send = (left) => socket.send({ host: peer, port: 1 }, { type: "ball", left, us: host.clock.monotonicUs() });
    const onMessage = ({ left, us }) => void (agesUs.push(host.clock.monotonicUs() - us) && left > 0 && send(left - 1));
    const socket = host.net.open({ port: 1, codec: jsonCodec(), onMessage });
    host.timers.after(1e6, () => send(12));
    return { generate: () => host.random.uint32() };
  };
  const fault = { kind: "duplicate", atUs: 0, forUs: 5e6, perMillion: 1e6, delayUsMax: 300_000, copiesMax: 10 };
  await run(uniqueIds({ participant, participants: 2 }), {
    seed: "1",
    settings: { chaosUs: 5e6 },
    plan: { format: 1, faults: [fault] },
  });
  expect(Math.max(...agesUs)).toBeGreaterThan(150_000);
  expect(agesUs.length).toBeLessThanOrEqual((2 + 10) * 13);
});

test.each([true, false])(
  "a storm in which every call fails still reaches the floor (volleys: %s)",
  async (hasVolleys) => {
    const participant = (host) => ({
      generate: () => (host.clock.monotonicUs() < 5.6e6 ? "refused" : host.random.uint32()),
    });
    const settings = { storm: "pauses", chaosUs: 5e6, hasVolleys, hasFaults: false, loadFactor: 1 };
    for (const seed of sweep("1", "123"))
      expect((await run(uniqueIds({ participant }), { seed, settings })).verdict).toBe("held");
  },
);

test("the profile is learned without volleys, which would shorten the chaos phase", async () => {
  expect(
    (await learnTiming(uniqueIds({ participant: () => ({ generate: () => 1 }) }))).faults.profile.chaosUs.min,
  ).toBeGreaterThan(9e6);
});

test("an older repro has neither a storm nor a load", () => {
  const input = { seed: "1", settings: { chaosUs: 1e6 }, plan: { format: 1, faults: [] }, workload: [] };
  const { storm: _, loadFactor: __, hasVolleys: ___, ...settings } = resolveInput(local(), input).settings;
  const stored = { ...input, settings };
  expect(resolveInput(local(), stored).settings).toMatchObject({ storm: "none", loadFactor: 1, hasVolleys: false });
});

test("only the busy profile shows an election", async () => {
  const { raft } = await loadUserFile(new URL("../tests/bench/protocols/raft.scenario.mjs", import.meta.url).pathname);
  const { hosts, busyHosts } = (await learnTiming(raft)).faults.profile;
  const namesIn = (all) => Object.values(all).flatMap(({ points }) => points.map(({ name }) => name));
  expect(namesIn(hosts)).not.toContain("vote");
  expect(namesIn(busyHosts)).toContain("vote");
});

test("a storm's failure shrinks to one fault in a few attempts, and names its theme", async () => {
  const participant = (_host, _neighbors, next = 0) => ({ generate: () => next++ });
  const forgetful = uniqueIds({ participant, participants: 1 });
  const details = await detailsOf(execute, forgetful, { seed: "1", settings: { storm: "restarts", loadFactor: 1 } });
  const limits = { pass: everyPass(forgetful), attemptsMax: 2 };
  const { smallest, record } = await shrink(
    localBatchRunner(execute, forgetful),
    {},
    failingOf(details),
    kindsOf(details),
    limits,
  );
  expect(record.before.faults).toBeGreaterThan(5);
  expect(record.after.faults).toBe(1);
  expect(failureLines(smallest.details, [], new Chalk({ level: 0 })).at(-1)).toContain("faults: kill");
});

test("most runs of a client library are gentle, and most runs of the user's own server are not", () => {
  const gentleOf = (servers) => {
    const scenario = uniqueIds({ servers, participant: () => ({ generate: () => 1 }) });
    const drawn = Array.from({ length: 200 }, (_, seed) => resolveSettings(scenario, `${seed}`, {}));
    return [({ storm }) => storm === "none", ({ loadFactor }) => loadFactor === 1].map(
      (is) => drawn.filter(is).length > 100,
    );
  };
  expect(gentleOf({ db: redisServer })).toEqual([true, true]);
  expect(gentleOf({ db: redisServer, api: () => {} })).toEqual([false, false]);
});
