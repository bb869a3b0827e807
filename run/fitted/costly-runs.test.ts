import { expect, test } from "vitest";
import { rpc } from "../../index.ts";
import { keyValue } from "../../workloads/index.ts";
import { learnTiming, run } from "../execute.ts";
import { resolveInput } from "../resolve.ts";

const api = rpc(7000, ["read", "write"]);

/** A store whose server polls every 20 µs for four seconds after its first pause. Meanwhile it may lose its data. */
function store({ losesDataAtPoll = null } = {}) {
  const server = (host) => {
    const values = new Map();
    api.serve(host, { read: (key) => values.get(key), write: (key, value) => void values.set(key, value) });
    const poll = (count) => {
      if (count === losesDataAtPoll) values.clear();
      if (count < 200_000) host.timers.after(20, () => poll(count + 1));
    };
    const watch = (sinceUs) => {
      const nowUs = host.clock.monotonicUs();
      if (nowUs - sinceUs > 150_000) poll(0);
      else host.timers.after(100_000, () => watch(nowUs));
    };
    watch(host.clock.monotonicUs());
  };
  const faults = { servers: ["pause"], participants: [] };
  return learnTiming(keyValue({ server, participant: (host) => api.client(host, "n1"), faults }));
}

/** Returns the results of a seed, and of its resolved input, which is never ended early. */
async function resultsOf(scenario, seed) {
  const input = { seed, settings: { hasFaults: true, runSize: 100 } };
  return { drawn: await run(scenario, input), whole: await run(scenario, resolveInput(scenario, input)) };
}

test("a costly run ends its faults early, gets its checks and replays, and other runs do not change", async () => {
  const scenario = await store();
  const all = [];
  for (const seed of ["a", "d", "e"]) all.push(await resultsOf(scenario, seed));
  const changed = all.filter(({ drawn, whole }) => drawn.digest !== whole.digest);
  expect(changed.length).toBeGreaterThan(0);
  expect(changed.length).toBeLessThan(all.length);
  for (const { drawn, whole } of changed) {
    expect(whole.events).toBeGreaterThan(50_000);
    expect(drawn.input.settings.chaosUs).toBeLessThan(whole.input.settings.chaosUs);
    expect(drawn.properties).toEqual(
      whole.properties.map(({ name }) => expect.objectContaining({ name, verdict: "valid" })),
    );
    expect((await run(scenario, drawn.input)).digest).toBe(drawn.digest);
  }
});

test("a run is not ended early if its history has failed by then", async () => {
  const { drawn, whole } = await resultsOf(await store({ losesDataAtPoll: 20_000 }), "d");
  expect(drawn).toMatchObject({ verdict: "failed", digest: whole.digest });
  expect(drawn.events).toBeGreaterThan(100_000);
});
