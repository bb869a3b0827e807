/**
 * The scenario `ranges-calm`, which injects no faults. Every operation must succeed, and every kind of administrative
 * request must succeed if it is retried.
 */
import { invalidVerdict, validVerdict } from "../../run/checks.ts";
import type { Check, Client, Outcome, PlannedOperation, Scenario } from "../../run/scenario.ts";
import type { Host } from "../../sim/host.ts";
import { adminOf, PREFIXES, type Router, wholeKey } from "../../systems/ranges/index.ts";
import { collectionClient, rangesScenario } from "./cluster.ts";
import { listed } from "./index.ts";
import { kvVariant } from "./kv.ts";
import { goalsOf } from "./goals.ts";
import { observeRequest } from "./operator.ts";
import { failedProbes } from "./probes.ts";
import { type RangesContext, routerOptions } from "./settings.ts";

const KV = kvVariant(listed("ranges-calm"));
/**
 * The key that administrative requests target. No row follows it, so no automatic split or merge can get there first.
 */
const LAST_KEY = wholeKey(PREFIXES.kv, "z");

const COMPLETE: Check = {
  name: "operations-complete",
  check: ({ history }) => {
    const failed = history.find(({ type, f }) => (type === "fail" || type === "info") && f !== "admin");
    if (failed === undefined) return validVerdict("operations-complete", history.length / 2);
    return invalidVerdict("operations-complete", history.length, [
      `a ${failed.f} failed, although there was no fault.`,
    ]);
  },
};

export const rangesCalm: Scenario = rangesScenario({
  ...KV,
  kinds: [],
  settings: {
    chaosUs: { kind: "integer", min: 2_000_000, max: 3_000_000, about: "length of the workload, in microseconds" },
    splitRequestsPerSecond: { kind: "choice", of: [0, 40], about: "load at which a range splits; 0 disables it" },
    timeoutUs: { kind: "choice", of: [5_000_000], about: "how long a request is tried" },
    resultUs: { kind: "choice", of: [5_000_000], about: "how long results are kept for retries" },
  },
  client: (host, router, context) => {
    const kv = KV.client(host, router, context);
    const admin = adminClient(host, router, context);
    const probe = async (): Promise<Outcome> => {
      const failed = await failedProbes(host, router, routerOptions(context));
      host.always(failed.length === 0, "calls-end-as-documented", () => failed);
      return { type: "ok" };
    };
    return {
      invoke: (operation) =>
        operation.value === "probe" ? probe() : (operation.f === "admin" ? admin : kv).invoke(operation),
    };
  },
  finalOperations: (context) => [
    ...KV.finalOperations(context),
    { process: 0, afterUs: 0, f: "admin", value: "probe" },
  ],
  livenessOperations: (process, context) => [
    ...KV.livenessOperations(process, context),
    ...(process === 0 ? ["lease", "move", "split", "direct", "merge", "hot"] : []).map(
      (value): PlannedOperation => ({ process, afterUs: 0, f: "admin", value }),
    ),
  ],
  checks: [
    COMPLETE,
    ...KV.checks.map(
      ({ name, check }): Check => ({
        name,
        check: (run) => check({ ...run, history: run.history.filter(({ f }) => f !== "admin") }),
      }),
    ),
  ],
});

function adminClient(host: Host, router: Router, context: RangesContext): Client {
  const goals = goalsOf(host, router, context);
  const admin = adminOf(router);
  const key = LAST_KEY;
  const request = async (kind: unknown): Promise<boolean> => {
    if (kind === "direct" || kind === "hot") return goals[kind]();
    if (kind === "split" || kind === "merge") return observeRequest(host, { kind, key }, admin[kind](key));
    const holders = (await admin.ranges()).at(-1)!.members.map(({ node }) => node);
    const holder = host.random.pick(holders);
    const node = (await admin.nodes()).find((each) => each.isLive && !each.isLeaving && !holders.includes(each.name));
    return kind === "lease" || node === undefined
      ? observeRequest(host, { kind: "lease", key, node: holder }, admin.transferLease(key, holder))
      : observeRequest(host, { kind: "move", key, node: node.name }, admin.move(key, holder, node.name));
  };
  return collectionClient(host, async ({ value }) =>
    (await request(value)) ? { type: "ok" } : { type: "fail", error: "refused" },
  );
}
