import { expect, test } from "vitest";
import { learnTiming, run } from "../run/execute.ts";
import { resolveInput } from "../run/resolve.ts";
import { jsonCodec } from "../systems/kit/json-codec.ts";
import { uniqueIds } from "./index.ts";

const ON = { hasUnreliableNetwork: true };

/** Two servers send each other a beat every 50 ms. `onBeat` gets the time of its arrival, and its age. */
function gossiping(fields = {}, onBeat = () => {}) {
  const server = async (host, { peers }) => {
    const bootUs = host.clock.monotonicUs();
    const nowUs = () => host.clock.monotonicUs() - bootUs;
    const onMessage = ({ us }) => onBeat(nowUs(), nowUs() - us);
    const socket = host.net.open({ port: 1, codec: jsonCodec(), onMessage });
    for (; ; await host.timers.sleep(50_000)) socket.send({ host: peers[0], port: 1 }, { type: "beat", us: nowUs() });
  };
  const participant = (host) => {
    let count = 0;
    return { generate: () => `${host.name} ${host.random.uint32()} ${++count}` };
  };
  return learnTiming(uniqueIds({ server, servers: 2, participant, participants: 1, ...fields }));
}

const inputsOf = (scenario, settings, length = 30) =>
  Array.from({ length }, (_, i) => resolveInput(scenario, { seed: `${i}`, settings }));
const kindsIn = (inputs) => [...new Set(inputs.flatMap(({ plan }) => plan.faults.map(({ kind }) => kind)))].sort();

test("some small runs have only delay and loss", async () => {
  const inputs = inputsOf(await gossiping(), {}, 120);
  const unreliable = inputs.filter(({ settings }) => settings.hasUnreliableNetwork);
  expect(unreliable.length / inputs.length).toBeGreaterThan(0.05);
  expect(unreliable.length / inputs.length).toBeLessThan(0.2);
  expect(kindsIn(unreliable)).toEqual(["delay", "loss"]);
  for (const { settings } of unreliable) expect(settings.runSize).toBeLessThanOrEqual(40);
});

test("the runs use only the kinds that the test allows, and yield to --set", async () => {
  expect(kindsIn(inputsOf(await gossiping({ faults: { except: ["loss"] } }), ON))).toEqual(["delay"]);
  const paused = await gossiping({ faults: { servers: ["pause"], participants: [] } });
  expect(kindsIn(inputsOf(paused, ON))).toEqual(["pause"]);
  const scenario = await gossiping();
  for (const fixed of [{ hasFaults: false }, { storm: "chase" }])
    expect(inputsOf(scenario, fixed).filter(({ settings }) => settings.hasUnreliableNetwork)).toEqual([]);
});

test("many messages are late, and none is still delayed after the fault", async () => {
  const late = [];
  const scenario = await gossiping({}, (atUs, ageUs) => ageUs > 100_000 && late.push(atUs));
  const isHeavy = ({ meanUs, perMillion }) => meanUs > 300_000 && perMillion === 600_000;
  const input = inputsOf(scenario, { ...ON, latencyUs: 200 }).find(({ plan }) => plan.faults.some(isHeavy));
  const { atUs, forUs } = input.plan.faults.find(isHeavy);
  late.length = 0;
  expect((await run(scenario, input)).verdict).toBe("held");
  expect(late.length).toBeGreaterThan(10);
  expect(Math.max(...late)).toBeLessThan(atUs + forUs + 50_000);
});
