/** After the faults, the operators repair the group and the leader hands over. A host may die at any point of that. */
import { expect, test } from "vitest";
import { execute } from "../../run/execute.ts";
import { sweep } from "../../tests/sweep.ts";
import { kv } from "./kv.ts";
import { ledgerOf } from "../raft/replica/ledger.ts";

const SETTINGS = { changesReplicas: true, chaosUs: 1_000_000, hasFaults: false };
const POLL_US = 200;

/**
 * Returns a variant of `kv` that calls `act` once, `delayUs` after the operators have reached `phase`. The callback
 * receives the voters that are up, with the leader first.
 */
function acting(phase, delayUs, act) {
  const watch = (control, context, options) => {
    const result = kv.watch(control, context, options);
    const ledger = ledgerOf(context);
    const poll = () => {
      if (ledger.phase !== phase) return void control.after(ledger.phase === "faults" ? 20_000 : POLL_US, poll);
      const voters = ledger.voters.filter((name) => ledger.statusOf(name) !== undefined);
      const follows = (name) => ledger.statusOf(name).role === "follower";
      const hosts = [...voters.filter((name) => !follows(name)), ...voters.filter(follows)];
      control.after(delayUs, () => act(control, hosts, ledger));
    };
    control.after(0, poll);
    return result;
  };
  return { ...kv, watch };
}

const CASES = [0, 1, 2].flatMap((victim) =>
  sweep([0, 2_000], [0, 300, 1_000, 2_000, 5_000, 20_000]).map((delayUs) => ({ victim, delayUs })),
);

test.each(CASES)("the run holds if voter $victim dies $delayUs µs into the handover", async ({ victim, delayUs }) => {
  for (let seed = 1; seed <= sweep(1, 6); seed++) {
    let hasDied = false;
    const scenario = acting("handover", delayUs, (control, hosts) => {
      hasDied = control.kill(hosts[victim]);
      control.after(1_500_000, () => control.boot(hosts[victim]));
    });
    const { result } = await execute(scenario, { seed: `last-steps/${seed}`, settings: SETTINGS });
    expect(hasDied).toBe(true);
    expect(result.properties.filter(({ verdict }) => verdict === "invalid")).toEqual([]);
    expect(result.properties.find(({ name }) => name === "replica-operable").verdict).toBe("valid");
  }
});

test("a step of the repair is reported as a failed call only after that call was made", async () => {
  const reasons = [];
  const scenario = acting("repair", 0, (control, [leader], ledger) => {
    control.kill(leader);
    reasons.push(ledger.missingStep().replace(leader, "X"));
    ledger.noteRepairCall(ledger.repair());
    reasons.push(ledger.missingStep().replace(leader, "X"));
  });
  await execute(scenario, { seed: "last-steps/1", settings: SETTINGS });
  expect(reasons).toEqual(["the group has no leader that could remove X", "the call to remove X fails"]);
});

test("a host that restarts while a call admits it does not use up the members of the specification", async () => {
  let ledger = null;
  const watch = (control, context, options) => {
    const result = kv.watch(control, context, options);
    ledger = ledgerOf(context);
    return result;
  };
  const plan = { format: 1, faults: [{ kind: "kill", hosts: ["n3"], atUs: 1_298_200, forUs: 202_549 }] };
  const input = { seed: "pre-kv/aimed/59", plan, settings: { changesReplicas: true } };
  expect((await execute({ ...kv, watch }, input)).result.verdict).toBe("held");
  const ids = ledger.newest.roster.nextId - 1;
  expect(ids, "the run no longer uses up the operators' ids, so choose another seed").toBeGreaterThanOrEqual(10);
  expect(ids).toBeLessThanOrEqual(16);
});
