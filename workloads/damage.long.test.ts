/** A workload injects the permanent damage that its definition names. */
import { expect, test } from "vitest";
import { wrongRecord } from "../explain/story/focus/violation.ts";
import { openJournal, rpc } from "../index.ts";
import { isLasting } from "../nemesis/kinds/registry.ts";
import { execute, learnTiming, run } from "../run/execute.ts";
import { resolvePlan } from "../run/resolve.ts";
import { sweep } from "../tests/sweep.ts";
import { keyValue, membership } from "./index.ts";

const protocol = rpc(1, ["get", "put"]);
const newer = (x, y) => (y.version > x.version || (y.version === x.version && y.value > x.value) ? y : x);

/** It refuses to start if its journal is damaged or wiped, unless `skipsDamage` is set. */
async function server(host, _, skipsDamage = false) {
  const cells = new Map();
  const get = (key) => cells.get(key) ?? { version: 0, value: null };
  const apply = ([key, cell]) => void cells.set(key, newer(get(key), cell));
  const journal = await openJournal(host, { apply, snapshot: () => cells.entries(), skipsDamage });
  protocol.serve(host, { get, put: (key, cell) => journal.append([key, cell]) });
}

/** Registers after Attiya, Bar-Noy and Dolev. Quorums of three in four share two servers, so one may forget. */
function participant(host, { servers }) {
  const clients = servers.map((name) => protocol.client(host, name));
  const quorum = (call) =>
    new Promise((resolve, reject) => {
      const [replies, errors, spare] = [[], [], servers.length >> 2];
      for (const client of clients)
        call(client).then(
          (reply) => replies.push(reply) === servers.length - spare && resolve(replies),
          (error) => errors.push(error) > spare && reject(new Error("no quorum")),
        );
    });
  const update = async (key, change) => {
    const cell = change((await quorum((it) => it.get(key))).reduce(newer));
    await quorum((it) => it.put(key, cell));
    return cell.value;
  };
  return {
    read: (key) => update(key, (cell) => cell),
    write: async (key, value) => void (await update(key, ({ version }) => ({ version: version + 1, value }))),
  };
}

const also = { servers: ["kill", "power-loss", "wipe", "disk-rot", "disk-lost-sync"] };
const store = (servers, more = {}) => keyValue({ server, servers, participant, faults: { also, ...more } });
const replicated = store(4);
const given = (faults, settings = {}) => ({
  seed: "1",
  settings: { chaosUs: 3e6, ...settings },
  plan: { format: 1, faults },
});

test("a wiped server with the only copy of its data refuses to start, and loses the data if it accepts that", async () => {
  const input = given([{ kind: "wipe", hosts: ["n1"], atUs: 2e6, forUs: 1e5 }]);
  const refusal = JSON.stringify(
    await run(keyValue({ server, participant, faults: { also }, limits: { overtimeUs: 0 } }), input),
  );
  expect(refusal).toContain("/journal has lost all its files");
  const accepting = keyValue({ server: (host) => server(host, null, true), participant, faults: { also } });
  const failed = [];
  for (let seed = 1; seed <= 20 && !failed.includes("linearizable"); seed++) {
    const { properties } = await run(accepting, { seed: `${seed}`, settings: { loadFactor: 1 } });
    failed.push(...properties.filter(({ verdict }) => verdict === "invalid").map(({ name }) => name));
  }
  expect(failed).toContain("linearizable");
});

test("a store that masks one damaged server holds", async () => {
  let damages = 0;
  for (let seed = 1; seed <= sweep(6, 60); seed++) {
    const { properties, faults } = await run(replicated, { seed: `${seed}`, settings: { loadFactor: 1 } });
    expect(properties.filter(({ verdict }) => verdict !== "valid")).toEqual([]);
    damages += Object.keys(faults).filter((kind) => isLasting(kind) && faults[kind].effective > 0).length;
  }
  expect(damages).toBeGreaterThan(0);
});

const refusing = (host) => {
  if (host.boot.incarnation > 1) throw new Error("the data is missing");
  return server(host);
};

// By default the run waits for 600 s instead of 120 s, so it has more restarts.
test.each([
  [{ limits: { overtimeUs: 0 } }, 50],
  [{}, 100],
])("a refusal that stops the system is named in the failure, and its restarts back off: %j", async (more, bootsMax) => {
  let boots = 0;
  const counted = (host) => host.timers.sleep(++boots).then(() => refusing(host));
  const scenario = keyValue({ server: counted, participant, faults: { also }, ...more });
  const result = await run(scenario, given([{ kind: "wipe", hosts: ["n1"], atUs: 2e6, forUs: 1e5 }]));
  expect(result.verdict).toBe("failed");
  expect(JSON.stringify(result)).toContain("n1 never came back from a crash loop: Error: the data is missing");
  expect(boots).toBeLessThan(bootsMax);
});

test("only a damaged server may refuse to start", async () => {
  const scenario = keyValue({ server: refusing, servers: 4, participant, faults: { also } });
  const after = async (kind) => (await run(scenario, given([{ kind, hosts: ["n1"], atUs: 2e6, forUs: 1e5 }]))).verdict;
  expect([await after("wipe"), await after("kill")]).toEqual(["held", "failed"]);
});

const WIPE = [{ kind: "wipe", hosts: ["n1"], atUs: 2e6, forUs: 1e5 }];
const CLUSTER = { faults: { also: { participants: ["kill", "wipe"] } }, withinUs: 2e7, limits: { overtimeUs: 0 } };
const clientOf = (host, { peers }) => participant(host, { servers: [host.name, ...peers] });
const MEMBERS = {
  "while it loads": (host, neighbors) => refusing(host).then(() => clientOf(host, neighbors)),
  "in start()": (host, neighbors) => ({ ...clientOf(host, neighbors), start: () => refusing(host), atRest: () => {} }),
  "after it has started": (host, neighbors) => {
    host.timers.after(100, () => void refusing(host));
    return clientOf(host, neighbors);
  },
};

test.each(Object.keys(MEMBERS))("a damaged member of a cluster may refuse %s, if others serve", async (when) => {
  const verdictOf = async (participants, faults) =>
    (await run(keyValue({ ...CLUSTER, participant: MEMBERS[when], participants }), given(faults))).verdict;
  expect(await verdictOf(4, WIPE)).toBe("held");
  expect(await verdictOf(4, [{ ...WIPE[0], kind: "kill" }])).toBe("failed");
  // With three, every operation needs the damaged member.
  for (const participants of [1, 3]) expect(await verdictOf(participants, WIPE)).toBe("failed");
});

test("a damaged member that refuses to start is dead for the others", async () => {
  const verdictOf = async (viewOf) => {
    const member = (host, { peers }) => refusing(host).then(() => ({ view: () => viewOf(peers) }));
    return (await run(membership({ ...CLUSTER, participant: member }), given(WIPE))).verdict;
  };
  expect(await verdictOf((peers) => peers.filter((peer) => peer !== "n1"))).toBe("held");
  expect(await verdictOf((peers) => peers)).toBe("failed");
});

test.each([
  ["an assertion", (host) => host.always(false, "sound")],
  ["an uncaught error", () => JSON.parse("{")],
])("an earlier refusal is not taken for the violation, which is %s", async (_, fail) => {
  const failing = (host) => {
    if (host.name === "n2") host.timers.after(2.8e6, () => fail(host));
    return refusing(host);
  };
  const scenario = keyValue({ server: failing, servers: 4, participant, faults: { also } });
  const input = given([{ kind: "wipe", hosts: ["n1"], atUs: 2e6, forUs: 1e5 }]);
  const outcome = await execute(scenario, input, { isTracing: true });
  expect(outcome.trace.find(({ data }) => data?.reason === "uncaught Error").host).toBe("n1");
  expect(outcome.trace[wrongRecord(outcome, null)].host).toBe("n2");
});

test.each([
  [1, replicated],
  [2, store(4, { lastingHarmMax: 2 })],
])("plans damage up to %i servers", async (most, scenario) => {
  const fitted = await learnTiming(scenario);
  const counts = Array.from({ length: 30 }, (_, seed) => {
    const { faults } = resolvePlan(fitted, { seed: `${seed}` });
    return new Set(faults.flatMap(({ kind, hosts }) => (isLasting(kind) ? hosts : []))).size;
  });
  expect(Math.max(...counts)).toBe(most);
});

test("a budget without a kind of damage is refused", () => {
  expect(() => store(4, { also: {}, lastingHarmMax: 2 })).toThrow("faults.lastingHarmMax: needs a kind");
});
