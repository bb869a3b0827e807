/**
 * Checks every call from the gateway to a function: it carries a received event, matches a current subscription, is
 * authorized, and happens at most once.
 */
import type { PlainJson } from "../history.ts";
import { isSameValue } from "../values.ts";
import { carriedBy, deliveryName, HTTP_REQUEST, type Report } from "./events.ts";
import { find, matching, paramsOf, type Records, type Route } from "./model.ts";
import type { Demand } from "./properties.ts";
import { type Call, type Event, type Hooks, isAllowing, isDelivered, promisedBy, type Traffic } from "./traffic.ts";

export function checkDeliveries({ store, events, limits }: Traffic, demand: Demand): Hooks {
  const called = new Set<string>();
  const arrived = new Set<string>();
  const once = (seen: Set<string>, name: string, verb: string): void => {
    demand("at-most-once", !seen.has(name), () => `Event ${name} ${verb} twice.`);
    seen.add(name);
  };
  return {
    arrived: (request) =>
      once(arrived, deliveryName(carriedBy(request), request.headers["gateway-subscription"]), "arrived"),
    called: (call) => {
      const { name, boot, request, subscriptionId } = call;
      const sent = `${boot.name} sent event ${name}`;
      once(called, name, "was sent");
      // Skip system events about a plain HTTP request. They refer to it by an id that the gateway generated, which no
      // client knows.
      if (call.report?.event.type === HTTP_REQUEST) return;
      const event = events.get(call.id);
      if (!demand("intact", event?.boot === boot, () => `${sent}, but never received it.`) || event === undefined)
        return;
      // In this scenario, the path of a function's URL begins with the name of its space.
      const spaces = [request.headers["gateway-space"], request.path.split("/")[1]];
      const isWithin = spaces.every((space) => space === event.space);
      demand("within-space", isWithin, () => `${sent} from space ${event.space} to ${request.path}.`);
      const possible = store.from(event.oldest);
      if (subscriptionId !== undefined) {
        const isOpen = possible.some(({ records }) => authorizerOf(records, event) === null);
        demand("authorized", isAuthorized(event) ?? isOpen, () => `${sent} without the consent of an authorizer.`);
        const isRefused = event.response !== null && promisedBy(event.response) === null;
        demand("responses", !isRefused, () => `${sent}, which it had refused with ${event.response!.status}.`);
      }
      const route = call.report === null ? event : { space: event.space, method: "POST", path: "/", type: call.type };
      demand(
        "subscribed",
        store.from(call.oldest).some(({ records }) => isAddressed(records, call, route)),
        () =>
          `${sent} to ${request.path}, which no revision from ${call.oldest} on asks for (the bound is ${limits.staleUs / 1000} ms).`,
      );
      const isSound = call.report === null ? isUnchanged(call, event) : isTruthful(call.type, call.report, event);
      const isLabelled = ["method", "path"].every(
        (part) => request.headers[`gateway-${part}`] === route[part as "path"],
      );
      demand("intact", isSound && isLabelled, () => `${sent} with wrong contents: ${request.body}`);
    },
  };
}

/**
 * Returns the id of the event type's authorizer function: null if it has none, undefined if the type is not registered.
 */
export function authorizerOf(records: Records, { space, type }: Route): string | null | undefined {
  const registered = find(records, space, "eventtypes", type);
  return registered && (registered.fields.authorizerId ?? null);
}

/** Returns whether the authorizer allowed the event, or undefined if no authorizer was called. */
export function isAuthorized({ calls }: Event): boolean | undefined {
  const asked = calls.find(({ subscriptionId }) => subscriptionId === undefined);
  return asked && isAllowing(asked.answer);
}

function isAddressed(records: Records, { request, subscriptionId }: Call, route: Route): boolean {
  const subscription = matching(records, "subscriptions", route).find(({ id }) => id === subscriptionId)?.fields;
  const functionId = subscriptionId === undefined ? authorizerOf(records, route) : subscription?.functionId;
  const params = subscription === undefined ? "" : paramsOf(subscription.path!, route.path);
  const url = find(records, route.space, "functions", functionId ?? "")?.fields.url;
  return (
    url === `http://${request.headers["host"]}${request.path}` &&
    request.headers["gateway-params"] === (params || undefined)
  );
}

/** True if the call carries the event unmodified. Only an authorizer may receive the sender's credentials. */
function isUnchanged({ request, type, subscriptionId }: Call, event: Event): boolean {
  const { headers, body } = event.request;
  if (request.headers["authorization"] !== (subscriptionId === undefined ? headers["authorization"] : undefined))
    return false;
  if (type !== event.type) return false;
  if (type === HTTP_REQUEST) return (JSON.parse(request.body) as { data: { body: string } }).data.body === body;
  const names = Object.keys(headers).filter((name) => /^(ce-|content-type$)/.test(name));
  return request.body === body && names.every((name) => request.headers[name] === headers[name]);
}

function isTruthful(type: string, report: Report, event: Event): boolean {
  if (report.event.type !== event.type) return false;
  if (type.endsWith(".received")) return report.method === event.method && report.path === event.path;
  const call = event.calls.find((each) => each.report === null && each.subscriptionId === report.subscriptionId);
  if (report.subscriptionId === undefined || report.functionId === undefined) return false;
  if (type.endsWith(".invoking")) return true;
  const hasSucceeded = call !== undefined && isDelivered(call);
  const { status = 0, body = "" } = call?.answer ?? {};
  const isNamed = status === 0 ? /^(?!status)./.test(report.error ?? "") : report.error === `status ${status}`;
  if (type.endsWith(".invocationFailed")) return !hasSucceeded && call?.endedUs !== null && isNamed;
  return hasSucceeded && isSameValue((report.result ?? null) as PlainJson, { status, body });
}
