/**
 * The rules for valid responses and refusals to requests about keys, leases, locks and elections. The data that a range
 * or transaction returns is checked from the history instead (order.ts).
 */
import type { Exchange, Rule } from "./call.ts";
import { METHOD_OF, type StoreState } from "./commands-monitor.ts";
import { stateErrorOf } from "./refusals.ts";
import { type Fields, fieldsIn, isEqual, type KeyValue, listOf, numberOf, textOf } from "./requests.ts";

/** The time to live, in seconds, of the lease that is created for a lock or campaign request that names none. */
const SESSION_TTL = 60;

/**
 * True if the outcome of a command matches that of a log entry for the same request, applied after the request arrived.
 */
export function followsEntry({ method, request, response, refused, states }: Exchange): boolean {
  const { header, ...answer } = response;
  return states.slice(1).some(({ entry }) => {
    if (entry === null) return false;
    // A member that lacks space raises the alarm instead of proposing the command.
    if (refused === "no-space" && entry.request["alarm"] === "NOSPACE") return true;
    if (METHOD_OF[entry.kind] !== method || entry.refused !== refused) return false;
    const { header: own, ...applied } = entry.answer;
    const chosen = method === "lease/grant" ? { ID: textOf(entry.request["ID"]) } : {};
    const isSameRevision = fieldsIn(own)["revision"] === fieldsIn(header)["revision"];
    return isSameRevision && isEqual({ ...chosen, ...request }, entry.request) && isEqual(answer, applied);
  });
}

const reads: Rule = ({ method, request, refused, states }) =>
  states.some((state) => stateErrorOf(method, request, state) === refused);

export const STORE_RULES: { readonly [method: string]: Rule } = {
  "kv/range": reads,
  "kv/txn": reads,
  "lease/keepalive": answered(({ request, response }, { leases }) => {
    const { ID, TTL } = response;
    return ID === request["ID"] && (TTL === undefined || TTL === leases.get(textOf(ID))?.ttl);
  }),
  "lease/timetolive": answered(({ request: { ID, keys }, response }, { leases, view }) => {
    const lease = leases.get(textOf(ID));
    if (response["ID"] !== ID || response["grantedTTL"] !== lease?.ttl) return false;
    if (lease === undefined) return response["TTL"] === -1;
    const attached = keys === true ? view.keys().filter((key) => view.get(key)?.lease === ID) : [];
    return isSameSet(attached, (response["keys"] ?? []) as readonly string[]);
  }),
  "lease/leases": answered(({ response }, { leases }) =>
    isSameSet(
      [...leases.keys()],
      listOf(response["leases"]).map(({ ID }) => textOf(ID)),
    ),
  ),
  "maintenance/hashkv": ({ request, response, refused, states }) =>
    states.some(({ revision, compacted }) => {
      const asked = numberOf(request["revision"]);
      if (asked > 0 && asked <= compacted) return refused === "compacted";
      if (asked > revision) return refused === "future-revision";
      return refused === null && numberOf(response["compact_revision"]) === compacted;
    }),
  "election/leader": ({ request, refused, states }) =>
    refused === null ||
    (refused === "no-election-leader" && states.some((state) => holderOf(request, state) === undefined)),
  "lock/lock": (exchange) => acquires(exchange, exchange.response),
  "election/campaign": (exchange) => {
    const { request, response, refused, states } = exchange;
    // The candidate's key may be deleted before a repeated campaign has proclaimed its value.
    if (refused === "not-leader") return wasDeleted(waiterKeyOf(request), states);
    const leader = fieldsIn(response["leader"]);
    const isPlace = (kv: KeyValue | null): boolean =>
      kv?.value === textOf(request["value"]) && kv.create_revision === leader["rev"] && kv.lease === leader["lease"];
    const isNamed = (): boolean =>
      leader["name"] === request["name"] && states.some(({ view }) => isPlace(view.get(textOf(leader["key"]))));
    return acquires(exchange, leader) && (refused !== null || isNamed());
  },
  "lock/unlock": (exchange) =>
    exchange.refused === null ? recordAfter(exchange, exchange.request) === null : wasRefused(exchange),
  "election/proclaim": (exchange) => {
    const { request, refused, states } = exchange;
    const leader = fieldsIn(request["leader"]);
    if (refused === "not-leader")
      return states.some(({ view }) => view.get(textOf(leader["key"]))?.create_revision !== leader["rev"]);
    if (refused !== null) return wasRefused(exchange);
    const kv = recordAfter(exchange, leader);
    return (
      kv?.value === textOf(request["value"]) && kv.create_revision === leader["rev"] && kv.lease === leader["lease"]
    );
  },
  "election/resign": (exchange) => {
    const leader = fieldsIn(exchange.request["leader"]);
    if (exchange.refused !== null) return wasRefused(exchange);
    return recordAfter(exchange, leader)?.create_revision !== leader["rev"];
  },
};

/**
 * Makes a rule for a method that has no permanent refusals. The response must satisfy `fits` in at least one of the
 * possible store states.
 */
export function answered(fits: (exchange: Exchange, state: StoreState) => boolean): Rule {
  return (exchange) => exchange.refused === null && exchange.states.some((state) => fits(exchange, state));
}

function isSameSet(some: readonly string[], others: readonly string[]): boolean {
  return isEqual(some.toSorted(), others.toSorted());
}

/**
 * Returns the key with which a lock or campaign request queues, or "" if the request leaves the lease to the member.
 */
export function waiterKeyOf({ name, lease }: Fields): string {
  return lease === undefined ? "" : `${textOf(name)}/${BigInt(textOf(lease)).toString(16)}`;
}

/** Returns the holder of a lock or the leader of an election: the oldest key under its name, if there is one. */
export function holderOf({ name }: Fields, { view }: Pick<StoreState, "view">): KeyValue | undefined {
  const places = view.keys().flatMap((key) => (key.startsWith(`${textOf(name)}/`) ? (view.get(key) ?? []) : []));
  return places.sort((a, b) => a.create_revision - b.create_revision)[0];
}

function acquires(exchange: Exchange, { key }: Fields): boolean {
  const { request, refused, states } = exchange;
  if (refused === "session-expired") return wasDeleted(waiterKeyOf(request), states);
  if (refused !== null) return wasRefused(exchange);
  return states.some((state) => {
    const holder = holderOf(request, state);
    if (holder === undefined || holder.key !== key || key !== waiterKeyOf({ ...request, lease: holder.lease }))
      return false;
    const { lease } = request;
    return lease === undefined ? state.leases.get(holder.lease)?.ttl === SESSION_TTL : holder.lease === lease;
  });
}

function wasDeleted(key: string, states: readonly StoreState[]): boolean {
  const first = states.findIndex(({ view }) => view.get(key) !== null);
  return first !== -1 && states.slice(first).some(({ view }) => view.get(key) === null);
}

/**
 * True if a log entry explains the refusal. Lock and election methods pass on the refusals of the commands they issue.
 */
function wasRefused({ refused, states }: Exchange): boolean {
  return states.some(
    ({ entry }) => entry?.refused === refused || (refused === "no-space" && entry?.request["alarm"] === "NOSPACE"),
  );
}

function recordAfter({ response, log }: Exchange, { key }: Fields): KeyValue | null {
  return log.viewAt(numberOf(fieldsIn(response["header"])["revision"])).get(textOf(key));
}
