/**
 * The backends of named services, shared through membership's replicated map. Each node publishes its own backends and
 * reads those of all nodes.
 */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import type { Address, Host } from "../../sim/host.ts";
import { claimsOn, demand, demandLike, mismatch } from "../kit/demands.ts";
import { compareText } from "../kit/text.ts";
import { hasLeft } from "../membership/gm/record.ts";
import { checkLimit, CONFIRM_US, retryUntilDecided } from "../membership/retry.ts";
import type { Receipts } from "../membership/kv/kv.ts";
import type { Membership } from "../membership/membership.ts";
import type { Forgetting } from "../membership/member-list.ts";
import { backendsIn, keyOfVip, VIP_PREFIX } from "./entries.ts";
import { Listing, nodeOf, type PublishedBackend, type Standing } from "./listing.ts";
import { BALANCER_DEFAULTS } from "./options.ts";
import { Publisher } from "./publisher.ts";
import { Sweeper } from "./sweeper.ts";
import type { Task } from "./tasks.ts";
import { backendFilter } from "./usable.ts";
import { backendText, readBackend, readVipLabel } from "./vip.ts";

export type { PublishedBackend };

/** A backend that a node offers for a service. The weight is an integer from 0 to 65,535. */
export type Registration = Address & { readonly service: string; readonly weight: number };

/** The argument of `startDirectory`. */
export type DirectoryParts = {
  /**
   * The result of `startMembership`, whose map holds the registrations. Do not write to its keys that start with
   * `vip/`.
   */
  readonly membership: Pick<Membership, "kv" | "routes">;
  /**
   * This node's backends. Polled every `pollUs`. If it throws, the published backends stay. Service names have
   * lower-case letters, digits, `.`, `-` and `_`, and are not IPv4 addresses.
   */
  readonly own: () => readonly Registration[];
  /** The interval at which `own` is called, in microseconds. Default: 200 ms. */
  readonly pollUs?: number;
};

/** This node's view of the backends that all nodes have published. */
export type Directory = {
  /** The services that have backends, sorted. */
  services(): readonly string[];
  /**
   * Returns a service's backends from all nodes. An address that several nodes publish appears once, with the smallest
   * weight among the reachable publishers, or among all if none is reachable. Nodes that have left are omitted.
   */
  backendsOf(service: string): readonly PublishedBackend[];
  /**
   * Removes this node's backends until its next boot; `own` is no longer called. Resolves to true once a neighbour has
   * the removal. False means that none confirmed it within `withinUs` (default: 5 s), or that there is no other member,
   * or that this node has left. The removal may still spread, and a further call waits again. If this boot has neither
   * published nor removed a backend, there is nothing to confirm, and the call resolves to true at once.
   */
  withdraw(withinUs?: number): Promise<boolean>;
};

/**
 * The parts of membership that a directory can use. Only the map and the routes are required, because a program may
 * pass just those, or its own implementation.
 */
type Layers = DirectoryParts["membership"] & Partial<Membership & Forgetting> & { readonly kv: Partial<Receipts> };

/** The framework name under which services are stored: each has the named virtual IP `tcp/<service>.proxy:1`. */
const FRAMEWORK = "proxy";
const KEY_START = keyOfVip("tcp/");
const KEY_END = `.${FRAMEWORK}:1`;

/**
 * True if the text is a lower-case letter followed by up to 62 lower-case letters, digits, dots, dashes and
 * underscores.
 */
export function isServiceName(text: string): boolean {
  return /^[a-z][a-z0-9._-]{0,62}$/.test(text);
}

/**
 * Starts a service directory, which publishes this node's backends and lists those of all nodes. Invalid registrations
 * are logged and left out.
 *
 * @throws {RangeError} If an option is invalid, or the node already has a directory.
 * @example
 * ```ts
 * import type { Program } from "seedbed/host";
 * import { startDirectory, startProxy } from "seedbed/balancer";
 * import { productionOptions, startMembership } from "seedbed/membership";
 *
 * // Each node offers its own web server, and balances connections across those of all nodes.
 * export const node: Program = async (host) => {
 *   const membership = await startMembership(host, productionOptions(["n1"]));
 *   const own = () => [{ service: "web", host: host.name, port: 9001, weight: 1 }];
 *   const directory = startDirectory(host, { membership, own });
 *   startProxy(host, { port: 8080, backends: () => directory.backendsOf("web") });
 * };
 * ```
 */
export function startDirectory(host: Host, { membership, own, pollUs = 200_000, ...rest }: DirectoryParts): Directory {
  demandLike("directory", { membership, own }, { membership: { kv: {}, routes: {} }, own: Function });
  demand(Number.isSafeInteger(pollUs) && pollUs >= 1, "directory.pollUs", "an integer from 1", pollUs);
  refuseUnknown("startDirectory", rest, { names: "membership own pollUs" });
  const { kv, routes, gm, onForget }: Layers = membership;
  // A second directory would keep removing the backends of the first.
  if (claimsOn(kv).has(VIP_PREFIX))
    throw new RangeError("This node already has a directory. List all services in its `own`.");
  claimsOn(kv).add(VIP_PREFIX);
  const { usable } = backendFilter(host, flawOf);
  // Escape the node's name, which may contain characters that are separators in a backend's text form.
  const agent = { ...host, name: encodeURIComponent(host.name) };
  const isLeft = (node: string): boolean => hasLeft(gm?.record(node));
  const publisherOf = (entry: string): string => nodeOf(entry.slice(0, entry.indexOf("/")));
  const sweeper = new Sweeper({ host, kv, routes, nodeOf: publisherOf, hasLeft: isLeft });
  onForget?.((node) => sweeper.forget(node));
  let isWithdrawn = false;
  const isRetired = (): boolean => isWithdrawn || isLeft(host.name);
  const poll = async (): Promise<Task[]> => {
    sweeper.poll();
    if (isRetired()) return [];
    // Accept a port given as a string, since it is published as text anyway.
    const registrations = usable(own().map((it) => ({ ...it, port: Number(it?.port) })));
    // Check again, because `own` may have called `withdraw` or `leave`.
    return isRetired() ? [] : registrations.map(taskOf);
  };
  const options = { ...BALANCER_DEFAULTS, pollUs, pollBackoffUsMax: 10 * pollUs };
  const publisher = new Publisher(agent, kv, { poll }, options, host.name);
  host.spawn("balancer.publisher", () => publisher.run());
  const listings = new WeakMap<readonly string[], Listing>();
  const standingOf = (node: string): Standing => {
    if (sweeper.isGone(node)) return "gone";
    return routes.reachable(node) ? "reachable" : "unreachable";
  };
  const backendsOf = (service: string): PublishedBackend[] => {
    const entries = backendsIn(kv.read(KEY_START + service + KEY_END).value);
    if (!listings.has(entries)) listings.set(entries, new Listing(entries));
    return listings.get(entries)!.backends(standingOf);
  };
  const services = (): string[] =>
    kv
      .keys(VIP_PREFIX)
      .filter((key) => key.startsWith(KEY_START) && key.endsWith(KEY_END))
      .map((key) => key.slice(KEY_START.length, -KEY_END.length))
      .filter((service) => backendsOf(service).length > 0)
      .sort(compareText);
  const attempt = withdrawal(membership, publisher);
  const withdraw = async (withinUs = CONFIRM_US): Promise<boolean> => {
    checkLimit(withinUs);
    isWithdrawn = true;
    return await retryUntilDecided(host, withinUs, attempt);
  };
  return { services, backendsOf, withdraw };
}

/**
 * Returns a function to call repeatedly, which removes this node's entries from the map. That function returns true
 * once a neighbour confirms the removal, false if no node can confirm it, and null while waiting.
 */
function withdrawal({ kv, routes, gm }: Layers, publisher: Publisher): () => boolean | null {
  let isConfirmed: (() => boolean) | undefined;
  return () => {
    if (!publisher.clear()) {
      isConfirmed = undefined;
      return null;
    }
    isConfirmed ??= kv.receiptOf?.([...publisher.writtenKeys]);
    if (isConfirmed?.()) return true;
    const staying = [...routes.reachableNodes(), ...routes.unreachableNodes()].filter((it) => !hasLeft(gm?.record(it)));
    return staying.includes(routes.self) && staying.length > 1 ? null : false;
  };
}

/**
 * Returns why a registration is invalid, or null. An entry that cannot be parsed back would be rewritten at every poll.
 */
function flawOf({ service, host, port, weight = 1 }: Registration): string | null {
  if (typeof service !== "string" || readVipLabel(`/${service}:1`, { protocol: "tcp", framework: FRAMEWORK }) === null)
    return mismatch("service", "lower-case letters, digits, dots, dashes and underscores", service);
  if (readBackend(backendText({ agent: "-", address: host, port, weight })) !== null) return null;
  return mismatch(service, "a host without a port, and a whole weight up to 65535", `${host}, weight ${weight}`);
}

function taskOf({ service, host, port, weight = 1 }: Registration): Task {
  const ports = [{ protocol: "tcp", port, labels: [`/${service}:1`], weight }] as const;
  return { id: service, framework: FRAMEWORK, state: "TASK_RUNNING", address: host, ports };
}
