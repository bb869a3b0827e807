/**
 * Repeats a baseline run that did not pass with the current correction settings, and returns the outcome that counts.
 * The seeds of an older baseline run as in the release that saved it, so that their costs are comparable. That includes
 * the mistakes of that release, such as rejecting a valid API call, so only a corrected run may fail a campaign.
 */
import type { RunOutcome } from "../../run/result.ts";
import { correctionsAfter } from "../../sim/behaviours.ts";
import type { Execute } from "../undecided.ts";

export async function confirmWithCorrections(outcome: RunOutcome, execute: Execute): Promise<RunOutcome> {
  const { verdict, input, properties } = outcome.result;
  const missing = correctionsAfter().filter((name) => input.settings[name] === false);
  if (verdict === "held" || missing.length === 0) return outcome;
  const settings = { ...input.settings, ...Object.fromEntries(missing.map((name) => [name, true])) };
  const corrected = await execute({ ...input, settings }, {});
  if (corrected.result.verdict !== "held") return corrected;
  const names = properties.flatMap((each) => (each.verdict === "valid" ? [] : each.name)).join(", ");
  const warning = `a baseline run passes ${names} only with this release's corrections: its costs are not compared`;
  return { ...corrected, result: { ...corrected.result, warnings: [...(corrected.result.warnings ?? []), warning] } };
}
