import { expect, test } from "vitest";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import { EtcdClient } from "../etcd/client.ts";
import { follow } from "../etcd/client-tasks.ts";
import { sealChecksum } from "../kit/checksum.ts";
import { makeFolder, replaceFile } from "../kit/files.ts";
import { agentDriver, etcdAgent, resourceManager, startScheduler } from "./index.ts";
import { clientAddressOf } from "./protocol.ts";

const SECOND = 1_000_000;
const TIMING = { attemptTimeoutUs: SECOND / 2, requestTimeoutUs: 4 * SECOND, backoffUsMax: SECOND / 10 };

/** A scheduler, whose `scheduler` or `error` is that of its latest boot, and its agents. */
function withWorld(use, { options = {}, state = null, agents = ["a", "b", "c"], wrap = (driver) => driver } = {}) {
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "scheduler", engine });
    const world = {
      control,
      scheduler: null,
      error: null,
      run: (seconds) => control.run(control.nowUs + seconds * SECOND),
    };
    const program = async (host) => {
      if (state !== null) await makeFolder(host, "/supervisor");
      if (state !== null) await replaceFile(host, { folder: "/supervisor", name: "state" }, state);
      const driver = wrap(agentDriver(host, { manager: "manager" }));
      await startScheduler(host, { driver, size: 1, reseedTimeoutUs: SECOND, ...options }).then(
        (scheduler) => Object.assign(world, { scheduler, firstView: scheduler.view() }),
        (error) => Object.assign(world, { error: `${error.name}: ${error.message}` }),
      );
    };
    control.addHost({ name: "scheduler", program });
    control.addHost({ name: "manager", program: resourceManager() });
    for (const name of agents) control.addHost({ name, program: etcdAgent({ manager: "manager" }) });
    control.addHost({ name: "client", program: (host) => world.task?.(host) });
    for (const { name } of control.hosts) control.boot(name, true);
    await world.run(0.1);
    await use(world);
  });
}

test.each([
  [{ options: { size: 0 } }, "The size must be an integer from 1 to 7, not 0."],
  [{ options: { size: 8 } }, "The size must be an integer from 1 to 7, not 8."],
  [{ options: { roundUs: 0 } }, "roundUs must be a positive integer, not 0."],
  [{ state: new Uint8Array(20) }, "The scheduler's state is damaged"],
  [{ state: sealChecksum(Uint8Array.of(0, 0, 0, 0, 2)) }, "The scheduler's state has format 2"],
])("refuses to start: %#", (given, message) =>
  withWorld(({ error }) => expect(error).toContain(`SupervisorError: ${message}`), given),
);

test("a scheduler that has lost its disk does not found a second cluster", () =>
  withWorld(async (world) => {
    world.control.wipe("scheduler");
    world.control.boot("scheduler");
    await world.run(1);
    expect(world.error).toContain("state is missing");
  }));

test("waits for as many agents as members before it founds a cluster", () =>
  withWorld(
    async ({ run, scheduler, firstView }) => {
      expect(firstView).toMatchObject({ phase: "unhealthy", isHealthy: false, waitsFor: "the first round" });
      await run(3);
      expect(scheduler.view()).toMatchObject({ phase: "founding", generation: 0, waitsFor: "free agents" });
    },
    { options: { size: 7 } },
  ));

test("reseeds from a stopped member, and waits once all data is lost", () =>
  withWorld(async ({ control, run, scheduler }) => {
    await run(5);
    const [{ agent }] = scheduler.view().members;
    control.restart(agent);
    await run(8);
    expect(scheduler.view()).toMatchObject({ phase: "complete", generation: 2, members: [{ agent }] });
    control.wipe(agent);
    control.boot(agent);
    await run(15);
    expect(scheduler.view()).toMatchObject({ phase: "fencing", generation: 2, waitsFor: "a survivor with data" });
  }));

test("a watcher that saw a write which a reseed loses must read again, at a higher revision", () =>
  withWorld(
    async (world) => {
      const { control, run, scheduler } = world;
      const asClient = async (members, task) => {
        const servers = members.map((member, i) => ({ id: i + 1, address: clientAddressOf(member) }));
        const results = [];
        world.task = async (host) =>
          void results.push(await task(new EtcdClient(host, { servers, settings: TIMING }), host));
        control.restart("client");
        await run(4);
        return results[0];
      };
      const put = (value) => async (client) =>
        (await client.call("kv/put", { key: "k", value })).response.header.revision;
      await run(8);
      const [first, second, survivor] = scheduler.view().members;
      await asClient([first, second], put("kept"));
      control.kill(survivor.agent);
      const seen = await asClient([first, second], put("lost"));
      for (const { agent } of [first, second]) control.wipe(agent);
      for (const { agent } of [first, second, survivor]) control.boot(agent);
      await run(12);
      expect(scheduler.view()).toMatchObject({ phase: "complete", generation: 2 });

      const create = { key: "k", start_revision: seen + 1 };
      const watcher = async (client, host) => ({
        end: await follow(host, client, { create, onEvents: () => {}, lookEveryUs: SECOND, isWanted: () => true }),
        read: (await client.call("kv/range", { key: "k" })).response,
      });
      const revision = 1_000_000_000 + seen - 1;
      for (const member of scheduler.view().members)
        expect(await asClient([member], watcher)).toMatchObject({
          end: { canceled: true, compact_revision: revision },
          read: { header: { revision }, kvs: [{ value: "kept", mod_revision: seen - 1 }] },
        });
      expect(await asClient(scheduler.view().members, put("next"))).toBe(revision + 1);
    },
    { options: { size: 3 } },
  ));

test("a member's timeout restarts when it is well, even in a round whose health check fails", () => {
  let [round, flaky] = [0, null];
  // In turn, one member is silent, or the health check fails.
  const wrap = (driver) => ({
    ...driver,
    survey: () => {
      round += 1;
      return driver.survey();
    },
    status: async (task) => (task.number === flaky && round % 2 === 0 ? null : driver.status(task)),
    members: async (via) => (flaky !== null && round % 2 === 1 ? null : driver.members(via)),
  });
  return withWorld(
    async ({ run, scheduler }) => {
      await run(8);
      const { members } = scheduler.view();
      expect(members).toHaveLength(3);
      flaky = members[0].number;
      await run(8);
      expect(scheduler.view().members).toEqual(members);
    },
    { options: { size: 3, replaceTimeoutUs: 2 * SECOND }, agents: ["a", "b", "c", "d"], wrap },
  );
});

test("a scheduler that was stopped does nothing more", () =>
  withWorld(async ({ run, scheduler }) => {
    let isStopped = false;
    scheduler.stop().then(() => (isStopped = true));
    await run(5);
    expect([isStopped, scheduler.view().isHealthy]).toEqual([true, false]);
  }));
