import { expect, test } from "vitest";
import { withNodeEngine } from "../../runtime/engine.ts";
import { Control } from "../../sim/control.ts";
import { sealChecksum } from "../kit/checksum.ts";
import { makeFolder, replaceFile } from "../kit/files.ts";
import { agentDriver, etcdAgent, resourceManager, startScheduler } from "./index.ts";

const SECOND = 1_000_000;

/** A scheduler, whose `scheduler` or `error` is that of its latest boot, and three agents. */
function withWorld(use, { options = {}, state = null } = {}) {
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
      const driver = agentDriver(host, { manager: "manager" });
      await startScheduler(host, { driver, size: 1, reseedTimeoutUs: SECOND, ...options }).then(
        (scheduler) => Object.assign(world, { scheduler, firstView: scheduler.view() }),
        (error) => Object.assign(world, { error: `${error.name}: ${error.message}` }),
      );
    };
    control.addHost({ name: "scheduler", program });
    control.addHost({ name: "manager", program: resourceManager() });
    for (const name of ["a", "b", "c"]) control.addHost({ name, program: etcdAgent({ manager: "manager" }) });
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

test("a scheduler that was stopped does nothing more", () =>
  withWorld(async ({ run, scheduler }) => {
    let isStopped = false;
    scheduler.stop().then(() => (isStopped = true));
    await run(5);
    expect([isStopped, scheduler.view().isHealthy]).toEqual([true, false]);
  }));
