/** The page of a worker whose lock expires during a pause, next to a program that polls an empty queue. */
import { execute } from "../../../run/execute.ts";
import { application } from "../../../services/application.ts";
import { stepsPart } from "./explanation-data.ts";
import { type RunPageDocument, runPage } from "./run-data.ts";

export async function expiredLockPage(): Promise<RunPageDocument> {
  const worker = { entry: "../../../services/fixtures/invoices.cjs", replicas: 2 };
  const holds = ({ reply }) => new Set(reply).size === reply.length;
  const scenario = application({
    name: "invoices",
    hosts: { redis: { server: "redis" }, worker, mailer: { entry: "../../../services/fixtures/polls.cjs" } },
    invariants: [{ name: "numbers are unique", redis: ["LRANGE", "invoices", "0", "-1"], holds }],
  });
  const when = { on: "message", name: "stream", count: 4, afterUs: 5_000_000 };
  const plan = { format: 1, faults: [{ kind: "pause", hosts: ["trigger"], when, forUs: 45_000_000 }] };
  const input = { seed: "1", settings: { chaosUs: 70_000_000 }, plan };
  const outcome = await execute(scenario, input, { isTracing: true, isTracingContents: true });
  return runPage(outcome, { replay: "", explanation: stepsPart(outcome, scenario) });
}
