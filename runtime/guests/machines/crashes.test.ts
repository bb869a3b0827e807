/** The time by which a process has run ahead on a slow disk must not outlast the process. */
import { expect, test } from "vitest";
import { systemCallsOf } from "../../../sim/disk/system-calls.ts";
import { onMachines } from "./machines.fixture.ts";
import { currentProcess } from "./process.ts";

const SECOND = 1_000_000;
const SLOW = { kind: "disk-slow", factor: 2, minUs: 100 * SECOND, fault: { index: 0, kind: "disk-slow", effects: 0 } };

function create(host, path) {
  const work = (files) => files.touch(files.open(path, { create: true, exclusive: false }), { modifiedMs: 1 });
  systemCallsOf(host.disk).block({ name: "open", path, work });
}

function remove(host, path) {
  systemCallsOf(host.disk).block({ name: "unlink", path, work: (files) => files.unlink(path) });
}

/**
 * Runs `start` on n1, beside the hosts `others`. `start` gets a `worker`, which makes a slow call after 1 s, and a
 * `bystander`. The worker's host is crashed after 2 s. Returns the seconds at which the programs work after that.
 */
async function crashWhileAhead(crash, start, { others = [], work = (host) => create(host, "/data") } = {}) {
  const seconds = [];
  let victim = null;
  let hasCrashed = false;
  const check = (host) => {
    const self = currentProcess();
    create(host, `/${self.host.name}`);
    self.usePorts(true);
    self.output(() => seconds.push(Math.floor(self.nowUs / SECOND)));
  };
  const worker = (host) => {
    if (hasCrashed) return void host.timers.after(2 * SECOND, () => check(host));
    host.timers.after(SECOND, () => {
      victim = currentProcess();
      const heal = victim.host.disk.setFault(SLOW);
      work(host);
      victim.usePorts(true);
      heal();
    });
  };
  const bystander = (host) => {
    create(host, "/lock");
    host.timers.after(hasCrashed ? 2 * SECOND : 4 * SECOND, () => check(host));
  };
  const script = async (control) => {
    await control.run(2 * SECOND);
    hasCrashed = true;
    // A thread ends with its process.
    control[crash](victim.main.host.name);
    control.boot("n1");
    await control.run(200 * SECOND);
  };
  const n1 = (host) => start(host, { worker, bystander });
  await onMachines({ n1, ...Object.fromEntries(others.map((name) => [name, bystander])) }, script);
  return seconds.sort((x, y) => x - y);
}

const alone = (host, { worker }) => worker(host);
const parentOf = (role, other, isThread) => (host, programs) => {
  currentProcess().spawn(programs[other], { isThread });
  programs[role](host);
};

test.each([
  ["kill", "a single process", alone, [], [4]],
  ["powerLoss", "a single process", alone, [], [4]],
  ["kill", "one of two processes", alone, ["n2"], [4, 5]],
  ["powerLoss", "one of two processes", alone, ["n2"], [4, 4]],
  ["kill", "a child", parentOf("bystander", "worker", false), [], [4]],
  ["powerLoss", "a child", parentOf("bystander", "worker", false), [], [4, 4]],
  ["kill", "a parent", parentOf("worker", "bystander", false), [], [4, 5, 5]],
  ["kill", "a thread", parentOf("bystander", "worker", true), [], [5, 5]],
])(
  "%s of %s with 100 s of blocking calls left does not freeze the machine",
  async (crash, _, start, others, seconds) => {
    expect(await crashWhileAhead(crash, start, { others })).toEqual(seconds);
  },
);

test("the holder of a lock that a killed process removes in the future waits until then", async () => {
  const work = (host) => remove(host, "/lock");
  expect(await crashWhileAhead("kill", alone, { others: ["n2"], work })).toEqual([5, 101]);
});
