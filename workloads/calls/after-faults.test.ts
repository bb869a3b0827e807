/** What a workload requires once the faults have ended. */
import { expect, test } from "vitest";
import { jsonCodec, rpc } from "../../index.ts";
import { projects } from "../../runtime/guests/project.fixture.ts";
import { keyValue, queue, replicas, transactions } from "../index.ts";
import { learnTiming, run } from "../../run/execute.ts";
import { resolveInput } from "../../run/resolve.ts";
import { echo, never, outcomeOf, PAUSE, QUICK, SECOND, throwing } from "./calls.fixture.ts";

const project = projects();

/** At 2 s, it calls `begin` with its state. */
const changing = (begin, functions) => (host) => {
  const state = {};
  host.timers.after(2 * SECOND, () => void begin(state, host));
  return functions(state, host);
};

test("a call that only the next call would release fails, unless it may wait", async () => {
  const participant = changing(
    (state) => (state.strands = true),
    (state) => ({
      call: () => state.release?.() ?? (state.strands && new Promise((resolve) => (state.release = () => [resolve()]))),
    }),
  );
  const outcomeWith = (more) => outcomeOf(echo(never, { participant, ...more }), [PAUSE]);
  const { kinds, reason } = await outcomeWith({});
  expect(kinds).toEqual(["calls-return: call() never returned"]);
  expect(reason).toContain("mayWait");
  expect((await outcomeWith({ mayWait: ["call"] })).verdict).toBe("held");
});

test("atRest is asked before the next call can tidy up", async () => {
  const participant = (host) => {
    let isLeaking = false;
    host.timers.after(3.8 * SECOND, () => void (isLeaking = true));
    const call = () => void (isLeaking = false);
    return { call, atRest: () => isLeaking && "a leak" };
  };
  const { history, kinds } = await outcomeOf(echo(never, { participant }), [PAUSE]);
  expect(kinds).toEqual(["at-rest: something is wrong at rest"]);
  expect(history.at(-1).timeUs).toBeLessThanOrEqual(3.6 * SECOND);
});

test("the wait for open calls does not shorten the deadline of the next ones", async () => {
  const participant = changing(
    (state, host) => host.timers.after(15 * SECOND, () => void (state.calls = undefined)) && (state.calls = 0),
    (state, host) => ({
      call: () =>
        state.calls === undefined || (state.calls++ === 0 ? host.timers.sleep(9 * SECOND) : Promise.reject("busy")),
    }),
  );
  expect((await outcomeOf(echo(never, { participant }), [PAUSE])).verdict).toBe("held");
});

test.each([{ kind: "loss", perMillion: 1_000_000 }, { kind: "kill" }])(
  "a call may wait forever for a datagram that a $kind has lost",
  async (fault) => {
    const codec = jsonCodec();
    const server = (host) => {
      const onMessage = (id, from) => void host.timers.after(50_000, () => socket.send(from, id));
      const socket = host.net.open({ port: 7, codec, onMessage });
    };
    const participant = (host) => {
      const waiting = [];
      const socket = host.net.open({ port: 0, codec, onMessage: ({ id }) => waiting[id - 1]() });
      return {
        call: () => new Promise((resolve) => socket.send({ host: "n1", port: 7 }, { id: waiting.push(resolve) })),
      };
    };
    const scenario = echo(never, { server, participant, faults: { also: { servers: ["kill"] } } });
    const outcome = await outcomeOf(scenario, [{ ...fault, hosts: ["n1"], atUs: SECOND, forUs: SECOND }]);
    expect(outcome).toMatchObject({ verdict: "held", tested: { openCallsWithFaults: [{ f: "call" }] } });
  },
);

const LOSS = { kind: "loss", perMillion: 1_000_000, hosts: ["n1"], atUs: SECOND, forUs: SECOND };
const jobs = rpc(7, ["isDone"]);

/**
 * Runs a workload whose 11th call begins during the loss. All other calls return at once. `makeCall` gets `isDone`,
 * which asks the server and never throws. The server reports that the job is done from `doneUs` on.
 */
function outcomeOfWaiting(makeCall, { doneUs = Infinity, ...more } = {}) {
  const server = (host) => jobs.serve(host, { isDone: () => host.clock.monotonicUs() >= doneUs });
  const participant = (host) => {
    const isDone = () =>
      jobs
        .client(host, "n1")
        .isDone()
        .catch(() => false);
    const call = makeCall(host, isDone);
    let count = 0;
    return { call: () => count++ !== 10 || call() };
  };
  const calls = [...Array(10).fill(0), 1.5 * SECOND].map((afterUs) => ({
    process: 0,
    afterUs,
    f: "call",
    value: { $call: 1 },
  }));
  return outcomeOf(echo(never, { server, participant, ...more }), [LOSS], {}, calls);
}

const polling = (everyUs) => (host, isDone) => async () => {
  while (!(await isDone())) await host.timers.sleep(everyUs);
};

test.each([
  ["in a loop", polling(400_000)],
  ["less often than its timeout", polling(4.5 * SECOND)],
  [
    "in a chain of promises",
    (host, isDone) => {
      const poll = () => isDone().then((done) => done || host.timers.sleep(400_000).then(poll));
      return poll;
    },
  ],
  ["in a race", (host, isDone) => () => Promise.race([never(), polling(400_000)(host, isDone)()])],
])("a lost datagram does not excuse a call that polls forever %s", async (_, makeCall) => {
  expect((await outcomeOfWaiting(makeCall)).kinds).toEqual(["calls-return: call() never returned"]);
  expect((await outcomeOfWaiting(makeCall, { doneUs: 8 * SECOND })).verdict).toBe("held");
  expect((await outcomeOfWaiting(makeCall, { mayWait: ["call"] })).verdict).toBe("held");
});

test.each([
  ["its host sends heartbeats", (host, isDone) => void polling(400_000)(host, isDone)() ?? never],
  ["it has started a heartbeat", (host, isDone) => () => void polling(400_000)(host, isDone)() ?? never()],
  ["it keeps checking for its reply", (host) => polling(400_000)(host, () => false)],
  [
    "another of its requests is answered after healing",
    (host, isDone) => () => Promise.all([never(), host.timers.sleep(4 * SECOND).then(isDone)]),
  ],
])("a call may wait forever for a lost datagram, even if %s", async (_, makeCall) => {
  const losing = (host, isDone) => {
    const call = makeCall(host, isDone);
    const socket = host.net.open({ port: 0, codec: jsonCodec(), onMessage() {} });
    return () => {
      socket.send({ host: "n1", port: 7 }, { type: "request" });
      return call();
    };
  };
  expect(await outcomeOfWaiting(losing)).toMatchObject({
    verdict: "held",
    tested: { openCallsWithFaults: [{ f: "call" }] },
  });
});

test("a last write is tried often enough to get through a pool of dead connections", async () => {
  const participant = (host) => {
    let dead = 0;
    host.timers.after(3.6 * SECOND, () => void (dead = 40));
    return { other() {}, call: () => dead-- > 0 && Promise.reject(new Error("Connection is closed")) };
  };
  const pooled = echo(never, { participant, writes: { other: () => [], call: () => [] } });
  expect((await outcomeOf(pooled, [PAUSE])).verdict).toBe("held");
});

test("a last write must return, even if its next attempt succeeds", async () => {
  const outcomeWith = (wait, more) => {
    const participant = (host) => {
      let isStuck = false;
      host.timers.after(3.6 * SECOND, () => void (isStuck = true));
      const call = () => {
        if (!isStuck) return 1;
        isStuck = false;
        return wait(host);
      };
      return { other() {}, call };
    };
    const calls = ["call", "other"].flatMap((f) => Array(6).fill({ process: 0, afterUs: 0, f, value: { $call: 1 } }));
    const scenario = echo(never, { participant, writes: { other: () => [], call: () => [] }, ...more });
    return outcomeOf(scenario, [PAUSE], {}, calls);
  };
  expect((await outcomeWith(never)).kinds).toEqual(["calls-return: call() never returned"]);
  expect((await outcomeWith(never, { mayWait: ["call"] })).verdict).toBe("held");
  expect((await outcomeWith((host) => host.timers.sleep(5 * SECOND))).verdict).toBe("held");
});

test("a start() that keeps throwing where crashes are tolerated is printed, and cuts the overtime short", async () => {
  const participant = () => ({ start: throwing(new SyntaxError("bad file")), edit() {}, read: () => [] });
  const { reason } = await outcomeOf(
    replicas({ withinUs: 10 * SECOND, participant, participants: 1, uncaughtIsFailure: false }),
  );
  expect(reason).toMatch(/n1 never came back from a crash loop: start\(\) threw SyntaxError: bad file/);
  expect(reason).toMatch(/had not recovered after 1\d s, when the failing starts of n1/);
});

test("values vary in length, and a compare-and-set still expects a written one", async () => {
  const participant = () => ({ read() {}, write() {}, cas: () => false });
  const store = await learnTiming(keyValue({ hasCas: true, participant }));
  const { workload } = resolveInput(store, { seed: "a/9" });
  const values = workload.flatMap(({ value }) => value ?? []);
  expect(new Set(values.map(({ length }) => length)).size).toBeGreaterThan(8);
  // A value has one spelling, whether it is written or expected.
  expect(new Set(values.map((value) => Number(value.slice(1)))).size).toBe(new Set(values).size);
});

test("the keys of transactions keep their length, so that the final reads see their appends", async () => {
  const store = await learnTiming(transactions({ participant: () => ({ transact: () => "refused" }) }));
  const steps = resolveInput(store, { seed: "a/9" }).workload.flatMap(({ value }) => value);
  expect(new Set(steps.map(([, key]) => key.length))).toEqual(new Set([2]));
});

test("queue kills a worker during a job, and says if it did not", async () => {
  // Its jobs are too short for a kill at a drawn time, and it forgets each one before the work.
  const participant = () => {
    let handle = null;
    return { work: (given) => (handle = given), enqueue: (job) => void handle(job) };
  };
  const forgetful = queue({ ...QUICK, participant, jobUs: 2_000 });
  const aimed = await run(forgetful, { seed: "1", settings: { hasJobKills: true } });
  expect(aimed.properties).toContainEqual(expect.objectContaining({ name: "jobs-finish", verdict: "invalid" }));
  expect(aimed.happened.leftOut.join()).not.toContain("killed during a job");
  expect((await outcomeOf(forgetful)).happened.leftOut.join()).toContain("killed during a job");
});

test("a stranded call is named, and no fault is blamed for it on a guess", async () => {
  const participant = project({
    "main.js": `const socket = require("net").connect(7000, "n1").on("error", () => {});
    exports.call = () => new Promise((resolve) => socket.once("data", () => resolve()).write("x"));`,
  });
  const server = project({
    "main.js": 'require("net").createServer((it) => it.on("error", () => {}).pipe(it)).listen(7000);',
  });
  const reset = { kind: "reset", hosts: ["c1"], atUs: SECOND, forUs: 1_000 };
  const calls = [0, 2 * SECOND].map((afterUs) => ({ process: 0, afterUs, f: "call", value: { $call: 1 } }));
  const { reason } = await outcomeOf(echo(never, { server, participant }), [reset], {}, calls);
  expect(reason).toMatch(/call\(.*\) of c1 at [\d.]+ ms has not returned/);
  expect(reason).not.toContain("the reset");
});
