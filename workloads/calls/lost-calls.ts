/**
 * Decides whether an open call may have been lost. A correct client without a timeout waits forever if its request or
 * reply is lost and its host is not notified. Such a call is silent, so a lost datagram does not explain a call that
 * keeps sending after healing, as one that polls or retries does.
 *
 * A loss on any host counts, because the call may pass through several hosts, or wait for a lock that another lost call
 * holds. For the same reason, a call that falls silent again is excused: it may have repeated one request after
 * healing, and still await the reply to another.
 */
import type { Control } from "../../sim/control.ts";
import { POLL_US } from "../../run/deadlines.ts";
import { HALF_OPEN_US_MIN } from "../../run/verdict/connections.ts";
import type { CallLog, LoggedCall } from "./call-log.ts";
import { runningCallIndex } from "./running-call.ts";

/** The longest silence that is required of a lost call. It limits how long a run of a correct program is extended. */
const SILENCE_US_MAX = 30_000_000;

/** True if messages can still be lost without any sign, because a host is down or a connection is dead. */
export function isStillLosing({ network, hosts, nowUs }: Control): boolean {
  return (
    hosts.some(({ isHeldDown, crashes }) => isHeldDown || crashes.isRefusing(nowUs)) ||
    network.hasSilencedConnection ||
    network.halfOpenConnections().some(({ sinceUs }) => nowUs - sinceUs >= HALF_OPEN_US_MIN)
  );
}

/** Returns those of the open calls that no lost request or reply can explain. */
export function notLost(calls: CallLog, open: readonly LoggedCall[]): readonly LoggedCall[] {
  const { control } = calls.run;
  if (open.length === 0 || isStillLosing(control)) return [];
  const silentSinceUs = control.nowUs - silenceUs(calls);
  const isSending = ({ sentUs = -Infinity }: LoggedCall): boolean => sentUs > silentSinceUs;
  // If a silent call may have been lost, later calls may be queued behind it, so they are excused while silent too.
  return open.some((call) => !isSending(call) && spansLoss(control, call)) ? open.filter(isSending) : open;
}

/** Sets `sentUs` of the call whose code is sending a message now, if that can decide whether the call was lost. */
export function noteSend(calls: CallLog): void {
  const { control, nemesis } = calls.run;
  if (control.network.datagramLostUs < 0 || !nemesis.isOver || !hasCallOpenSinceLoss(calls)) return;
  const call = calls.all[runningCallIndex() ?? -1];
  if (call !== undefined) call.sentUs = control.nowUs;
}

/**
 * Advances the run while a call may have been lost with a datagram, to tell a silent call from one that sleeps between
 * two requests. Waits for at most `forUs`.
 */
export async function watchForSends(calls: CallLog, forUs: number = Infinity): Promise<void> {
  const { run } = calls;
  const { control } = run;
  const endUs = control.nowUs + Math.min(forUs, silenceUs(calls));
  while (run.shouldContinue && control.nowUs < endUs && hasCallOpenSinceLoss(calls) && !isStillLosing(control))
    await run.runUntil(control.nowUs + POLL_US);
}

/** Returns how long a call must send nothing to count as silent. It leaves the call half of its deadline to send. */
function silenceUs({ returnWithinUs }: CallLog): number {
  return Math.min(returnWithinUs / 2, SILENCE_US_MAX);
}

function hasCallOpenSinceLoss(calls: CallLog): boolean {
  return calls.open().some((call) => spansLoss(calls.run.control, call));
}

function spansLoss({ network }: Control, { startUs }: LoggedCall): boolean {
  return network.datagramLostUs >= startUs;
}
