/**
 * Checks that the gateway delivers every accepted event, or counts it as failed or dropped. An instance's counters are
 * compared with the traffic on its sockets.
 */
import type { Demand } from "./properties.ts";
import type { DeliveryCounts, Status } from "./record.ts";
import { type Boot, type Call, type Hooks, isDelivered, promisedBy, SLACK_US, type Traffic } from "./traffic.ts";

/** How long an instance waits after draining for its last responses to be sent. */
const FLUSH_US = 1_000_000;

export function isAtRest({ deliveries, systemDeliveries }: Status): boolean {
  return deliveries.pending === 0 && systemDeliveries.pending === 0;
}

/**
 * Returns the reason why the host's gateway instance has not yet accounted for all its deliveries, or null if it has.
 */
export function unsettled(traffic: Traffic, host: string): string | null {
  const boot = traffic.bootOf(host);
  if (boot === undefined || boot.status === null) return `${host} is silent`;
  const isCurrent = boot.statusUs > (boot.events.at(-1)?.timeUs ?? 0) && boot.running.size === 0;
  return isCurrent && isAtRest(boot.status) ? null : `${host} has unfinished deliveries`;
}

/**
 * Compares an instance's delivery counters with the observed calls, and describes any mismatch. Returns null if they
 * agree. `unseen` is the number of calls that may have failed without being observed.
 */
function miscount(counts: DeliveryCounts, calls: readonly Call[], unseen: number): string | null {
  const { total, pending, delivered, failed, dropped } = counts;
  const answered = calls.filter(isDelivered).length;
  const others = calls.length - answered;
  if (total !== pending + delivered + failed + dropped || pending < 0 || dropped < 0) return "they do not add up";
  if (delivered !== answered) return `${answered} calls were answered`;
  if (failed > others + unseen) return `at most ${others + unseen} calls can have failed`;
  return failed + pending < others ? `${others} calls have failed or are running` : null;
}

export function checkAccounting(traffic: Traffic, demand: Demand): Hooks {
  const { limits } = traffic;
  const asynchronous = ({ running }: Boot): Call[] =>
    [...running.values()].filter(({ isSync, subscriptionId }) => !isSync && subscriptionId !== undefined);
  return {
    reported: (boot, status) => {
      const { name, events } = boot;
      for (const field of ["deliveries", "systemDeliveries"] as const) {
        const isOfField = ({ subscriptionId, report }: Call): boolean =>
          subscriptionId !== undefined && (report === null) === (field === "deliveries");
        const wrong = miscount(status[field], boot.calls.filter(isOfField), boot.unconnected);
        demand(
          "accounted",
          wrong === null,
          () => `${name} counts ${field} ${JSON.stringify(status[field])}, but ${wrong}.`,
        );
      }
      const promises = events.flatMap(({ response }) => promisedBy(response) ?? []);
      const promised = promises.reduce((sum, count) => sum + count, 0);
      const unanswered = events.filter(({ response }) => response === null).length;
      const { total, pending } = status.deliveries;
      demand(
        "accounted",
        unanswered === 0 ? total === promised : total >= promised,
        () => `${name} has promised ${promised} deliveries, but counts ${total}.`,
      );
      const seen = { accepted: promises.length, refused: events.length - unanswered - promises.length };
      const isCounted = (kind: keyof typeof seen): boolean =>
        status.events[kind] >= seen[kind] && (!limits.isCalm || status.events[kind] <= seen[kind] + unanswered);
      demand(
        "accounted",
        isCounted("accepted") && isCounted("refused"),
        () => `${name} counts events ${JSON.stringify(status.events)}, but its responses show ${JSON.stringify(seen)}.`,
      );
      const waiting = pending + status.systemDeliveries.pending - unanswered;
      demand(
        "limits",
        waiting <= limits.backlog,
        () => `${name} has ${waiting} deliveries in a backlog of ${limits.backlog}.`,
      );
    },
    called: ({ boot }) => {
      const { length } = asynchronous(boot);
      demand("limits", length <= limits.concurrency, () => `${boot.name} runs ${length} asynchronous calls at once.`);
    },
    abandoned: ({ boot, name, beganUs }) => {
      const waitedUs = traffic.nowUs - beganUs;
      const isDue = waitedUs >= limits.functionUs - SLACK_US;
      const isInTime = waitedUs <= limits.functionUs + SLACK_US || boot.resumedUs >= beganUs;
      // A draining instance may abandon a call to an authorizer at once, because that event has not been accepted yet.
      const isDrained = traffic.isDrainOver(boot) || (boot.signalledUs !== null && name.endsWith("authorizer"));
      demand(
        "limits",
        (isDue || isDrained) && isInTime,
        () => `${boot.name} gave up event ${name} after ${waitedUs / 1000} ms.`,
      );
    },
    ended: ({ name, hasExited, status, signalledUs, resumedUs }) => {
      if (hasExited)
        demand(
          "accounted",
          status !== null && isAtRest(status),
          () => `${name} exited with deliveries that it has not counted.`,
        );
      if (signalledUs === null || resumedUs >= signalledUs) return;
      const tookUs = traffic.nowUs - signalledUs;
      const isInTime = tookUs <= limits.drainUs + FLUSH_US + SLACK_US;
      demand("drains", isInTime, () => `${name} was still running ${tookUs / 1000} ms after SIGTERM.`);
    },
  };
}
