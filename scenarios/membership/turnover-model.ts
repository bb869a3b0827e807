/**
 * A reference model of one node's member list and service directory, as docs/api describes them. It derives the
 * expected results from the lower layers, which have their own monitors: the membership records, the set of reachable
 * nodes and the replicated key-value map.
 */
import { mismatch, byName } from "../../checkers/membership/turnover-record.ts";
import type { Host } from "../../sim/host.ts";
import type { Directory, PublishedBackend } from "../../systems/balancer/directory.ts";
import { backendsIn, VIP_PREFIX } from "../../systems/balancer/entries.ts";
import { parseBackend } from "../../systems/balancer/vip.ts";
import { addressText } from "../../systems/kit/single-port.ts";
import { compareText } from "../../systems/kit/text.ts";
import type { Member, Membership, Tags } from "../../systems/membership/membership.ts";

/** Fails the run unless two plain values are equal. The failure shows the path at which they differ. */
export function expectEqual(host: Host, property: string, about: string, actual: unknown, expected: unknown): void {
  host.always(mismatch(about, actual, expected) === null, property, () => ({ about, actual, expected }) as never);
}

/**
 * Returns the status that a node must list for the member `name`, or null if it must not list that member. This applies
 * only until the listing node itself leaves.
 */
export function statusOf({ gm, routes }: Membership, name: string): Member["status"] | null {
  const record = gm.record(name);
  if (record === undefined) return null;
  return record.clock === Number.MAX_SAFE_INTEGER ? "left" : routes.reachable(name) ? "alive" : "failed";
}

/**
 * Checks a node's member list against the model. `tags` are the node's own tags. `frozen` is its member list at the
 * time it left the cluster, or null if it has not left.
 */
export function checkMembers(host: Host, membership: Membership, tags: Tags, frozen: readonly Member[] | null): void {
  const members = membership.members();
  const memberOf = ({ node: name }: { node: string }): Member => ({
    name,
    status: statusOf(membership, name)!,
    // Accept the listed tags of other nodes. A global monitor checks them, because this node cannot know what they
    // should be.
    tags: name === host.name ? tags : (members.find((it) => it.name === name)?.tags ?? {}),
  });
  expectEqual(
    host,
    "members-match",
    "members()",
    byName(members),
    byName(frozen ?? membership.gm.records().map(memberOf)),
  );
  const names = members.map(({ name }) => name);
  expectEqual(host, "members-match", "the order of members()", names, [...new Set(names)].sort(compareText));
}

/** Returns the backends of all services in a node's replica of the key-value map. */
export function storedBackends({ kv, routes }: Membership): (PublishedBackend & { readonly service: string })[] {
  return kv.keys(VIP_PREFIX).flatMap((key) =>
    backendsIn(kv.read(key).value).map((text) => {
      const { agent, address: host, port, weight } = parseBackend(text);
      const node = decodeURIComponent(agent);
      const service = key.replace(/^vip\/tcp\/|\.proxy:1$/g, "");
      return { service, host, port, weight, node, isReachable: routes.reachable(node) };
    }),
  );
}

/**
 * Checks the directory's `backendsOf` and `services` against the model. The model accepts either result in two cases:
 * when several nodes publish an address with equal precedence, and when a node in `forgotten` still has stored
 * backends, which may be listed or omitted.
 */
export function checkDirectory(host: Host, membership: Membership, directory: Directory, forgotten: Set<string>): void {
  const stored = storedBackends(membership);
  const services = [...new Set(stored.map(({ service }) => service))].sort(compareText).filter((name) => {
    const listed = directory.backendsOf(name);
    const isListed = (it: PublishedBackend): boolean =>
      listed.some((one) => one.node === it.node && addressText(one) === addressText(it));
    const candidates = stored
      .flatMap(({ service, ...it }) => (service === name && statusOf(membership, it.node) !== "left" ? it : []))
      .filter((it) => it.isReachable || !forgotten.has(it.node) || isListed(it))
      .sort((a, b) => +b.isReachable - +a.isReachable || a.weight - b.weight || +isListed(b) - +isListed(a));
    const best = candidates.filter((it) => it === candidates.find((first) => addressText(first) === addressText(it)));
    expectEqual(host, "backends-match", `backendsOf("${name}")`, byAddress(listed), byAddress(best));
    return listed.length > 0;
  });
  expectEqual(host, "backends-match", "services()", directory.services(), services);
}

function byAddress(backends: readonly PublishedBackend[]): object {
  return { ...Object.fromEntries(backends.map((it) => [addressText(it), it])), length: backends.length };
}
