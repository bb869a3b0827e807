/** The conditions that delay messages or keep a minority down, from the seed to what the programs see. */
import { expect, test } from "vitest";
import { execute, learnTiming, run } from "../run/execute.ts";
import { resolveInput } from "../run/resolve.ts";
import { jsonCodec } from "../systems/kit/json-codec.ts";
import { uniqueIds } from "./index.ts";

const SEEDS = Array.from({ length: 120 }, (_, i) => `${i}`);
const SETTINGS = { storm: "none", hasFaults: true, runSize: 40 };

/** The inputs whose plan has faults that pass the filter, with only those. */
async function inputsWith(scenario, isKept, settings = {}) {
  const learned = await learnTiming(scenario);
  return SEEDS.flatMap((seed) => {
    const { plan, ...input } = resolveInput(learned, { seed, settings: { ...SETTINGS, ...settings } });
    const faults = plan.faults.filter(isKept);
    return faults.length === 0 ? [] : { ...input, plan: { ...plan, faults } };
  });
}

function counting(host) {
  let count = 0;
  return { generate: () => `${host.name} ${host.random.uint32()} ${++count}` };
}

/** Servers send each other frequent beats and rare votes. `onMessage` gets the type and the age of each. */
function gossiping(fields, onMessage) {
  const server = async (host, { peers }) => {
    const listen = ({ type, us }) => onMessage(type, host.clock.wallUs() - us);
    const socket = host.net.open({ port: 1, codec: jsonCodec(), onMessage: listen });
    for (let round = 0; ; round++, await host.timers.sleep(50_000))
      socket.send({ host: peers[0], port: 1 }, { type: round % 10 ? "beat" : "vote", us: host.clock.wallUs() });
  };
  return uniqueIds({ server, servers: 2, participant: counting, participants: 1, ...fields });
}

test("a request is late together with its retries, others overtake it, and none arrives after the fault", async () => {
  const arrivals = [];
  const server = async (host, { peers }) => {
    const onMessage = ({ id }) => host.name === "n1" && arrivals.push({ id, atUs: host.clock.monotonicUs() - bootUs });
    const bootUs = host.clock.monotonicUs();
    const socket = host.net.open({ port: 1, codec: jsonCodec(), onMessage });
    for (let sent = 0; sent < 90; sent++) {
      await host.timers.sleep(50_000);
      socket.send({ host: peers[0], port: 1 }, { type: "request", id: Math.floor(sent / 3) });
    }
  };
  const scenario = uniqueIds({ server, servers: 2, participant: counting, participants: 1 });
  const [input] = await inputsWith(scenario, ({ type, includesRetries }) => type && includesRetries, {
    latencyUs: 200,
  });
  const arrivalsWith = async (fields) => {
    const time = { shape: "constant", meanUs: 1_000_000, perMillion: 1_000_000, atUs: 325_000, forUs: 2_000_000 };
    arrivals.length = 0;
    await run(scenario, { ...input, plan: { format: 1, faults: [{ ...input.plan.faults[0], ...time, ...fields }] } });
    return (wanted) => arrivals.flatMap(({ id, atUs }) => (id === wanted ? Math.round(atUs / 25_000) * 25 : []));
  };
  const ofOne = await arrivalsWith({ hosts: ["n1"], messagesMax: 1 });
  expect(ofOne(2)).toEqual([1_350, 1_350, 1_350]);
  expect(ofOne(3)).toEqual([500, 550, 600]);
  expect((await arrivalsWith({}))(10)).toEqual([2_325, 2_325, 2_325]);
});

test("a rare type is delayed in about as many runs as a frequent one", async () => {
  const inputs = await inputsWith(
    gossiping({}, () => {}),
    ({ includesRetries }) => includesRetries,
  );
  const countOf = (type) => inputs.filter(({ plan }) => plan.faults.some((it) => it.type === type)).length;
  for (const type of ["vote", "beat"]) expect(countOf(type) / inputs.length).toBeGreaterThan(0.2);
});

/** The leader is the first server that the others hear. It gets most messages. */
function elected(servers) {
  const server = async (host, { servers: all }) => {
    const heardUs = new Map(all.map((name) => [name, host.clock.monotonicUs()]));
    const isAlive = (name) => name === host.name || host.clock.monotonicUs() - heardUs.get(name) < 300_000;
    const onMessage = ({ type }, from) => {
      heardUs.set(from.host, host.clock.monotonicUs());
      if (type === "beat" && from.host === all.find(isAlive)) for (const _ of "abc") socket.send(from, { type: "ack" });
    };
    const socket = host.net.open({ port: 1, codec: jsonCodec(), onMessage });
    for (; ; await host.timers.sleep(100_000)) {
      for (const peer of all) if (peer !== host.name) socket.send({ host: peer, port: 1 }, { type: "beat" });
    }
  };
  const claim = { survivesMinorityDown: true, faults: { also: { servers: ["kill"] } } };
  return uniqueIds({ server, servers, participant: counting, participants: 1, ...claim });
}

test("the leader fails while a node is absent, and healing keeps both down if they are a minority", async () => {
  const isOfFailover = ({ layer }) => layer === "minority-failover";
  for (const servers of [3, 5]) {
    const scenario = elected(servers);
    const inputs = await inputsWith(scenario, isOfFailover, { healing: "core" });
    const input = inputs.find(({ plan: { faults } }) => faults.length === 2 && faults[0].hosts[0] === "n1");
    let down = [];
    const watch = (control, ...rest) => {
      const counts = () => void (down = control.hosts.filter((it) => it.isHeldDown).map(({ name }) => name)) ?? {};
      return { ...scenario.watch(control, ...rest), counts };
    };
    const { result } = await execute({ ...scenario, watch }, input);
    expect(result.input.plan.faults.map(({ struck }) => struck.hosts)).toEqual([["n1"], ["n2"]]);
    expect(down).toEqual(servers === 3 ? ["n1"] : ["n1", "n2"]);
    expect(await inputsWith(scenario, isOfFailover, { healing: "all" })).toEqual([]);
  }
});
