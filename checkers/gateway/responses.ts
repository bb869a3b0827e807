/**
 * Checks that the gateway's response to each event is explained by a configuration revision that the instance may have
 * had, and by the results of its calls to functions.
 */
import { authorizerOf, isAuthorized } from "./deliveries.ts";
import { find, matching, type Records } from "./model.ts";
import type { Demand } from "./properties.ts";
import type { HttpResponse } from "./record.ts";
import { type Call, type Event, type Hooks, hasError, promisedBy, type Traffic } from "./traffic.ts";

/** Returns the HTTP status with which the configuration alone requires an event to be refused, or null. */
function refusalBy(records: Records, event: Event): number | null {
  const { origin } = event.request.headers;
  if (!records.has(`spaces/${event.space}`)) return 404;
  const [rule] = matching(records, "cors", event);
  if (origin !== undefined && rule?.fields.allowedOrigins?.includes(origin) !== true) return 403;
  return authorizerOf(records, event) === undefined ? 400 : null;
}

/** True if the event's type names an authorizer that is missing from `records`, because its record is malformed. */
function lacksAuthorizer(records: Records, event: Event): boolean {
  const id = authorizerOf(records, event);
  return typeof id === "string" && find(records, event.space, "functions", id) === undefined;
}

export function checkResponses(traffic: Traffic, demand: Demand): Hooks {
  const { store, limits } = traffic;

  /**
   * True if a call to a function failed in a way that explains the status 502 or 504. `call` is undefined if no call
   * was observed, as happens when the connection fails.
   */
  const hasFailed = ({ boot }: Event, call: Call | undefined, status: number): boolean =>
    (status === 502 || status === 504) && (call === undefined ? boot.unconnected > 0 : call.answer === null);

  const isRelayed = (event: Event, response: HttpResponse): boolean => {
    const call = event.calls.find(({ isSync }) => isSync);
    const answer = call?.answer ?? null;
    if (answer === null) return hasError(response) && hasFailed(event, call, response.status);
    const isKept = (name: string): boolean => name === "connection" || response.headers[name] === answer.headers[name];
    return (
      response.status === answer.status && response.body === answer.body && Object.keys(answer.headers).every(isKept)
    );
  };

  const isRightlyAccepted = (event: Event, response: HttpResponse, possible: readonly Records[]): boolean =>
    possible.some((records) => {
      const subscribers = matching(records, "subscriptions", event);
      if (authorizerOf(records, event) === undefined || subscribers.length !== promisedBy(response)) return false;
      if (!(isAuthorized(event) ?? authorizerOf(records, event) === null)) return false;
      const awaited = subscribers.find(({ fields }) => fields.type === "sync")?.fields.functionId;
      if (awaited === undefined) return response.status === 202;
      // The record of the function is malformed, so the delivery is dropped.
      if (find(records, event.space, "functions", awaited) === undefined) return response.status === 503;
      return isRelayed(event, response);
    }) && possible.some((records) => refusalBy(records, event) === null);

  const isRightlyRefused = (event: Event, { status }: HttpResponse, possible: readonly Records[]): boolean => {
    const { boot, calls } = event;
    if (calls.some(({ subscriptionId }) => subscriptionId !== undefined)) return false;
    const authorizers = new Set(possible.map((records) => authorizerOf(records, event)));
    if (possible.some((records) => refusalBy(records, event) === status)) return true;
    if (status === 502 && calls.length === 0 && possible.some((records) => lacksAuthorizer(records, event)))
      return true;
    if (status === 503) return !limits.isCalm || !boot.hasServed || boot.signalledUs !== null || authorizers.size > 1;
    if (status === 429) return boot.running.size + boot.connecting.size > 0;
    const verdict = calls[0]?.answer?.status;
    if (verdict !== undefined) return verdict >= 300 && status === (verdict === 401 || verdict === 403 ? 403 : 502);
    return [...authorizers].some((id) => typeof id === "string") && hasFailed(event, calls[0], status);
  };

  return {
    responded: (event, response) => {
      const { boot, id, oldest } = event;
      const possible = store.from(oldest).map(({ records }) => records);
      const promised = promisedBy(response);
      const decidedUs = event.calls.find(({ subscriptionId }) => subscriptionId === undefined)?.endedUs ?? event.timeUs;
      const isLate = boot.signalledUs !== null && decidedUs > boot.signalledUs;
      demand("drains", promised === null || !isLate, () => `${boot.name} accepted event ${id} after SIGTERM.`);
      const isExplained = promised !== null || hasError(response);
      demand("responses", isExplained, () => `${boot.name} refused event ${id} without saying why.`);
      const what = promised === null ? "refused" : `accepted for ${promised} subscriptions`;
      demand(
        "responses",
        (promised === null ? isRightlyRefused : isRightlyAccepted)(event, response, possible),
        () =>
          `Event ${id} (${event.type}, ${event.method} ${event.request.path}) was ${what} by ${boot.name} with ${response.status} ${response.body.trim()}, which fits neither its calls nor a revision from ${oldest} on.`,
      );
    },
  };
}
