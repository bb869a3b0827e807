/**
 * Decides whether a stored failure was of a design rule that has been deleted. A repro records the kinds of its failure,
 * but not whether a rule or an obligation of such a kind was broken.
 */
import { isOfDeletedRule, SHARED_KINDS } from "../../checkers/design-rule.ts";
import type { RunInput } from "../../run/result.ts";
import { behavioursOf, settingOfRelease } from "../../sim/behaviours.ts";
import type { Repro } from "./repro.ts";

/** Unless `isCertain`, the failure may also have been of an obligation of the same kind. */
export type DeletedRule = { readonly kind: string; readonly isCertain: boolean };

/** What a later run of the same input has shown. */
export type Rerun = { readonly kinds: readonly string[]; readonly digest: string | null };

/** The end of a sentence about a deleted rule, if that is not certain. */
export const OR_OBLIGATION: string = ", unless the failure violated a correctness property";

export function deletedRulesOf(repro: Pick<Repro, "kinds" | "input" | "digest">, rerun: Rerun): DeletedRule[] {
  return (repro.kinds ?? []).flatMap((kind) => {
    if (isOfDeletedRule(kind)) return { kind, isCertain: true };
    if (!isShared(kind) || !couldFailByDesign(repro.input)) return [];
    const isSameRun = rerun.digest !== null && rerun.digest === repro.digest;
    // Before 0.8.0, a rule ended the run. The longer run of today may break an obligation of the same kind.
    const stoppedAtRule = !isSameRun && !behavioursOf(repro.input.settings).separatesDesignRules;
    if (rerun.kinds.some((each) => isWithin(each, kind)) && !stoppedAtRule) return [];
    // An obligation that was broken in the same events would be broken again.
    return { kind, isCertain: isSameRun };
  });
}

function isShared(kind: string): boolean {
  return SHARED_KINDS.some((each) => isWithin(each, kind));
}

/** The name of a property stands for all of its kinds. */
function isWithin(kind: string, kindOrProperty: string): boolean {
  return kind === kindOrProperty || kind.startsWith(`${kindOrProperty}: `);
}

/** The run had the rules of the shared kinds, and they did more than warn. */
function couldFailByDesign(input: (Repro["input"] & Pick<RunInput, "designRules">) | undefined): boolean {
  if (input === undefined || input.settings[settingOfRelease("0.10.0")] === true) return false;
  return input.designRules === undefined
    ? !behavioursOf(input.settings).warnsOfDesign
    : input.designRules === "current";
}
