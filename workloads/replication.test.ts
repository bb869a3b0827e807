/** Load that follows the leader, `state()`, a minority that stays down, and a lock within one process. */
import { expect, test } from "vitest";
import { calledIn } from "../campaign/shrink/failing.ts";
import { compose } from "../run/compose/compose.ts";
import { execute } from "../run/execute.ts";
import type { Scenario } from "../run/scenario.ts";
import type { Host } from "../sim/host.ts";
import { rpc } from "../systems/kit/rpc.ts";
import { election, keyValue, lock, membership, replicas, set, transactions, uniqueIds, workload } from "./index.ts";

const SECOND = 1_000_000;
const CALM = { chaosUs: 3 * SECOND, storm: "none" };
const NO_BURSTS = { hasBursts: false, hasBulk: false };

async function outcomeOf(scenario: Scenario, settings = {}, seed = "1") {
  const outcome = await execute(scenario, {
    seed,
    settings: { ...CALM, ...settings },
    plan: { format: 1, faults: [] },
  });
  const [wrong] = ["invalid", "unknown"].flatMap((it) => outcome.result.properties.filter((p) => p.verdict === it));
  return { ...outcome, said: wrong ? `${wrong.name}: ${wrong.reason}` : "held" };
}

/** Only n3 accepts. It asserts how many calls it has at once. */
function led({ delayUs = 1_000, callsMax = 1, decline = (): unknown => "refused", stress = false } = {}): Scenario {
  const participant = (host: Host) => {
    const values = new Map<string, string>();
    let open = 0;
    const serve = async (task: () => unknown): Promise<never> => {
      if (host.name !== "n3") return decline() as never;
      host.always(++open <= callsMax, "few-calls");
      const result = task();
      await host.timers.sleep(delayUs);
      open--;
      return result as never;
    };
    return {
      read: (key: string) => serve(() => values.get(key)),
      write: (key: string, value: string) => serve(() => values.set(key, value)),
    };
  };
  return keyValue({ participant, stress, withinUs: 8 * SECOND, limits: { overtimeUs: SECOND } });
}

test.each([false, true])("refused work reaches the leader one call at a time (volleys: %s)", async (hasVolleys) => {
  const { said, history } = await outcomeOf(led(), { hasOneWriter: true, hasVolleys, loadFactor: 1 });
  const writes = (type: string) => history.filter((it) => it.type === type && /^write v/.test(`${it.f} ${it.value}`));
  const values = writes("invoke").map(({ value }) => value);
  expect(said).toBe("held");
  expect(new Set(values).size).toBe(values.length);
  expect(writes("ok").length).toBe(writes("invoke").filter(({ arrival }) => !arrival).length);
  expect(writes("ok").length).toBeGreaterThan(10);
});

test("an error is not forwarded", async () => {
  const throwing = led({ decline: () => Promise.reject(new Error("no")) });
  expect((await outcomeOf(throwing)).history.filter(({ arrival }) => arrival)).toEqual([]);
});

test("forwarded additions, transactions and general calls have new values", async () => {
  const onLeader = (host: Host) => {
    const lists: { [key: string]: unknown[] } = { all: [], k0: [], k1: [], k2: [] };
    const or = (task: (given: never) => unknown) => (given: never) => (host.name === "n2" ? task(given) : "refused");
    const step = ({ f, key, value }: never) => (f === "read" ? [...lists[key]!] : lists[key]!.push(value));
    return {
      add: or((element) => void lists["all"]!.push(element)),
      read: or(() => [...lists["all"]!]),
      transact: or((steps: never[]) => steps.map(step)),
    } as never;
  };
  const general = workload({ participant: onLeader, writes: { add: (_, { unique }) => [unique] }, assert: () => true });
  for (const each of [set({ participant: onLeader }), transactions({ participant: onLeader }), general]) {
    const { said, history } = await outcomeOf(each, { loadFactor: 1 });
    const calls = history.filter(
      ({ type, f, value }) => type === "invoke" && /add (?!last)|append/.test(`${f} ${value}`),
    );
    expect([said, calls.some(({ arrival }) => arrival)]).toEqual(["held", true]);
    expect(new Set(calls.map(({ value }) => `${value}`)).size).toBe(calls.length);
  }
});

test("in an open loop, up to 32 calls arrive while earlier ones wait", async () => {
  const saidWith = async (callsMax: number, isOpenLoop: boolean) =>
    (await outcomeOf(led({ delayUs: SECOND, callsMax, stress: true }), { ...NO_BURSTS, isOpenLoop })).said;
  expect(await saidWith(1, false)).toBe("held");
  expect(await saidWith(31, true)).toMatch(/^few-calls/);
  expect(await saidWith(32, true)).toBe("held");
});

test("the followers of a cache may refuse all writes", async () => {
  const api = rpc(1, ["read", "write"]);
  const server = (host: Host, _: unknown, values = new Map()) =>
    void api.serve(host, { read: (key) => values.get(key), write: (key, value) => void values.set(key, value) });
  const participant = (host: Host) =>
    ({ ...api.client(host, "n1"), ...(host.name !== "c2" && { write: () => "refused" }) }) as never;
  expect((await outcomeOf(keyValue({ guarantee: "eventual", server, participant }))).said).toBe("held");
});

test.each([false, true])(
  "shrinking finds the planned calls among forwarded ones (open loop: %s)",
  async (isOpenLoop) => {
    const settings = { ...NO_BURSTS, isOpenLoop, hasVolleys: false, loadFactor: 1 };
    const details = await outcomeOf(led({ callsMax: 32, stress: true }), settings);
    const writes = calledIn({ input: details.result.input, details } as never).filter(({ planned }) => planned.value);
    const timeOf = (written: unknown) => details.history.find(({ value }) => value === written)!.timeUs;
    expect(writes.length).toBeGreaterThan(10);
    expect(writes.map(({ calledUs }) => calledUs)).toEqual(writes.map(({ planned }) => timeOf(planned.value)));
  },
);

const ids = (host: Host, count = 0) => ({ generate: () => `${host.name} ${count++}` });
const BRIEF = { withinUs: 5 * SECOND, limits: { overtimeUs: SECOND } };

test.each<[RegExp, (host: Host) => unknown]>([
  [/^held/, ({ name, clock }) => (clock.monotonicUs() < 5 * SECOND ? name : 1)],
  [/^held/, ({ name }) => (name === "n1" ? null : 1)],
  [/^states-converge: .*k is true on n1, but false on n3/s, ({ name }) => new Map([["k", name !== "n3"]])],
  [/returns nothing on any replica/, () => undefined],
  [/^calls-succeed: state\(\) of n\d .*Error: no/, () => Promise.reject(new Error("no"))],
  [/n1 cannot be read: .* does not answer/, () => new Promise(() => {})],
])("the states of participants or servers give %s", async (expected, stateOf) => {
  const replica = (host: Host) => ({ ...ids(host), state: () => stateOf(host) });
  for (const hosts of [
    { participant: replica },
    { participant: (host: Host) => ids(host), server: replica, servers: 3 },
  ])
    expect((await outcomeOf(uniqueIds({ ...BRIEF, ...hosts }), { loadFactor: 1 })).said).toMatch(expected);
});

test.each([
  [/^held/, false],
  [/^states-converge: .*on n1.*on n2/s, true],
])("members must agree before the kill, whose detection could repair them: %s", async (expected, isStale) => {
  const beats = rpc(1, ["beat"]);
  const participant = (host: Host, { peers }) => {
    const heardUs = new Map<string, number>();
    const view = () => [...heardUs].flatMap(([peer, us]) => (host.clock.monotonicUs() - us < SECOND ? peer : []));
    beats.serve(host, { beat: (peer) => void heardUs.set(peer, host.clock.monotonicUs()) });
    const clients = peers.map((peer) => beats.client(host, peer));
    host.spawn("beat", async () => {
      for (; ; await host.timers.sleep(SECOND / 4)) for (const each of clients) each.beat(host.name).catch(() => {});
    });
    return { view, state: () => (isStale && view().length === peers.length ? host.name : "repaired") };
  };
  expect((await outcomeOf(membership({ ...BRIEF, participant }))).said).toMatch(expected);
});

test("a replica that never starts has not recovered", async () => {
  const server = ({ name }: Host) => (name === "n2" ? new Promise(() => {}) : { state: () => 1 });
  const stuck = uniqueIds({ ...BRIEF, participant: (host) => ids(host), server, servers: 3 });
  expect((await outcomeOf(stuck)).said).toContain("n2 cannot be read: it is still starting");
});

test("without failover, the claim fails if the one server in use stays down", async () => {
  const protocol = rpc(1, ["generate"]);
  const server = (host: Host) => void protocol.serve(host, ids(host));
  const claimed = uniqueIds({
    ...BRIEF,
    servers: { a: server, b: server, c: server, other: () => {}, more: () => {} },
    participant: (host) => protocol.client(host, "a") as never,
    survivesMinorityDown: ["a", "b", "c"],
  });
  const found = new Set<string>();
  for (const seed of "123456") {
    const { result, faultWindows } = await outcomeOf(claimed, { healing: "core", loadFactor: 1 }, seed);
    found.add(`${result.verdict} ${faultWindows.flatMap(({ hosts }) => hosts)}`);
  }
  expect(found).toEqual(new Set(["held ", "failed a"]));
});

test.each([
  ["n1 n2 n3", false],
  ["n4 n5 n6", true],
])("composed with a claim for %s, the claim for n1 to n3 is named as untested: %s", async (other, isUntested) => {
  const part = (nodes: string) =>
    uniqueIds({
      ...BRIEF,
      servers: 6,
      server: () => {},
      participant: (host) => ids(host),
      survivesMinorityDown: nodes.split(" "),
    });
  const both = compose({
    name: "both",
    title: "both",
    network: () => ({}),
    parts: { a: part("n1 n2 n3"), b: part(other) },
  });
  const { result } = await execute(both, { seed: "1", settings: { healing: "core", hasFaults: false } });
  expect([result.verdict, /minority/.test(`${result.happened!.leftOut}`)]).toEqual(["held", isUntested]);
});

test("participants that stay down owe nothing, and what a cluster does not test is named", async () => {
  const gapsOf = async (scenario: Scenario, healing: string) => {
    const { said, result } = await outcomeOf(scenario, { healing });
    return [said, ...result.happened!.leftOut!.filter((what) => /replicas|minority/.test(what))];
  };
  const participant = (host: Host) => ({ ...ids(host), state: () => 1, atRest: () => null });
  expect(await gapsOf(uniqueIds({ participant, survivesMinorityDown: true }), "core")).toEqual(["held"]);
  const broken = uniqueIds({ ...BRIEF, participant: () => ({ generate: () => "refused", state: () => 1 }) });
  expect(await gapsOf(broken, "all")).not.toContain("equal replicas (export state)");
  expect(await gapsOf(uniqueIds({ participant: (host) => ids(host) }), "all")).toEqual([
    "held",
    "a minority that stays down (survivesMinorityDown: true)",
  ]);
  const fixed = election({
    ...BRIEF,
    participant: ({ name }) => ({ isLeader: () => name === "n1" }),
    overlapUs: SECOND,
    survivesMinorityDown: true,
    faults: { spared: ["n2", "n3"] },
  });
  expect((await gapsOf(fixed, "core"))[0]).toContain("no participant leads");
  expect(() => uniqueIds({ participant, participants: 2, survivesMinorityDown: true })).toThrow("at least three");
  expect(() => uniqueIds({ participant, survivesMinorityDown: ["n1", "n2", "n3", "n4"] })).toThrow("are n1, n2, n3");
});

test.each([
  ["the next waiter", /^held/],
  ["all waiters", /^one-holder: n1#\d and n1#\d held at the same time/],
  ["no waiter", /^liveness/],
])("a lock within one process that wakes %s gives %s", async (wakes, expected) => {
  const participant = () => {
    const waiters: ((grant: true) => void)[] = [];
    let isHeld = false;
    return {
      acquire: () => (isHeld ? new Promise((resolve) => waiters.push(resolve)) : (isHeld = true)),
      release: () => {
        const woken = wakes === "no waiter" ? [] : waiters.splice(0, wakes === "all waiters" ? 9 : 1);
        isHeld = woken.length > 0;
        for (const wake of woken) wake(true);
      },
    };
  };
  const bounds = wakes === "the next waiter" && { keptUs: SECOND, grantedWithinUs: 1_000 };
  const { said } = await outcomeOf(lock({ ...BRIEF, ...bounds, participant, participants: 1, overlapUs: 0 }));
  expect(said).toMatch(expected);
});

test.each(["update", "updateItem"])("replicas must not lose every %s", async (name) => {
  const saidOf = async (broken: object) => {
    const participant = () => {
      const [records, keys] = [new Map(), {}];
      return {
        edit: (item) => records.set(item, {}),
        remove: (item) => records.delete(item),
        update: (key, value) => (keys[key] = value),
        updateItem: (item, value) => Object.assign(records.get(item) ?? {}, { value }),
        read: () => records.keys(),
        readRecords: () => records,
        state: () => keys,
        ...broken,
      };
    };
    const short = { withinUs: 3 * SECOND, limits: { overtimeUs: 0 }, stress: false };
    const scenario = replicas({ participant, participants: 1, hasItemUpdates: true, ...short });
    return (await outcomeOf(scenario, { updatesItems: true, loadFactor: 2 })).said;
  };
  const broken = { [name]: () => {} };
  expect(await saidOf({})).toBe("held");
  expect(await saidOf(broken)).toMatch(new RegExp(`^replicas-converge: .* ${name}\\(\\) of "\\w+" was ack`));
});
