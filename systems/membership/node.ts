/** Starts all layers of membership on one node, from the bottom up. */
import { PING_DEFAULTS, SWIM_DEFAULTS } from "./detector/options.ts";
import { refuseUnknown } from "../../sim/unknown-options.ts";
import type { Host } from "../../sim/host.ts";
import { withFolders } from "../kit/demands.ts";
import { orExit } from "../kit/files.ts";
import { startGm } from "./gm/gm.ts";
import { startProbe } from "./gm/probe.ts";
import { TagTable } from "./gm/tags.ts";
import { startKv } from "./kv/kv.ts";
import type { Membership } from "./membership.ts";
import { startMulticast } from "./multicast/multicast.ts";
import { checkedOptions, type MembershipOptions, membershipOptions } from "./options.ts";
import { startOverlay } from "./overlay/start.ts";
import { startMemberList } from "./member-list.ts";
import { startRoutes } from "./route/routes.ts";

/**
 * Starts all layers of membership, by default on the datagram ports 7100 to 7105, and resolves when they run. The node
 * then joins the cluster through its contacts, the nodes saved on its disk, or a node that contacts it. A disk failure
 * ends the process.
 *
 * @throws {RangeError} If an option is invalid, or a folder is already in use on this host.
 * @example
 * ```ts
 * import type { Program } from "seedbed/host";
 * import { productionOptions, startMembership } from "seedbed/membership";
 *
 * export const node: Program = async (host) => {
 *   const membership = await startMembership(host, productionOptions(["n1", "n2"]));
 *   membership.onMembers((members) => {
 *     for (const { name, status } of members) host.log(`${name} is ${status}.`);
 *   });
 * };
 * ```
 */
export async function startMembership(host: Host, options: MembershipOptions): Promise<Membership> {
  const checked = checkedOptions(options);
  const sample = membershipOptions({ contacts: [] });
  refuseUnknown("startMembership", options, { defaults: sample, names: "tags" });
  refuseUnknown("options.kv", options.kv, { defaults: sample.kv, names: "pageConfirmUs" });
  for (const layer of ["overlay", "gm", "probe", "routes", "multicast"] as const)
    refuseUnknown(`options.${layer}`, options[layer], { defaults: sample[layer] });
  const { detector } = options;
  refuseUnknown("options.detector", detector, { names: "kind ping swim" });
  if (detector.kind === "ping") refuseUnknown("options.detector.ping", detector.ping, { defaults: PING_DEFAULTS });
  else refuseUnknown("options.detector.swim", detector.swim, { defaults: SWIM_DEFAULTS });
  return await withFolders(host, checked.folders, () => orExit(host, () => startLayers(host, checked.options)));
}

async function startLayers(host: Host, options: MembershipOptions): Promise<Membership> {
  const overlay = await startOverlay(host, options);
  const gm = await startGm(host, overlay, options.gm);
  const routes = startRoutes(host, gm, options.routes);
  gm.setReachSource((node) => routes.reachable(node));
  const tags = new TagTable({ host, overlay, gm, routes }, options.gm);
  tags.set(options.tags ?? {});
  const contacts = [...options.overlay.contacts, ...options.probe.contacts];
  const memberList = startMemberList({ host, overlay, gm, routes, tags, contacts });
  startProbe({ host, overlay, gm, routes }, options.probe);
  const multicast = startMulticast({ host, overlay, routes }, options.multicast);
  const kv = await startKv({ host, overlay, routes, multicast }, options.kv);
  return { self: host.name, overlay, gm, routes, multicast, kv, ...memberList };
}
