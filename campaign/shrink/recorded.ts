/** Replays a recorded failure before it is shrunk, to check that it still fails in the same way. */
import type { Repro } from "../failures/repro.ts";
import { firstInvalid } from "../failures/repro.ts";
import { describeSignature, kindsOf, type Signature } from "../failures/signature.ts";
import { type Failing, failingOf } from "./failing.ts";
import type { BatchRunner, RunsAs } from "./batch-runner.ts";

export type Reproduced =
  | { readonly kind: "failing"; readonly failing: Failing; readonly signatures: readonly Signature[] }
  | { readonly kind: "held" }
  /** The replay had no verdict, or the run cannot be shrunk. `reason` says why. */
  | { readonly kind: "unknown"; readonly reason: string }
  /** The run fails, but its first violated property is not the recorded one. */
  | { readonly kind: "another"; readonly property: string | null }
  | { readonly kind: "diverged" };

/**
 * Replays a repro and classifies the result. With `isAsRecorded`, code and input are believed unchanged, so the digest
 * must match. With `mustKeepProperty`, the first violated property must be the recorded one. Throws on an internal
 * error.
 */
export async function reproduce(
  batchRunner: BatchRunner,
  as: RunsAs,
  repro: Repro,
  isAsRecorded: boolean,
  mustKeepProperty = true,
): Promise<Reproduced> {
  const [result] = await batchRunner.run(as, [repro.input]);
  if (result === undefined)
    return { kind: "unknown", reason: "shrinking was stopped before the failure was reproduced" };
  if (result.type === "killed") return { kind: "unknown", reason: `its run was ${result.reason}` };
  if (result.type === "error") throw new Error(`${repro.scenario}: ${result.message}\n${result.stack}`);
  const { summary, details } = result;
  if (isAsRecorded && repro.digest !== null && summary.digest !== repro.digest) return { kind: "diverged" };
  if (summary.verdict === "held" || details === null) return { kind: "held" };
  if (summary.verdict === "unknown")
    return { kind: "unknown", reason: `its verdict is ${repro.verdict === "unknown" ? "" : "now "}unknown` };
  const property = firstInvalid(details.result);
  if (mustKeepProperty && property !== repro.property) return { kind: "another", property };
  const failing = failingOf(details);
  if (failing === null) return { kind: "unknown", reason: "the scenario gives no plan or no operations" };
  return { kind: "failing", failing, signatures: kindsOf(details) };
}

/** Moves the signature for `kind` to the front, because the shrinker preserves only the first signature. */
export function keptFirst(signatures: readonly Signature[], kind: string | undefined): Signature[] {
  const isOwn = (each: Signature): number => Number(describeSignature(each) === kind);
  return signatures.toSorted((x, y) => isOwn(y) - isOwn(x));
}

/** Why the recorded failure was not shrunk, as a sentence. */
export function unshrunkText(found: Exclude<Reproduced, { kind: "failing" }>, recorded: string | null): string {
  switch (found.kind) {
    case "held":
      return recorded === null ? "the run passes." : "the run no longer fails.";
    case "unknown":
      return `${found.reason}.`;
    case "another":
      return `the run now fails differently (${found.property}, recorded ${recorded ?? "none"}).`;
    case "diverged":
      return "the digest differs although code and input are the same: this run is not deterministic.";
  }
}
