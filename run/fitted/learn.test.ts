import { expect, it } from "vitest";
import { jsonCodec } from "../../systems/kit/json-codec.ts";
import { validVerdict } from "../checks.ts";
import { learnTiming, run } from "../execute.ts";
import { LATENCIES } from "../definition/latencies.ts";
import { resolveInput } from "../resolve.ts";
import { scenario } from "../scenario.ts";

const codec = jsonCodec();
const SEEDS = Array.from({ length: 20 }, (_, i) => String(i));

/** A server without a disk that starts late and has a lease of 8 s, and clients with a timeout of 700 ms. */
function make({ startUs = 1_000_000, onBoot = () => {}, ...more } = {}) {
  return scenario({
    name: "slow",
    title: "a slow server",
    nodeNames: ["server"],
    settings: { clients: { kind: "choice", of: [2], about: "" } },
    node: () => async (host) => {
      onBoot();
      if (host.boot.isClusterFirst) await host.timers.sleep(startUs);
      host.timers.after(8_000_000, () => {});
      const socket = host.net.open({ port: 7, codec, onMessage: (_, from) => socket.send(from, { type: "pong" }) });
    },
    client: (host) => ({
      invoke: () =>
        new Promise((resolve) => {
          const end = (type) => {
            timer.cancel();
            socket.close();
            resolve({ type });
          };
          const timer = host.timers.after(700_000, () => end("info"));
          const socket = host.net.open({ port: 0, codec, onMessage: () => end("ok") });
          socket.send({ host: "server", port: 7 }, { type: "ping" });
        }),
    }),
    operations: () =>
      Array.from({ length: 120 }, (_, i) => ({ process: i % 2, afterUs: 100_000, f: "ping", value: null })),
    faults: { kinds: ["kill", "pause", "partition", "loss", "delay", "disk-eio", "reset"], timing: "auto" },
    checks: [{ name: "nothing", check: () => validVerdict("nothing", 1) }],
    ...more,
  });
}

it("learns start-up, timeouts, messages and peers", async () => {
  const { profile } = (await learnTiming(make())).faults;
  expect(profile.startUs).toBeGreaterThan(1_000_000);
  expect(profile.startUs).toBeLessThan(2_000_000);
  expect(profile.isBusyAlone).toBe(false);
  expect(profile.chaosUs.max).toBeGreaterThan(16_000_000);
  expect(profile.hosts).toMatchObject({
    server: { timeoutsUs: [1_000_000, 8_000_000], points: [{ on: "message", name: "ping" }], peers: ["clients"] },
    clients: { timeoutsUs: [700_000], hasConnections: false, hasDatagrams: true },
  });
});

it("waits for a program that starts late", async () => {
  const { profile } = (await learnTiming(make({ startUs: 20_000_000 }))).faults;
  expect(profile.startUs).toBeGreaterThan(20_000_000);
  expect(profile.chaosUs.min).toBeGreaterThan(23_000_000);
});

it("draws faults that have an effect, outlast the timeouts and wait for start-up", async () => {
  const subject = make();
  const results = [];
  for (const seed of SEEDS) results.push(await run(subject, { seed }));
  const faults = results.flatMap(({ input }) => input.plan.faults);
  const effective = results
    .flatMap((result) => Object.values(result.faults))
    .reduce((sum, it) => sum + it.effective, 0);
  expect(effective / faults.length).toBeGreaterThan(0.8);
  expect([...new Set(faults.map(({ kind }) => kind))].sort()).toEqual(["delay", "kill", "loss", "partition", "pause"]);
  expect(faults.filter(({ forUs }) => forUs > 8_000_000).length).toBeGreaterThan(1);
  expect(Math.min(...faults.map(({ atUs, when }) => atUs ?? when.afterUs))).toBeGreaterThan(1_000_000);
});

it("gives the same run whether or not the profile was known, and replays without learning", async () => {
  const warm = make();
  await run(warm, { seed: "other" });
  const result = await run(warm, { seed: "1", settings: { hasFaults: true } });
  expect((await run(make(), { seed: "1", settings: { hasFaults: true } })).digest).toBe(result.digest);
  const boots = { learning: 0, replaying: 0 };
  await run(make({ onBoot: () => boots.learning++ }), { seed: "1", settings: { hasFaults: true } });
  const replayed = await run(make({ onBoot: () => boots.replaying++ }), result.input);
  expect(replayed.digest).toBe(result.digest);
  expect(boots.learning).toBe(boots.replaying + 1);
});

it("keeps a declared chaos phase", async () => {
  const subject = await learnTiming(make({ settings: { chaosUs: { kind: "choice", of: [2_500_000], about: "" } } }));
  expect(resolveInput(subject, { seed: "1" }).settings.chaosUs).toBe(2_500_000);
});

it("does not resolve an input without the profile", () => {
  expect(() => resolveInput(make(), { seed: "1" })).toThrow("await learnTiming(scenario)");
});

it("reports a scenario that cannot set up a run as any other does", async () => {
  const node = () => {
    throw new Error("no program");
  };
  expect((await run(make({ node }), { seed: "1" })).properties).toMatchObject([{ name: "scenario-error" }]);
});

it("draws the latency from a preset", async () => {
  const subject = await learnTiming(make());
  const latencyOf = (seed, latencyUs) => resolveInput(subject, { seed, settings: { latencyUs } }).settings.latencyUs;
  const drawn = SEEDS.map((seed) => latencyOf(seed, "internet"));
  expect(new Set(drawn).size).toBeGreaterThan(10);
  expect(Math.min(...drawn)).toBeGreaterThanOrEqual(LATENCIES.internet.min);
  expect(() => latencyOf("1", "internt")).toThrow('Did you mean "internet"?');
});

it("adds failover chains for nodes that all talk to each other", async () => {
  const node =
    (name, { nodes }) =>
    async (host) => {
      const socket = host.net.open({ port: 7, codec, onMessage: () => {} });
      for (;;) {
        await host.timers.sleep(200_000);
        for (const peer of nodes) if (peer !== name) socket.send({ host: peer, port: 7 }, { type: "beat" });
      }
    };
  const hasChain = async (subject) => {
    const learned = await learnTiming(subject);
    const plans = SEEDS.map((seed) => resolveInput(learned, { seed }).plan);
    return JSON.stringify(plans).includes("busiest");
  };
  expect(await hasChain(make({ nodeNames: ["server", "b", "c"], node }))).toBe(true);
  expect(await hasChain(make())).toBe(false);
});

it.each([
  ["ends at its brief budget after two seconds of work", 500, (events) => events < 6_000],
  ["goes on past its brief budget, instead of starting again", 200, (events) => events > 20_000],
])("the first trial %s", async (_, tickUs, isExpected) => {
  const ticks = [];
  const subject = make({ startUs: 0, settings: { size: { kind: "choice", of: [10, 100], isSize: true, about: "" } } });
  const node =
    (...args) =>
    (host) => {
      const trial = ticks.push(0) - 1;
      const tick = () => host.timers.after(tickUs, () => void [ticks[trial]++, tick()]);
      tick();
      return subject.node(...args)(host);
    };
  await learnTiming({ ...subject, node });
  expect(ticks).toHaveLength(1);
  expect(ticks[0]).toSatisfy(isExpected);
});
