/** The shrinking pass for a run that consists of service episodes. */
import { type Pass, trying } from "./attempts.ts";

/**
 * Keeps only the episode of each check's first finding, which determines the signature. Episodes are independent, so
 * the others can all be removed.
 */
export const ownEpisodes: Pass = trying("operations", ({ input, details }) => {
  const { findings = [] } = details.result.episodes ?? {};
  const first = findings.filter((each) => findings.find(({ check }) => check === each.check) === each);
  const wanted = first.map(({ operation }) => JSON.stringify(operation));
  const workload = input.workload.filter((each) => wanted.includes(JSON.stringify(each)));
  return workload.length < input.workload.length ? [{ ...input, workload }] : [];
});
