/** Participants whose `start`, `work` or `subscribe` throws at every boot. Each such error ends the process. */
import type { Control } from "../../sim/control.ts";
import type { Run } from "../run.ts";
import { errorKind } from "../verdict/text-kinds.ts";

export type FailingStart = { readonly host: string; readonly reason: string; readonly times: number };

/** How workloads/participant.ts words the reason of such an exit. */
const THREW = /^\w+\(\) threw /;
const TIMES_MIN = 3;

/** For each host that is still failing, its latest exits since this time that have one kind of error. */
export function failingStarts({ exits, hosts, nowUs }: Control, sinceUs = 0): FailingStart[] {
  return hosts.flatMap(({ name }) => {
    const own = exits.filter(({ host, timeUs }) => host === name && timeUs >= sinceUs);
    const { reason = "", timeUs = 0 } = own.at(-1) ?? {};
    if (own.length < TIMES_MIN || !THREW.test(reason)) return [];
    const kind = errorKind(reason, []);
    const times = own.length - 1 - own.findLastIndex((exit) => errorKind(exit.reason ?? "", []) !== kind);
    // Restarts may back off, so the next exit gets as long as the last two took together, and as much again.
    const hasComeBack = nowUs - timeUs > 2 * (timeUs - own.at(-TIMES_MIN)!.timeUs);
    return times < TIMES_MIN || hasComeBack ? [] : { host: name, reason, times };
  });
}

export function failingStartNotes({ control }: Run): string[] {
  const [first] = failingStarts(control);
  return first === undefined ? [] : [`in the last ${first.times} boots of ${first.host}, ${first.reason}`];
}
