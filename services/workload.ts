/**
 * Generates the operations of an application's random runs: bursts of requests and, after healing, the invariants'
 * queries and one of each request.
 */
import type { Random } from "../sim/random.ts";
import type { PlannedOperation, ScenarioContext } from "../run/scenario.ts";
import { type Application, hasOwnEngine, routeOf, isReal } from "./definition.ts";
import { flowChoices, flowOperation, flowProbes } from "./flows/client.ts";
import { type Flow, methodOf } from "./flows/flow.ts";
import type { ClientRequest } from "./default-client/http-client.ts";
import { wordOf } from "./default-client/http-request.ts";
import { QUERY } from "./invariants.ts";
import type { Layout, Node } from "./layout.ts";

/** The name (`f`) of the operation that waits until the application has started and finished its background work. */
export const SETTLE = "settle";
const PROBE = "probe ";
const OPERATIONS = 60;
/**
 * The number of initial bursts that are sent without delay once the application is ready, usually before the first
 * fault.
 */
const CALM_BURSTS = 2;
const GAP_US = { min: 200, max: 30_000 };

/** What an operation can send: the name of a request, or a step of a flow. */
type Choice = string | ReturnType<typeof flowChoices>[number];

function targetsOf({ requests = {} }: Application, layout: Layout, f: string): readonly Node[] {
  const to = requests[f]?.to;
  if (to !== undefined) return layout.replicasOf(to);
  // Programs with the same entry file and port as the main program are treated as its replicas, despite their own
  // names.
  const entryOf = ({ definition }: Node): unknown => ("entry" in definition ? definition.entry : null);
  return layout.programs.filter((node) => entryOf(node) === entryOf(layout.front) && node.port === layout.front.port);
}

/**
 * Generates the requests of a run, in bursts. All clients send at about the same times, so that requests overlap even
 * in a chaos phase of minutes. A write is twice as likely as a GET. Between two bursts the first client reads alone,
 * before a new write can repair any damage. If transactions can overlap, all clients begin with the same write and no
 * pauses, so that they contend for its rows.
 */
export function drawOperations(
  application: Application,
  layout: Layout,
  flows: readonly Flow[],
  random: Random,
  { clients, settings }: ScenarioContext,
  startupUs: number,
): PlannedOperation[] {
  const { hosts, requests = {}, operations: count = OPERATIONS } = application;
  const methodOfChoice = (choice: Choice): string | undefined =>
    typeof choice === "string" ? routeOf(choice)?.method : methodOf(choice.flow.steps[choice.step]!);
  const names = [...Object.keys(requests), ...flowChoices(flows)].flatMap((f) =>
    methodOfChoice(f) === "GET" ? [f] : [f, f],
  );
  if (names.length === 0) return [];
  const reads = names.filter((f) => methodOfChoice(f) === "GET");
  const writes = names.filter((f) => !reads.includes(f));
  const overlaps = Object.values(hosts).some((host) => hasOwnEngine(host) || isReal(host));
  const contended = writes.length > 0 && overlaps ? random.pick(writes) : null;
  const bursts = Math.ceil(count / (2 * clients.length));
  const gapUsMax = Math.max(1, Math.floor((3 * Math.max(0, settings.chaosUs - startupUs)) / (2 * bursts)));
  const operations: PlannedOperation[] = [];
  for (let burst = 0; burst < bursts; burst++) {
    const gapUs = burst < CALM_BURSTS ? 0 : random.below(gapUsMax);
    for (let i = 0; i < 2 * clients.length && operations.length < count; i++) {
      const readsAlone = reads.length > 0 && gapUs > 0 && i % clients.length === 0;
      const isContended = contended !== null && burst < CALM_BURSTS;
      const f = isContended ? contended : random.pick(readsAlone && i === 0 ? reads : names);
      const waitUs = readsAlone ? Math.floor(gapUs / 2) : i < clients.length ? gapUs : 0;
      operations.push({
        process: i % clients.length,
        afterUs: isContended ? GAP_US.min : waitUs + random.logarithmic(GAP_US.min, GAP_US.max),
        ...(typeof f === "string"
          ? {
              f: requests[f]!.f ?? f,
              key: random.pick(targetsOf(application, layout, f)).name,
              value: argumentOf(application, f, operations.length + 1),
            }
          : flowOperation(layout, random, f, operations.length + 1)),
      });
    }
  }
  return operations;
}

/**
 * Returns the operations that run after healing. Invariants and reads come first, because a new write could repair the
 * damage that they look for.
 */
export function afterHealing(application: Application, layout: Layout, flows: readonly Flow[]): PlannedOperation[] {
  const { requests = {}, invariants = [], client, operations: count = OPERATIONS } = application;
  const isRead = (f: string): boolean => routeOf(f)?.method === "GET";
  const names = Object.keys(requests).sort((x, y) => Number(isRead(y)) - Number(isRead(x)));
  const own = { process: 0, afterUs: 1_000, value: null };
  const sent = names.flatMap((f) => targetsOf(application, layout, f).map(({ name }) => ({ f, key: name })));
  return [
    { ...own, f: SETTLE },
    ...invariants.map(({ name }) => ({ ...own, f: QUERY, key: name })),
    ...sent.map(({ f, key }, i) => ({
      ...own,
      // A write, or a path with a placeholder, may rightly be rejected. So it is sent as a probe, for which any status
      // below 500 counts.
      f: client !== undefined || (isRead(f) && !f.includes("$")) ? (requests[f]!.f ?? f) : `${PROBE}${f}`,
      key,
      value: argumentOf(application, f, count + 1 + i),
    })),
    ...flowProbes(flows).map((probe) => ({ ...own, ...probe })),
  ];
}

function argumentOf({ requests = {} }: Application, f: string, number: number): PlannedOperation["value"] {
  const { value = wordOf(number) } = requests[f]!;
  return value;
}

/** Returns the request templates for the default HTTP client, keyed by operation name (`f`). */
export function clientRequests(application: Application, layout: Layout): { [f: string]: ClientRequest } {
  const entries = Object.entries(application.requests ?? {}).flatMap(([f, given]) => {
    const { to: _to, retry, idempotent: isIdempotent = false, ...content } = given;
    const route = routeOf(f)!; // validation ensures that the name is a route
    const isKeyed = isIdempotent || Object.keys(given.headers ?? {}).some((name) => /idempoten/i.test(name));
    const isRetried = retry ?? (isKeyed || ["GET", "PUT", "DELETE"].includes(route.method));
    const port = targetsOf(application, layout, f)[0]!.port!;
    const request = { ...route, ...content, port, isRetried, isKeyed, isIdempotent, isProbe: false };
    return [[f, request] as const, [`${PROBE}${f}`, { ...request, isProbe: true, isRetried: false }] as const];
  });
  return Object.fromEntries(entries);
}
