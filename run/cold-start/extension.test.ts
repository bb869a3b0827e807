/** Cold starts and sudden ends: what they expose, and that they demand only what a test allows. */
import { expect, test } from "vitest";
import { builtIn } from "../../index.ts";
import { openJournal } from "../../systems/kit/json-journal.ts";
import { rpc } from "../../systems/kit/rpc.ts";
import { set, workload } from "../../workloads/index.ts";
import { execute, learnTiming, run } from "../execute.ts";
import { resolveInput } from "../resolve.ts";
import { chaosEndUs } from "../timeline.ts";

const api = rpc(7000, ["add", "read"]);
const CRASHES = { servers: ["kill", "power-loss"], participants: ["kill"] };
const COLD = { hasColdStart: true, endsSuddenly: false, hasFaults: true, hasUnreliableNetwork: false };

/** A durable set. With `needsWrite`, a restarted server serves no read before its first write. */
function server({ needsWrite = false } = {}) {
  return async (host) => {
    const items = new Set();
    const journal = await openJournal(host, { apply: (item) => items.add(item), snapshot: () => items });
    let isReady = !needsWrite || items.size === 0;
    api.serve(host, {
      async add(item) {
        await journal.append(item);
        isReady = true;
      },
      read() {
        if (!isReady) throw new Error("not ready");
        return [...items];
      },
    });
  };
}

const single = (fields) => ({ server: server(), participant: (host) => api.client(host, "n1"), calls: 8, ...fields });

/** Three servers, of which a participant writes and reads at least two. */
function replicated() {
  const participant = (host, { servers }) => {
    const clients = servers.map((name) => api.client(host, name));
    const first = (count, calls) =>
      new Promise((resolve) => {
        const results = [];
        const take = (result) => results.push(result) === count && resolve(results);
        for (const call of calls) call.then(take, () => {});
      });
    return {
      add: (item) =>
        first(
          2,
          clients.map((it) => it.add(item)),
        ),
      read: async () =>
        (
          await first(
            2,
            clients.map((it) => it.read()),
          )
        ).flat(),
    };
  };
  const fields = { servers: 3, participants: 1, participant, survivesMinorityDown: true };
  return set(single({ ...fields, faults: CRASHES }));
}

/** Returns the input of a seed with only the faults of one layer. */
async function inputOf(scenario, settings, layer = "cold-start", seed = "1") {
  const input = resolveInput(await learnTiming(scenario), { seed, settings });
  return { ...input, plan: { format: 1, faults: input.plan.faults.filter((fault) => fault.layer === layer) } };
}

const hostsIn = ({ plan }) => plan.faults.map(({ kind, hosts }) => `${kind} ${hosts}`);
const struckIn = ({ input }) => input.plan.faults.flatMap(({ struck }) => struck ?? []);

test("a cold start shows data that only a participant's memory still has, and its faults replay", async () => {
  const participant = (host) => {
    const client = api.client(host, "n1");
    const own = [];
    // Every second item never reaches the server.
    const add = (item) => (own.push(item) % 2 === 0 ? undefined : client.add(item));
    return { add, read: async () => [...(await client.read()), ...own] };
  };
  const scenario = set(single({ participant, participants: 1, faults: CRASHES }));
  const input = await inputOf(scenario, COLD);
  expect(hostsIn(input)).toEqual(["power-loss n1", "kill c1"]);
  const failed = await run(scenario, input);
  expect(failed).toMatchObject({ verdict: "failed", faults: { kill: { effective: 1 } } });
  expect((await run(scenario, failed.input)).digest).toBe(failed.digest);
  expect((await run(scenario, { ...input, plan: { format: 1, faults: [] } })).verdict).toBe("held");
});

test("only the hosts that may crash do, and a system without stored data has no cold start", async () => {
  const spared = { servers: ["kill", "power-loss"], participants: [], spared: { n1: ["power-loss"] } };
  expect(hostsIn(await inputOf(set(single({ faults: spared })), COLD))).toEqual(["kill n1"]);
  expect(hostsIn(await inputOf(set(single({ faults: { servers: ["pause"] } })), COLD))).toEqual([]);
  const inMemory = (host) => api.serve(host, { add() {}, read: () => [] });
  expect(hostsIn(await inputOf(set(single({ server: inMemory, faults: CRASHES })), COLD))).toEqual([]);
});

test.each(["all", "core"])("with healing %s, each minority stays down once", async (healing) => {
  const scenario = replicated();
  const input = await inputOf(scenario, { ...COLD, healing });
  const long = input.plan.faults.filter(({ forUs }) => forUs > 1_000_000);
  expect(long.flatMap(({ hosts }) => hosts).sort()).toEqual(["n1", "n2", "n3"]);
  const result = await run(scenario, input);
  expect(result.verdict).toBe("held");
  // Each round crashes the two servers that the previous one has left running, and the participant.
  const crashed = struckIn(result).flatMap(({ hosts }) => hosts);
  expect(crashed).toHaveLength(healing === "all" ? 10 : 9);
});

test("a crash that would keep a majority down ends with the others", async () => {
  const when = { on: "clients", name: "final-reads", count: 1 };
  const plan = { format: 1, faults: [{ kind: "kill", hosts: ["n1", "n2"], when, forUs: 1e9 }] };
  const result = await run(replicated(), { seed: "1", plan, settings: { healing: "all" } });
  expect(result).toMatchObject({ verdict: "held", faults: { kill: { effective: 1 } } });
});

test("a system may need a write before it serves reads again", async () => {
  const scenario = set(single({ server: server({ needsWrite: true }), faults: CRASHES }));
  const result = await run(scenario, await inputOf(scenario, COLD));
  expect(result.verdict).toBe("held");
  expect(struckIn(result)).toHaveLength(2);
});

test("an assertion gets the final reads before a cold start, after it, and after the last writes separately", async () => {
  const seen = [];
  const assert = (calls, finalReads) => void seen.push([calls.length, finalReads.length]);
  const calls = { writes: { add: (_, { unique }) => [`v${unique}`] }, reads: { read: () => [] } };
  const scenario = workload(single({ ...calls, assert, faults: CRASHES }));
  const input = await inputOf(scenario, COLD);
  expect((await run(scenario, input)).verdict).toBe("held");
  const [[before]] = seen;
  expect(seen).toEqual([
    [before, 3],
    [before + 3, 3],
    [before + 6, 3],
  ]);
});

test("a sudden end comes at the instant of an acknowledged write, and lasts until healing", async () => {
  const scenario = set(single({ faults: CRASHES, calls: 40 }));
  const input = await inputOf(scenario, { ...COLD, hasColdStart: false, endsSuddenly: true }, "sudden-end");
  const { result, history } = await execute(scenario, input);
  const [{ timeUs }, ...others] = struckIn(result);
  expect(others).toMatchObject([{ timeUs, hosts: ["c1", "c2", "c3"] }]);
  expect(history.findLast((entry) => entry.timeUs <= timeUs)).toMatchObject({ type: "ok", f: "add", timeUs });
  expect(history.find((entry) => entry.timeUs > timeUs).timeUs).toBeGreaterThan(chaosEndUs(input.settings));
  expect(result.verdict).toBe("held");
  expect((await run(scenario, result.input)).digest).toBe(result.digest);
});

test("a plan may only crash hosts after the final reads", async () => {
  const withFault = (kind, name) => {
    const faults = [{ kind, hosts: ["n1"], when: { on: "clients", name, count: 1 }, forUs: 1 }];
    return run(set(single({})), { seed: "1", plan: { format: 1, faults } });
  };
  await expect(withFault("pause", "final-reads")).rejects.toThrow('"pause" cannot follow the final reads');
  await expect(withFault("pause", "final-read")).rejects.toThrow('Did you mean "final-reads"?');
});

test("the membership's monitors allow the overlay to heal again after a cold start", async () => {
  const result = await run(await builtIn("membership"), {
    seed: "b-10",
    settings: { hasColdStart: true, endsSuddenly: false },
  });
  expect(result.input.plan.faults.filter(({ layer, struck }) => layer === "cold-start" && struck)).not.toEqual([]);
  expect(result.verdict).toBe("held");
});
