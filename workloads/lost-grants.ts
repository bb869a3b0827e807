/**
 * Counts the grants of a lock that are lost at once, with no fault since the grant. That is no failure: after an earlier
 * fault, the reply of a correct lock may be out of date too, and a participant cannot tell the two apart.
 * Results have the count as `grantsLostAtOnce`.
 */
import type { Interval } from "../checkers/holders.ts";
import { injectedFaults } from "../nemesis/execute/injected.ts";
import type { Floors, ScenarioContext } from "../run/scenario.ts";
import type { Control } from "../sim/control.ts";

export const hostOf = (holder: string): string => holder.split("#")[0]!;

type Step = "granted" | "lost";

/** Not an observation, because the triggers of stored plans count those. */
const listeners: WeakMap<ScenarioContext, (host: string, step: Step) => void> = new WeakMap();

export function noteGrant(context: ScenarioContext, host: string, step: Step): void {
  listeners.get(context)?.(host, step);
}

const tokenListeners: WeakMap<ScenarioContext, (host: string, token: string) => void> = new WeakMap();

/** For a grant that was already lost when `acquire` returned. The program has its token all the same. */
export function noteLateToken(context: ScenarioContext, host: string, token: string): void {
  tokenListeners.get(context)?.(host, token);
}

export function onLateToken(context: ScenarioContext, listener: (host: string, token: string) => void): void {
  tokenListeners.set(context, listener);
}

/** A loss that is reported within `noticeUs` may have preceded the grant. Returns the function that counts them. */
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
