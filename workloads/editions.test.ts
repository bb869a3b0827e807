/** What the newest edition adds, and that it loses nothing of the one before. */
import { expect, test } from "vitest";
import { controlText } from "../campaign/failures/control-findings.ts";
import { Controls } from "../campaign/failures/controls.ts";
import { echo, never, outcomeOf, QUICK, SECOND } from "../run/calls/calls.fixture.ts";
import { resolvePlan } from "../run/resolve.ts";
import { execute, learnTiming } from "../run/execute.ts";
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

test("the edition 0.11 closes connections cleanly, and only a failure that needs that says how to turn it off", async () => {
  const server = (host) => void host.net.listen(1, (connection) => ({ onData: (bytes) => connection.write(bytes) }));
  // The bug: only an error ends the wait for the reply.
  const participant = (host) => ({
    call: () =>
      new Promise((resolve, reject) => {
        const handlers = (connection) => ({ onData: () => resolve(connection.close()), onClose: reject });
        host.net.connect({ host: "n1", port: 1 }, handlers).then((it) => it.write(Uint8Array.of(1)), reject);
      }),
  });
  const testOf = (more) => echo(never, { edition: "0.11", server, participant, ...more });
  const has = ({ faults }) => [...faults.kinds, ...faults.clientKinds].includes("clean-close");
  const others = [{ edition: "0.10" }, { faults: { except: ["clean-close"] } }];
  expect([{}, ...others].map(testOf).map(has)).toEqual([true, false, false]);
  expect(() => testOf({ faults: { except: ["kill"], also: { servers: ["kill"] } } })).toThrow("also in faults.except");
  const adviceFor = async (scenario) => {
    const faults = [{ kind: "clean-close", loses: "reply", keepsPerMille: 1, atUs: 0, forUs: 3e6 }];
    const details = await execute(scenario, {
      seed: "1",
      settings: { chaosUs: 3 * SECOND },
      plan: { format: 1, faults },
    });
    expect(details.result.verdict).toBe("failed");
    expect(JSON.stringify(details.result.properties)).not.toContain("proxy");
    const summaryOf = async (input) => ({ type: "done", summary: (await execute(scenario, input)).result });
    const run = (_, inputs) => inputs.reduce(async (all, input) => [...(await all), await summaryOf(input)], []);
    const executor = { batchRunner: () => ({ run, close: () => {} }) };
    const controls = new Controls([{ ref: { name: scenario.name, file: "a.ts" }, scenario }], () => {}, executor);
    controls.onEvent({ type: "failure", line: { ...details.result, marks: {} }, details });
    await controls.settled();
    return controls.findings.map(controlText).join();
  };
  expect(await adviceFor(testOf())).toContain('faults: { except: ["clean-close"] }');
  // This client misses a reset too, so it would also fail without the fault "clean-close".
  const deaf = (host) => ({
    call: () =>
      new Promise((resolve, reject) => {
        const handlers = (connection) => ({ onData: () => resolve(connection.close()) });
        host.net.connect({ host: "n1", port: 1 }, handlers).then((it) => it.write(Uint8Array.of(1)), reject);
      }),
  });
  expect(await adviceFor(testOf({ participant: deaf }))).toBe("");
});

test("with the edition 0.11, a kind that the test names is in most plans", async () => {
  const plansWith = async (edition) => {
    const scenario = await learnTiming(echo(() => 1, { edition, faults: { also: { participants: ["clock-step"] } } }));
    const plans = Array.from({ length: 30 }, (_, i) =>
      resolvePlan(scenario, { seed: `${i}`, settings: { hasFaults: true } }),
    );
    return plans.filter(({ faults }) => faults.some(({ kind }) => kind === "clock-step")).length;
  };
  expect(await plansWith("0.11")).toBeGreaterThan(Math.max(20, await plansWith("0.10")));
});

test("a test that fixes its calls is not told that more seeds would bring a bulk", () => {
  const hintOf = (more) =>
    keyValue({ edition: "0.11", participant: () => ({}), ...more }).leftOut.find(({ unless }) => unless === "hasBulk");
  expect(hintOf({}).what).toContain("(more seeds, or --set hasBulk=true)");
  expect(hintOf({ calls: 6 }).what).toContain("(remove calls, or --set hasBulk=true)");
});
