/** Long runs and late requests, on programs whose bugs need them. */
import { expect, test } from "vitest";
import { injectedFaults } from "../nemesis/execute/injected.ts";
import { learnTiming, run } from "../run/execute.ts";
import { patternsOf, resolveInput } from "../run/resolve.ts";
import { scenario } from "../run/scenario.ts";
import { keyValue } from "./index.ts";

const SEEDS = Array.from({ length: 60 }, (_, i) => `${i}`);
const seedsWith = (name, tested) => SEEDS.filter((seed) => patternsOf(tested, seed).some((it) => it.name === name));
const send = (connection, value) => connection.write(Buffer.from(`${JSON.stringify(value)}\n`));

function receiving(receive) {
  let text = "";
  const onData = (data) => {
    const lines = (text + Buffer.from(data)).split("\n");
    text = lines.pop();
    for (const line of lines) receive(JSON.parse(line));
  };
  return { onData, onEnd() {}, onClose() {} };
}

/** After a timeout, its client repeats a request on a new connection. */
const store = keyValue({
  server: (host) => {
    const values = new Map();
    host.net.listen(1, (connection) =>
      receiving(([key, value]) => send(connection, (value ? values.set(key, value) : values).get(key) ?? null)),
    );
  },
  participant: (host) => {
    let [connection, resolve] = [];
    const call = async (...request) => {
      const isOwn = (own) => own === connection;
      connection ??= await host.net.connect({ host: "n1", port: 1 }, (own) =>
        receiving((it) => isOwn(own) && resolve([it])),
      );
      send(connection, request);
      const reply = await Promise.race([new Promise((done) => (resolve = done)), host.timers.sleep(500_000)]);
      if (reply) return reply[0];
      connection = null;
      return call(...request);
    };
    return { read: call, write: call };
  },
  faults: { servers: ["delay"], participants: [] },
});

test("a late request overwrites what has been written since its retry", async () => {
  let injected = [];
  const watch = (control, ...rest) => {
    injected = injectedFaults(control);
    return store.watch(control, ...rest);
  };
  const fitted = await learnTiming({ ...store, watch });
  const failures = [];
  for (const seed of seedsWith("late-requests", fitted).slice(0, 8)) {
    const { plan, ...input } = resolveInput(fitted, { seed });
    const faults = plan.faults.filter(({ layer }) => layer === "late-requests");
    const { properties } = await run(fitted, { ...input, plan: { ...plan, faults } });
    failures.push(...properties.filter(({ verdict }) => verdict === "invalid").map(({ name }) => name));
    // Checks that excuse the time of a fault must wait for its messages.
    expect(injected[0].endUs).toBe(faults[0].atUs + faults[0].forUs + faults[0].meanUs);
  }
  expect([...new Set(failures)]).toEqual(["linearizable"]);
});

const idle = (storms, settings = {}) =>
  scenario({
    name: "idle",
    title: "idle",
    node: () => () => {},
    watch: () => ({}),
    settings,
    faults: { kinds: ["kill"], storms },
  });
const longRuns = (tested) =>
  SEEDS.map((seed) => resolveInput(tested, { seed })).filter(({ settings }) => settings.chaosUs > 10_000_000);

test("with storms, some runs are long, and no fault starts during their longest outage", () => {
  const inputs = longRuns(idle(true)).filter(({ settings }) => settings.hasFaults);
  expect(inputs.length).toBeGreaterThan(1);
  for (const { settings, plan } of inputs) {
    const { atUs, forUs } = plan.faults.find((it) => !it.layer && it.forUs >= settings.chaosUs / 4);
    expect(plan.faults.filter((it) => it.atUs > atUs && it.atUs < atUs + forUs)).toEqual([]);
  }
  expect(longRuns(idle(false))).toEqual([]);
});

test("a declared chaosUs stays, unless it is extensible", () => {
  const chaosUs = { kind: "integer", min: 4_000_000, max: 5_000_000, about: "length" };
  expect(longRuns(idle(true, { chaosUs }))).toEqual([]);
  expect(longRuns(idle(true, { chaosUs: { ...chaosUs, isExtensible: true } })).length).toBeGreaterThan(1);
});
