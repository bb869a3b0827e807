import assert from "node:assert";
import { expect, test } from "vitest";
import { execute } from "../../../run/execute.ts";
import { application } from "../../../services/application.ts";
import { serviceFindings } from "./service.ts";
import { stepsTo } from "../selection/pipeline.ts";
import { failedIn } from "../focus/violation.ts";

const invoices = application({
  name: "invoices",
  hosts: { redis: { server: "redis" }, worker: { entry: "../../../services/fixtures/invoices.cjs", replicas: 2 } },
  invariants: [
    {
      name: "numbers are unique",
      redis: ["LRANGE", "invoices", "0", "-1"],
      holds: ({ reply }) => assert(new Set(reply).size === reply.length, "a number is used twice"),
    },
  ],
});

test("an expired lock is told in Redis commands, with their source lines, the pause and the expiry", async () => {
  // SET, its reply, LLEN, its reply.
  const when = { on: "message", name: "stream", count: 4, afterUs: 5_000_000 };
  const pause = { kind: "pause", hosts: ["trigger"], when, forUs: 45_000_000 };
  const input = { seed: "1", settings: { chaosUs: 70_000_000 }, plan: { format: 1, faults: [pause] } };
  const outcome = await execute(invoices, input, { isTracing: true, isTracingContents: true });
  expect(outcome.result.digest).toBe((await execute(invoices, input)).result.digest);
  const { trace } = outcome;
  const strikes = trace.filter(({ action }) => action === "nemesis.strike");
  const end = trace.findIndex(({ action, data }) => action === "client.ok" && data.f === "invariant");
  const { evidence } = failedIn(outcome);
  const findings = serviceFindings({ trace, evidence, end, clients: ["c1"], strikes });
  const failure = { recording: { outcome, reports: [] }, evidence, end, suspects: [[0]], findings };
  const steps = stepsTo(failure).filter(({ step }) => step !== null);
  expect(steps.map(({ text, step }) => `${text}${step.mark && ` <- ${step.mark}`}`).join("\n")).toMatchInlineSnapshot(`
    "worker-2 to redis: SET lock 1 NX PX 30000 -> nil  at invoices.cjs:14
    worker-2 to redis: SET lock 1 NX PX 30000 -> OK  at invoices.cjs:14
    worker-2 to redis: LLEN invoices -> 1  at invoices.cjs:15
    pause of worker-2 until 55011.618 ms <- fault
    worker-1 to redis: SET lock 1 NX PX 30000 -> nil  at invoices.cjs:14
    redis prints: Key lock has expired.
    worker-1 to redis: SET lock 1 NX PX 30000 -> OK  at invoices.cjs:14
    worker-1 to redis: LLEN invoices -> 1  at invoices.cjs:15
    worker-1 to redis: RPUSH invoices inv-1 -> 2  at invoices.cjs:16
    worker-1 prints: issued inv-1
    worker-1 to redis: DEL lock -> 1
    worker-2 resumes (1 queued event)
    worker-2 to redis: RPUSH invoices inv-1 -> 3  at invoices.cjs:16 <- last write of the value
    worker-2 prints: issued inv-1
    worker-2 to redis: DEL lock -> 0
    c1 completes invariant numbers are unique -> {"rows":[], "reply":["inv-0","inv-1","inv-1","inv-3","inv-4"], "seen":5} <- violation"
  `);
});
