/**
 * Counts the grants of a lock that are lost immediately, with no fault since the grant. This is not a failure: after an
 * earlier fault, even a correct lock's reply may be out of date, and a participant cannot distinguish the two cases.
 * Results report the count as `grantsLostAtOnce`.
 */
import type { Interval } from "../checkers/holders.ts";
import { injectedFaults } from "../nemesis/execute/injected.ts";
import type { Floors, ScenarioContext } from "../run/scenario.ts";
import type { Control } from "../sim/control.ts";

export const hostOf = (holder: string): string => holder.split("#")[0]!;

type Step = "granted" | "lost";

/**
 * Each run's listener for grants and losses. They are not sent as observations, because the triggers of stored plans
 * count observations.
 */
const listeners: WeakMap<ScenarioContext, (host: string, step: Step) => void> = new WeakMap();

export function noteGrant(context: ScenarioContext, host: string, step: Step): void {
  listeners.get(context)?.(host, step);
}

const tokenListeners: WeakMap<ScenarioContext, (host: string, token: string) => void> = new WeakMap();

/**
 * Reports the fencing token of a grant that was already lost when `acquire` returned. The program has still received
 * that token.
 */
export function noteLateToken(context: ScenarioContext, host: string, token: string): void {
  tokenListeners.get(context)?.(host, token);
}

export function onLateToken(context: ScenarioContext, listener: (host: string, token: string) => void): void {
  tokenListeners.set(context, listener);
}

/**
 * Returns a function that counts the grants lost within `noticeUs` without a fault. A loss reported that early may have
 * preceded the grant.
 */
export function watchLostGrants(control: Control, context: ScenarioContext, noticeUs: number): () => number {
  const grantedUs = new Map<string, number>();
  const losses: (Interval & { readonly host: string })[] = [];
  listeners.set(context, (host, step) => {
    if (step === "granted") grantedUs.set(host, control.nowUs);
    const startUs = grantedUs.get(host)!;
    const endUs = control.nowUs;
    if (step === "lost" && endUs - startUs <= noticeUs) losses.push({ host: hostOf(host), startUs, endUs });
  });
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
