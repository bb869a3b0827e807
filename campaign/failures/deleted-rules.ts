/**
 * Decides whether a stored failure violated a design rule that has since been deleted. A repro records its kinds of
 * failure, but some kinds are shared by a design rule and a correctness property (obligation).
 */
import { isOfDeletedRule, SHARED_KINDS } from "../../checkers/design-rule.ts";
import type { RunInput } from "../../run/result.ts";
import { behavioursOf, settingOfRelease } from "../../sim/behaviours.ts";
import type { Repro } from "./repro.ts";

/**
 * A stored kind of failure attributed to a deleted design rule. Unless `isCertain`, the failure may instead have
 * violated a correctness property with the same kind.
 */
export type DeletedRule = { readonly kind: string; readonly isCertain: boolean };

/** The kinds of failure and the digest of a later replay of a repro's input. */
export type Rerun = { readonly kinds: readonly string[]; readonly digest: string | null };

/**
 * Appended to a message about a deleted design rule if the failure may instead have violated a correctness property.
 */
export const OR_OBLIGATION: string = ", unless the failure violated a correctness property";

export function deletedRulesOf(repro: Pick<Repro, "kinds" | "input" | "digest">, rerun: Rerun): DeletedRule[] {
  return (repro.kinds ?? []).flatMap((kind) => {
    if (isOfDeletedRule(kind)) return { kind, isCertain: true };
    if (!isShared(kind) || !couldFailByDesign(repro.input)) return [];
    const isSameRun = rerun.digest !== null && rerun.digest === repro.digest;
    // Before 0.8.0, violating a design rule ended the run. The replay now runs longer, and may go on to violate a
    // correctness property with the same kind.
    const stoppedAtRule = !isSameRun && !behavioursOf(repro.input.settings).separatesDesignRules;
    if (rerun.kinds.some((each) => isWithin(each, kind)) && !stoppedAtRule) return [];
    // With an identical digest, a correctness violation would have recurred, so the failure was certainly of the design
    // rule.
    return { kind, isCertain: isSameRun };
  });
}

function isShared(kind: string): boolean {
  return SHARED_KINDS.some((each) => isWithin(each, kind));
}

/** Returns true if `kind` equals `kindOrProperty`, or is one of the kinds of failure of that property. */
function isWithin(kind: string, kindOrProperty: string): boolean {
  return kind === kindOrProperty || kind.startsWith(`${kindOrProperty}: `);
}

/**
 * Returns true if the recorded run still checked the deleted design rules, and treated them as failures, not as
 * warnings.
 */
function couldFailByDesign(input: (Repro["input"] & Pick<RunInput, "designRules">) | undefined): boolean {
  if (input === undefined || input.settings[settingOfRelease("0.10.0")] === true) return false;
  return input.designRules === undefined
    ? !behavioursOf(input.settings).warnsOfDesign
    : input.designRules === "current";
}
