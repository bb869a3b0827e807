/** The README's command for a core system reaches whatever its narrow scenarios do, and validates it. */
import { expect, test } from "vitest";
import { execute, run } from "../run/execute.ts";
import { SCENARIOS as BALANCER } from "./balancer/index.ts";
import { SCENARIOS as KV } from "./kv/index.ts";
import { kv } from "./kv/kv.ts";
import { SCENARIOS as MEMBERSHIP } from "./membership/index.ts";
import { stack } from "./stack/stack.ts";
import { sweep } from "../tests/sweep.ts";

/** These checks hold only under the plan, or the calm, of their scenario. */
const STAGED = [
  ...["replaces-the-leader", "keeps-the-leader", "writes-complete"],
  ...["hands-over", "operations-complete", "storage.drilled", "throughput-returns"],
];
const SEEDS_MAX = 200;

/** The marks of the system, the `sometimes` conditions that were true, and the properties that were checked. */
async function reachedBy(scenario, seed) {
  const { result } = await execute(scenario, { seed: `reach/${seed}` });
  expect(result.verdict, `${scenario.name} ${result.seed}`).toBe("held");
  return [
    ...Object.keys(result.marks).filter((mark) => !/^(disk|net)\./.test(mark)),
    ...Object.keys(result.sometimes).filter((name) => result.sometimes[name]),
    ...result.properties.map(({ name }) => name),
  ];
}

async function missedBy(scenario, wanted) {
  const missed = new Set(wanted);
  for (let seed = 0; seed < SEEDS_MAX && missed.size > 0; seed++)
    for (const name of await reachedBy(scenario, seed)) missed.delete(name);
  return [...missed];
}

test.for([KV, MEMBERSHIP, BALANCER].map(([main, ...narrow]) => ({ name: main.name, main, narrow })))(
  "$name reaches the marks, conditions and properties of its narrow scenarios",
  async ({ main, narrow }) => {
    const wanted = [];
    // membership-large is membership with more nodes, and takes minutes.
    for (const { load } of narrow.filter(({ name }) => name !== "membership-large"))
      for (let seed = 0; seed < sweep(1, 4); seed++) wanted.push(...(await reachedBy(await load(), seed)));
    const unstaged = wanted.filter((name) => !STAGED.includes(name));
    expect(await missedBy(await main.load(), unstaged)).toEqual([]);
  },
);

test("stack reaches the features of the KV store", async () => {
  const features = ["kv.group-changed", "raft.lease-read", "kv.storage-drilled", "raft.repaired"];
  expect(await missedBy(stack, features)).toEqual([]);
});

test("a run with lease reads and changes of membership is validated against both", async () => {
  const settings = {
    hasLeaseReads: true,
    hasMembershipChanges: true,
    hasFaults: false,
    chaosUs: 2_000_000,
    pace: "usual",
  };
  const { verdict, specification } = await run(kv, { seed: "2", settings }, { isValidating: true });
  expect([verdict, specification.module]).toEqual(["held", "RaftMembershipTrace"]);
  expect(Math.min(specification.matched.LeaseRead, specification.matched.ChangeGroup)).toBeGreaterThan(0);
});

test("a boot after a repair is validated as one", async () => {
  const settings = { hasRepair: true, endsWithDiskRot: true, nodes: 3, chaosUs: 300_000 };
  for (let seed = 1; seed <= 20; seed++) {
    const { verdict, specification } = await run(kv, { seed: `${seed}`, settings }, { isValidating: true });
    expect(verdict).toBe("held");
    if (specification.matched.RepairedRestart === 1) return;
  }
  expect.fail("no node was repaired");
});

test("an old log and old clocks pass 2^32 in a validated run", async () => {
  const settings = { hasOldLog: true, hasOldClocks: true, hasFaults: false, chaosUs: 2_000_001, latencyUs: 401 };
  let turn = null;
  const watch = (control, ...rest) => {
    control.world.onObservation("raft.turn", (_host, _boot, record) => (turn = record));
    return kv.watch(control, ...rest);
  };
  expect((await run({ ...kv, watch }, { seed: "2", settings }, { isValidating: true })).verdict).toBe("held");
  expect(Math.min(turn.nowUs, turn.after.snapshotIndex)).toBeGreaterThan(0x1_0000_0000);
});
