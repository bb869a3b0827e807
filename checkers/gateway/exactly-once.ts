/** Checks that, without faults, every accepted event reaches each subscription that existed the whole time. */
import { isAtRest } from "./accounting.ts";
import { carriedBy, deliveryName, HTTP_REQUEST } from "./events.ts";
import { find, matching, type Route, SYSTEM_PREFIX } from "./model.ts";
import type { Demand } from "./properties.ts";
import { type Boot, type Event, type Hooks, isDelivered, promisedBy, type Traffic } from "./traffic.ts";

export function checkExactlyOnce(traffic: Traffic, demand: Demand): Hooks {
  const arrived = new Set<string>();
  const checked = new Set<Event>();
  /**
   * The system events that each boot should have sent but did not. It may drop them when its backlog is full, but must
   * count them as dropped.
   */
  const missing = new Map<Boot, string[]>();

  /**
   * Returns the names of the event's missing deliveries, to subscriptions that exist in every revision the instance may
   * have used.
   */
  const unsent = (event: Event, route: Route, subscriptionId?: string): string[] => {
    const possible = traffic.store
      .from(event.oldest)
      .map(({ records }) =>
        matching(records, "subscriptions", route).filter(({ space, fields }) =>
          find(records, space, "functions", fields.functionId!),
        ),
      );
    const report = route === event ? null : { event, ...(subscriptionId === undefined ? {} : { subscriptionId }) };
    return possible[0]!
      .filter(({ id }) => possible.every((subscribers) => subscribers.some((other) => other.id === id)))
      .map(({ id }) => deliveryName({ id: event.id, type: route.type, report }, id))
      .filter((name) => !event.calls.some((call) => call.name === name));
  };

  const unsentReports = (event: Event): string[] => {
    const of = (type: string, subscriptionId?: string): string[] =>
      unsent(event, { space: event.space, method: "POST", path: "/", type: SYSTEM_PREFIX + type }, subscriptionId);
    const deliveries = event.calls.filter(
      ({ report, subscriptionId }) => report === null && subscriptionId !== undefined,
    );
    const steps = deliveries.flatMap((call) =>
      ["invoking", isDelivered(call) ? "invoked" : "invocationFailed"].flatMap((step) =>
        of(`function.${step}`, call.subscriptionId),
      ),
    );
    return [...of("event.received"), ...steps];
  };

  return {
    arrived: (request) => void arrived.add(deliveryName(carriedBy(request), request.headers["gateway-subscription"])),
    reported: (boot, status) => {
      if (!isAtRest(status) || traffic.isDrainOver(boot)) return;
      const owed = missing.get(boot) ?? [];
      missing.set(boot, owed);
      for (const event of boot.events) {
        if (promisedBy(event.response) === null || checked.has(event)) continue;
        checked.add(event);
        const [name] = unsent(event, event);
        demand("exactly-once", name === undefined, () => `${boot.name} is at rest, but has not sent event ${name}.`);
        if (event.type !== HTTP_REQUEST) owed.push(...unsentReports(event));
      }
      const isCounted = owed.length <= status.systemDeliveries.dropped;
      demand("exactly-once", isCounted, () => `${boot.name} has neither sent nor counted event ${owed.at(-1)}.`);
    },
    finished: () => {
      for (const { name, endedUs } of traffic.boots.flatMap(({ calls }) => calls))
        if (endedUs !== null)
          demand("exactly-once", arrived.has(name), () => `Event ${name} was sent, but never arrived.`);
    },
  };
}
