/**
 * Counts the grants of a lock that are lost immediately, with no fault since the grant. This is not a failure: after an
 * earlier fault, even a correct lock's reply may be out of date, and a participant cannot distinguish the two cases.
 * Results report the count as `grantsLostAtOnce`.
 */
import type { Interval } from "../checkers/holders.ts";
import { injectedFaults } from "../nemesis/execute/injected.ts";
import type { Floors, ScenarioContext } from "../run/scenario.ts";
import { stateOf } from "../run/scenario-extension.ts";
import type { Control } from "../sim/control.ts";

export const hostOf = (holder: string): string => holder.split("#")[0]!;

type Step = "granted" | "lost";

type Listeners = {
  onGrant?: (host: string, step: Step) => void;
  /** Gets the fencing token of a grant that was already lost when `acquire` returned. The program still has that token. */
  onLateToken?: (host: string, token: string) => void;
};

/** Grants and losses are not sent as observations, because the triggers of stored plans count observations. */
export const GRANTS = { state: (): Listeners => ({}) };

/**
 * Returns a function that counts the grants lost within `noticeUs` without a fault. A loss reported that early may have
 * preceded the grant.
 */
export function watchLostGrants(control: Control, context: ScenarioContext, noticeUs: number): () => number {
  const grantedUs = new Map<string, number>();
  const losses: (Interval & { readonly host: string })[] = [];
  stateOf(GRANTS, context).onGrant = (host, step) => {
    if (step === "granted") grantedUs.set(host, control.nowUs);
    const startUs = grantedUs.get(host)!;
    const endUs = control.nowUs;
    if (step === "lost" && endUs - startUs <= noticeUs) losses.push({ host: hostOf(host), startUs, endUs });
  };
  const isProvoked = (loss: (typeof losses)[number]): boolean =>
    injectedFaults(control).some(
      ({ hosts, startUs, endUs }) =>
        startUs <= loss.endUs &&
        endUs >= loss.startUs &&
        (hosts.length === 0 || hosts.some((host) => host === loss.host || context.nodes.includes(host))),
    );
  return () => losses.filter((loss) => !isProvoked(loss)).length;
}

export const lostGrantsGap: NonNullable<Floors["gap"]> = (_, counts = {}) =>
  counts["grantsLostAtOnce"] ? "a grant was lost at once, with no fault since the grant" : null;
