/** What the harness owns, with participants that use a `Host`: start-up, refusals, waiting, and mistakes. */
import { expect, test } from "vitest";
import { run } from "../run/execute.ts";
import type { Scenario } from "../run/scenario.ts";
import { UsageError } from "../runtime/command/errors.ts";
import { redisServer } from "../runtime/guests/emulators.ts";
import type { Host } from "../sim/host.ts";
import { keyValue, lock, membership, queue, replicas } from "./index.ts";

async function problemsOf(scenario: Scenario, faults: readonly object[] = []): Promise<string> {
  const { properties } = await run(scenario, { seed: "1", plan: { format: 1, faults } });
  return properties
    .flatMap(({ name, verdict, reason }) => (verdict === "valid" ? [] : `${name}: ${reason}`))
    .join("\n");
}

/** One replica, whose retry timer applies each edit 15 s later. */
function slow(host: Host) {
  const items: string[] = [];
  return { edit: (item: string) => host.timers.after(15_000_000, () => void items.push(item)), read: () => items };
}

test("final reads wait for a replica in backoff, up to the deadline", async () => {
  expect(await problemsOf(replicas({ participant: slow, participants: 1 }))).toBe("");
  expect(await problemsOf(replicas({ participant: slow, participants: 1, withinUs: 5_000_000 }))).toMatch(
    /^replicas-converge: It recovered after 1\d s.*\nAt the deadline: "\w+" is on no replica, but n1 acknowledged/,
  );
});

test("a crash loses acknowledged edits only if they are claimed to be durable", async () => {
  const definition = { participant: slow, participants: 1, faults: { participants: ["kill"] } } as const;
  const kill = [{ kind: "kill", hosts: ["n1"], atUs: 5_000_000, forUs: 1_000 }];
  expect(await problemsOf(replicas(definition), kill)).toBe("");
  expect(await problemsOf(replicas({ ...definition, guarantee: "durable" }), kill)).toContain("is on no replica");
});

test("a difference in state is shown by its path", async () => {
  const participant = (host: Host) => ({
    edit: () => "refused",
    read: () => [],
    state: () => ({ a: [1, host.name] }),
  });
  expect(await problemsOf(replicas({ participant, withinUs: 3_000_000 }))).toContain(
    'state(): a is [1, "n1"] on n1, but [1, "n2"] on n2',
  );
});

test("followers may refuse, and nothing is called before the start", async () => {
  const cluster = (leader: string): Scenario =>
    keyValue({
      withinUs: 5_000_000,
      participant: (host) => {
        let values: Map<string, string>;
        const ifLeader = <T>(task: () => T) => (host.name === leader ? task() : "refused");
        return {
          start: () => host.timers.sleep(3_000_000).then(() => (values = new Map())),
          read: (key) => ifLeader(() => values.get(key)),
          write: (key, value) => ifLeader(() => values.set(key, value)),
        };
      },
    });
  const { verdict, operations } = await run(cluster("n2"), { seed: "1", settings: { hasFaults: false } });
  expect([verdict, operations.info]).toEqual(["held", 0]);
  expect(await problemsOf(cluster("none"))).toContain("last error: refused by the participant");
});

test("a queue whose worker cannot start, or that repeats a job, does not pass", async () => {
  const broken = () => ({ enqueue: () => {}, work: () => Promise.reject(new Error("no broker")) });
  expect(await problemsOf(queue({ participant: broken, withinUs: 3_000_000 }))).toContain("no worker started it");
  const twice = () => {
    let handle = async (_: string): Promise<void> => {};
    return { enqueue: (job: string) => [handle(job), handle(job)], work: (given: typeof handle) => (handle = given) };
  };
  expect(await problemsOf(queue({ participant: twice }))).toBe("");
  expect(await problemsOf(queue({ participant: twice, guarantee: "at-most-once" }))).toContain("was handled twice");
});

const functions = { read: () => null, write: () => {} };

test.each([
  [{ read: functions.read }, "the function write(key, value) is missing"],
  [{ ...functions, cass: () => true }, 'Did you mean "cas"?'],
  [{ ...functions, cas: () => true }, "hasCas: true"],
  [{ ...functions, start: 1 }, "start must be a function"],
])("mistaken functions are an error of usage: %#", async (given, message) => {
  await expect(run(keyValue({ participant: () => given as never }), { seed: "1" })).rejects.toThrow(message);
});

test.each([
  [{ overlap: 1 }, 'no field "overlap". Did you mean "overlapUs"?'],
  [{}, "overlapUs: is missing"],
  [{ overlapUs: 5, holdUs: 5 }, "nothing can be checked"],
  [{ overlapUs: 0, servers: 3 }, "server: is missing"],
  [{ overlapUs: 0, faults: { servers: ["kill"] } }, "there is no server"],
  [{ overlapUs: 0, faults: { participant: [] } }, 'Did you mean "participants"?'],
  [{ overlapUs: 0, participant: "/absent.js" }, "There is no file"],
])("a mistaken definition is an error of usage: %j", (fields, message) => {
  const define = () => lock({ participant: () => ({}), ...fields } as never);
  expect(define).toThrow(UsageError);
  expect(define).toThrow(message);
});

test("servers are killed by default only where that loses nothing that the guarantee needs", () => {
  const [participant, own] = [() => ({}), () => {}];
  const kills = (scenario: Scenario) => scenario.faults.kinds.includes("kill");
  expect(kills(queue({ servers: { db: redisServer }, participant }))).toBe(true);
  expect(kills(membership({ server: own, participant }))).toBe(true);
  expect(kills(queue({ servers: { db: redisServer, api: own }, participant }))).toBe(false);
  expect(kills(queue({ server: { file: redisServer, argv: ["--appendonly", "no"] }, participant }))).toBe(false);
  expect(kills(queue({ server: redisServer, participant, faults: { servers: ["pause"] } }))).toBe(false);
});

test("a server that resumes accepts the oldest connection first", async () => {
  const orderOf = async (input) => {
    const order = [];
    const server = (host: Host) => void host.net.listen(1, ({ remote }) => order.push(remote.port) && { onData() {} });
    const participant = (host: Host) => {
      for (let i = 1; i <= 6; i++)
        host.timers.after(1e6 + i * 200_000, () =>
          host.net.connect({ host: "n1", port: 1 }, () => ({ onData() {} })).then(),
        );
      return functions;
    };
    const plan = { format: 1, faults: [{ kind: "pause", hosts: ["n1"], atUs: 1e6, forUs: 2e6 }] };
    await run(keyValue({ server, participant, participants: 1 }), { seed: "1", plan, workload: [], ...input });
    return order.slice(-6).map((port) => port - 49_152);
  };
  const settings = { chaosUs: 4e6, ties: "random" };
  expect(await orderOf({ settings })).toEqual([0, 1, 2, 3, 4, 5]);
  expect(await orderOf({ settings, workload: undefined })).toEqual([0, 1, 2, 3, 4, 5]);
});

test("a crash does not excuse two holders of a lock that needs no network", async () => {
  // `shared` stands for a lock file. For half a second after its restart, a careless participant takes it from anyone.
  const failuresOf = async (isCareless, seed) => {
    const shared = { holder: null };
    const participant = (host) => {
      const bootUs = host.clock.monotonicUs();
      if (shared.holder === host.name) shared.holder = null;
      const steals = () => isCareless && host.boot.incarnation > 1 && host.clock.monotonicUs() - bootUs < 500_000;
      return {
        acquire: () => (shared.holder === null || steals()) && Boolean((shared.holder = host.name)),
        release: () => void (shared.holder === host.name && (shared.holder = null)),
      };
    };
    const plan = { format: 1, faults: [{ kind: "kill", hosts: ["n1"], atUs: 1_000_000, forUs: 1_000 }] };
    const input = { seed, plan, settings: { chaosUs: 3_000_000 } };
    const { properties } = await run(lock({ participant, overlapUs: 0, stress: false }), input);
    return properties.flatMap(({ name, verdict }) => (verdict === "invalid" ? name : []));
  };
  const [careless, careful] = [[], []];
  for (const seed of ["1", "2", "3", "4", "5", "6"]) {
    careless.push(...(await failuresOf(true, seed)));
    careful.push(...(await failuresOf(false, seed)));
  }
  expect(careless).toContain("one-holder");
  expect(careful).toEqual([]);
});
