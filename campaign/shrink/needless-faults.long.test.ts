import { expect, test } from "vitest";
import { execute } from "../../run/execute.ts";
import { scenario } from "../../run/scenario.ts";
import { kindsOf } from "../failures/signature.ts";
import { failingOf } from "./failing.ts";
import { detailsOf, localBatchRunner } from "./local-batch-runner.fixture.ts";
import { everyPass } from "./passes.ts";
import { shrink } from "./shrink.ts";

const KILL = { format: 1, faults: [{ kind: "kill", hosts: ["n1"], atUs: 700_000, forUs: 1000 }] };

/** A node that fails after a second of its boot if `isWrong`. A kill gives it other random numbers. */
function subjectOf(isWrong) {
  return scenario({
    name: "coin",
    title: "t",
    settings: { nodes: { kind: "choice", of: [1], about: "a" } },
    faults: { kinds: ["kill"] },
    node: () => (host) => void host.timers.after(1_000_000, () => host.always(!isWrong(host), "is right")),
    checks: [],
    watch: () => ({}),
  });
}

/** Shrinks the first run that fails with the kill, and passes without it. */
async function shrunkOf(subject, workers = 1) {
  for (let seed = 1; ; seed++) {
    const input = { seed: `${seed}`, settings: { chaosUs: 2_000_000, healing: "all" }, plan: KILL };
    const details = await detailsOf(execute, subject, input);
    const calm = await detailsOf(execute, subject, { ...input, plan: { format: 1, faults: [] } });
    if (details.result.verdict !== "failed" || calm.result.verdict === "failed") continue;
    const as = { scenario: { name: "coin", file: null } };
    const limits = { pass: everyPass(subject), isBrief: true };
    return shrink(localBatchRunner(execute, subject, workers), as, failingOf(details), kindsOf(details), limits);
  }
}

test("a kill that only changes the random numbers is removed, with any number of workers", async () => {
  const subject = subjectOf((host) => host.random.chance(250_000));
  const { record } = await shrunkOf(subject);
  expect(record.after.faults).toBe(0);
  expect(record.tried["needless faults"].smaller).toBe(1);
  expect((await shrunkOf(subject, 3)).record).toEqual(record);
});

test("a kill that the failure needs stays, and costs two attempts if the failure needs no luck", async () => {
  const { record } = await shrunkOf(subjectOf((host) => host.boot.incarnation > 1));
  expect(record.after.faults).toBe(1);
  expect(record.tried["needless faults"]).toEqual({ attempts: 2, smaller: 0 });
});
