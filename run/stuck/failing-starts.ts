/** Detects participants whose `start`, `work` or `subscribe` throws at every boot. Each such error ends the process. */
import type { Control } from "../../sim/control.ts";
import type { Run } from "../run.ts";
import { errorKind } from "../verdict/text-kinds.ts";

export type FailingStart = { readonly host: string; readonly reason: string; readonly times: number };

/**
 * Matches the exit reason that workloads/participant.ts gives when a participant's function throws, such as "start()
 * threw …".
 */
const THREW = /^\w+\(\) threw /;
const TIMES_MIN = 3;

/**
 * Returns the hosts whose last three or more boots since `sinceUs` all ended with the same kind of thrown error, and
 * that have not recovered since.
 */
export function failingStarts({ exits, hosts, nowUs }: Control, sinceUs = 0): FailingStart[] {
  return hosts.flatMap(({ name }) => {
    const own = exits.filter(({ host, timeUs }) => host === name && timeUs >= sinceUs);
    const { reason = "", timeUs = 0 } = own.at(-1) ?? {};
    if (own.length < TIMES_MIN || !THREW.test(reason)) return [];
    const kind = errorKind(reason, []);
    const times = own.length - 1 - own.findLastIndex((exit) => errorKind(exit.reason ?? "", []) !== kind);
    // Restarts may back off, so assume recovery only after twice the time that the last two failed boots took together.
    const hasComeBack = nowUs - timeUs > 2 * (timeUs - own.at(-TIMES_MIN)!.timeUs);
    return times < TIMES_MIN || hasComeBack ? [] : { host: name, reason, times };
  });
}

export function failingStartNotes({ control }: Run): string[] {
  const [first] = failingStarts(control);
  return first === undefined ? [] : [`in the last ${first.times} boots of ${first.host}, ${first.reason}`];
}
