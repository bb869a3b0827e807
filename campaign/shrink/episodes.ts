/** The step that shrinks a run of episodes. */
import { type Pass, trying } from "./attempts.ts";

/** Episodes are independent, and each finding names its own. The first of each check makes its signature. */
export const ownEpisodes: Pass = trying("operations", ({ input, details }) => {
  const { findings = [] } = details.result.episodes ?? {};
  const first = findings.filter((each) => findings.find(({ check }) => check === each.check) === each);
  const wanted = first.map(({ operation }) => JSON.stringify(operation));
  const workload = input.workload.filter((each) => wanted.includes(JSON.stringify(each)));
  return workload.length < input.workload.length ? [{ ...input, workload }] : [];
});
