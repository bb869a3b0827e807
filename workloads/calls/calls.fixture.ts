/** Small workloads and single runs for the tests of this folder. */
import { describeKinds } from "../../campaign/failures/signature.ts";
import { workload } from "../index.ts";
import { execute } from "../../run/execute.ts";

export const SECOND = 1_000_000;
export const QUICK = { withinUs: 10 * SECOND, limits: { overtimeUs: 1 } };
export const PAUSE = { kind: "pause", hosts: ["n1"], atUs: SECOND, forUs: 1_000 };
export const never = () => new Promise(() => {});
export const throwing = (error) => () => Promise.reject(error);

export async function outcomeOf(scenario, faults = [], settings = {}, operations = undefined) {
  const input = { seed: "1", plan: { format: 1, faults }, settings: { chaosUs: 3 * SECOND, ...settings } };
  const outcome = await execute(scenario, { ...input, ...(operations && { workload: operations }) });
  const reason = outcome.result.properties.map((each) => each.reason).join("\n");
  return { ...outcome.result, history: outcome.history, kinds: describeKinds(outcome), reason };
}

/** Returns a function that does `sometimes` at every seventh call. */
export function seventh(sometimes, usually = () => 1) {
  let count = 0;
  return (...args) => (++count % 7 === 0 ? sometimes() : usually(...args));
}

/** It has no model. */
export function echo(sometimes, more = {}) {
  const participant = () => ({ call: seventh(sometimes) });
  const writes = { call: (_, { unique }) => [unique] };
  return workload({ ...QUICK, stress: false, participant, participants: 1, writes, ...more });
}
