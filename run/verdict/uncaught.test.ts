/** An error that a program does not catch ends its boot; whether it fails the run is the scenario's to say. */
import { expect, test } from "vitest";
import { linearizable } from "../named-checks.ts";
import { type Scenario, scenario } from "../scenario.ts";
import { jsonCodec } from "../../systems/kit/json-codec.ts";
import { execute, run } from "../execute.ts";
import { describeKinds, formerKindsOf, kindsOf } from "../../campaign/failures/signature.ts";
import { failingOf } from "../../campaign/shrink/failing.ts";
import { detailsOf, localBatchRunner } from "../../campaign/shrink/local-batch-runner.fixture.ts";
import { everyPass } from "../../campaign/shrink/passes.ts";
import { shrink } from "../../campaign/shrink/shrink.ts";
import { learnTiming, rpc } from "../../index.ts";
import { set } from "../../workloads/index.ts";
import { callLogOf } from "../../workloads/calls/call-log.ts";
import { echo, never, outcomeOf, QUICK, SECOND, throwing } from "../../workloads/calls/calls.fixture.ts";

type Message = { readonly type: string; readonly value: string | null };

/**
 * A register on a disk that nobody harms; its node throws at every third write, when it is done and not yet answered.
 */
function crashing(uncaughtIsFailure: boolean): Scenario {
  return scenario({
    name: "crashing",
    title: "a node that crashes on an error",
    settings: { nodes: { kind: "choice", of: [1], about: "nodes" } },
    uncaughtIsFailure,
    node: () => async (host) => {
      const file = await host.disk.open("/value", { create: true });
      await host.disk.syncDir("/");
      let written = 0;
      const socket = host.net.open({
        port: 7,
        codec: jsonCodec<Message>(),
        onMessage: async ({ value }: Message, from) => {
          if (value !== null) {
            await file.write(0, new TextEncoder().encode(value));
            written += 1;
            if (written === 3) throw new Error("the third");
          }
          const bytes = await file.read({ offset: 0, length: 3 });
          socket.send(from, { type: "answer", value: new TextDecoder().decode(bytes) });
        },
      });
    },
    client: (host, { nodes }) => ({
      invoke: ({ f, value }) =>
        new Promise((resolve) => {
          const timer = host.timers.after(100_000, () =>
            resolve({ type: f === "read" ? "fail" : "info", error: "no answer" }),
          );
          const onMessage = (answer: Message): void => {
            timer.cancel();
            resolve({ type: "ok", value: f === "read" ? answer.value || null : value });
          };
          const socket = host.net.open({ port: 0, codec: jsonCodec<Message>(), onMessage });
          socket.send({ host: nodes[0]!, port: 7 }, { type: f, value: f === "write" ? String(value) : null });
        }),
    }),
    operations: () =>
      Array.from({ length: 40 }, (_, i) => ({
        process: i % 2,
        afterUs: 5_000,
        ...(i % 4 < 2 ? { f: "write", value: `v${10 + i}` } : { f: "read", value: null }),
      })),
    livenessOperations: (process) => [{ process, afterUs: 0, f: "read", value: null }],
    faults: { kinds: [] },
    checks: [linearizable("register")],
  });
}

test("fails the run at once, unless the scenario is built for it", async () => {
  const failed = await run(crashing(true), { seed: "1" });
  expect(failed.verdict).toBe("failed");
  const [broken] = failed.properties.filter(({ verdict }) => verdict === "invalid");
  expect(broken).toMatchObject({ name: "no-uncaught-error", monitor: true });
  const held = await run(crashing(false), { seed: "1" });
  expect(held.properties.map(({ name, verdict }) => [name, verdict])).toEqual([
    ["linearizable", "valid"],
    ["liveness", "valid"],
  ]);
  expect(held.virtualUs).toBeGreaterThan(failed.virtualUs);
  expect(held.operations.ok).toBeGreaterThan(20);
});

test("the trace has the message of an error that is no failure", async () => {
  const { trace } = await execute(crashing(false), { seed: "1" }, { isTracing: true });
  const { data } = trace.find(({ action }) => action === "host.kill");
  expect(data).toEqual({ reason: "uncaught Error", error: "Error: the third", incarnation: 1 });
});

const KILLS = { faults: { also: { participants: ["kill"] } } };

/** A set in one process, whose first boots each end with one of `errors`. With `isStored`, it survives a restart. */
function crashingSet(errors: readonly string[], isStored: boolean, more: object = KILLS): Scenario {
  const stored = new WeakMap<object, string[]>();
  const participant = (host) => {
    const error = errors[host.boot.incarnation - 1];
    if (error !== undefined) host.timers.after(SECOND, throwing(new Error(error)));
    const run = callLogOf(host.boot);
    const items = (isStored && stored.get(run)) || [];
    stored.set(run, items);
    return { add: (item) => void items.push(item), read: () => items };
  };
  return set({ ...QUICK, participants: 1, participant, ...more });
}
const propertiesOf = ({ kinds }) => kinds.map((kind) => kind.split(":")[0]);

test("a host that may be killed restarts, and the run reaches its checks", async () => {
  const correct = await outcomeOf(crashingSet(["reset"], true));
  expect(propertiesOf(correct)).toEqual(["no-uncaught-error"]);
  expect(correct.properties).toContainEqual(expect.objectContaining({ name: "set-full", verdict: "valid" }));
  expect(correct.remarks).toBeUndefined();
  expect(propertiesOf(await outcomeOf(crashingSet(["reset"], false)))).toEqual(["set-full", "no-uncaught-error"]);
});

test("a host that need not survive a restart is not blamed for the data that its crash loses", async () => {
  const outcome = await outcomeOf(crashingSet(["reset"], false, { faults: { except: ["kill"] } }));
  expect([propertiesOf(outcome), outcome.virtualUs < 2 * SECOND]).toEqual([["no-uncaught-error"], true]);
});

test("a participant without data restarts, and the errors that its crash causes are excused", async () => {
  const api = rpc(7000, ["call"]);
  const participant = (host) => {
    if (host.boot.incarnation === 1) host.timers.after(SECOND, throwing(new Error("reset")));
    const upUs = host.clock.monotonicUs();
    const { call } = api.client(host, "n1");
    const isWarming = () => host.boot.incarnation > 1 && host.clock.monotonicUs() < upUs + SECOND;
    let calls = 0;
    return { call: () => (++calls > 1 && isWarming() ? Promise.reject(new Error("busy")) : call()) };
  };
  const outcome = await outcomeOf(echo(never, { server: (host) => api.serve(host, { call() {} }), participant }));
  expect([propertiesOf(outcome), outcome.input.supervisedHosts]).toEqual([["no-uncaught-error"], ["c1"]]);
  expect(outcome.properties).toContainEqual(expect.objectContaining({ name: "liveness", verdict: "valid" }));
});

test("each distinct error is one kind of failure, which a known failure of another kind does not cover", async () => {
  const { input, kinds, reason } = await outcomeOf(crashingSet(["reset", "closed", "reset"], true));
  expect(kinds).toEqual([expect.stringContaining("reset"), expect.stringContaining("closed")]);
  expect(reason).toMatch(/Later, n1 at .* did not catch Error: closed/);
  const { formerKinds = {} } = formerKindsOf(await execute(crashingSet(["reset", "closed", "reset"], true), input));
  expect(Object.keys(formerKinds)).not.toContain(kinds[1]);
});

test("the stored input decides which hosts restart, so that a replay needs no profile", async () => {
  const { input, digest } = await outcomeOf(crashingSet(["reset"], true));
  expect((await run(crashingSet(["reset"], true, {}), input)).digest).toBe(digest);
  const ended = await run(crashingSet(["reset"], true), { ...input, supervisedHosts: [] });
  expect(ended.virtualUs).toBeLessThan(2 * SECOND);
});

test("a program that throws at every restart is one failure, and ends the run soon after healing", async () => {
  const participant = (host) => (host.boot.incarnation > 1 ? JSON.parse("{") : { call() {} });
  const kill = { kind: "kill", hosts: ["n1"], atUs: SECOND, forUs: 1_000 };
  const outcome = await outcomeOf(echo(never, { ...KILLS, participant }), [kill]);
  expect([propertiesOf(outcome), outcome.virtualUs < 6 * SECOND]).toEqual([["no-uncaught-error"], true]);
  expect(outcome.reason).toContain("n1 never came back from a crash loop");
});

test("shrinking ends a run at its uncaught error only if that error is the failure to keep", async () => {
  const subject = crashingSet(["reset"], false);
  const details = await detailsOf(execute, subject, (await outcomeOf(subject)).input);
  const shrunk = async (kept) => {
    const limits = { pass: everyPass(subject), attemptsMax: 6 };
    const as = { scenario: { name: "set", file: null } };
    const { smallest } = await shrink(localBatchRunner(execute, subject, 1), as, failingOf(details), kept, limits);
    return [propertiesOf({ kinds: describeKinds(smallest.details) }), smallest.input.supervisedHosts];
  };
  expect(await shrunk(kindsOf(details))).toEqual([["set-full", "no-uncaught-error"], ["n1"]]);
  expect(await shrunk(kindsOf(details).toReversed())).toEqual([["no-uncaught-error"], []]);
});

test("a server restarts if a trial shows that it keeps its data elsewhere, and not if it loses it", async () => {
  const api = rpc(7000, ["add", "read"]);
  const store = (host, _, items = []) => api.serve(host, { add: (item) => void items.push(item), read: () => items });
  const front = (host) => {
    if (host.boot.incarnation === 1) host.timers.after(3 * SECOND, throwing(new Error("reset")));
    api.serve(host, api.client(host, "store"));
  };
  const participant = (host) => api.client(host, "front");
  const subject = set({ ...QUICK, servers: { front, store }, participant, participants: 1 });
  const outcome = await outcomeOf(await learnTiming(subject));
  expect([propertiesOf(outcome), outcome.input.supervisedHosts]).toEqual([["no-uncaught-error"], ["front", "c1"]]);
  expect(outcome.properties).toContainEqual(expect.objectContaining({ name: "set-full", verdict: "valid" }));
});
