/** Starts all layers of membership on one node, from the bottom up. */
import { PING_DEFAULTS, SWIM_DEFAULTS } from "./detector/options.ts";
import { refuseUnknown } from "../../sim/unknown-options.ts";
import type { Host } from "../../sim/host.ts";
import { bootIdOf } from "../kit/boot-ids.ts";
import { claimOf, claimsOn, releaseFolder, withFolders } from "../kit/demands.ts";
import { orExit } from "../kit/files.ts";
import { untilHostEnds } from "../kit/host-end.ts";
import { stoppableHost } from "../kit/nested-host.ts";
import { startGm } from "./gm/gm.ts";
import { startProbe } from "./gm/probe.ts";
import { TagTable } from "./gm/tags.ts";
import { startKv } from "./kv/kv.ts";
import type { Membership } from "./membership.ts";
import { startMulticast } from "./multicast/multicast.ts";
import { checkedOptions, type MembershipOptions, membershipOptions } from "./options.ts";
import { followMembers, protectionOf } from "./other-copies.ts";
import { startOverlay } from "./overlay/start.ts";
import { startMemberList } from "./member-list.ts";
import { startRoutes } from "./route/routes.ts";

/**
 * Starts all layers of membership, by default on the datagram ports 7100 to 7105, and resolves when they run. The node
 * then joins the cluster through its contacts, the nodes saved on its disk, or a node that contacts it. A disk failure
 * ends the process.
 *
 * @throws {RangeError} If an option is invalid, or a folder is already in use on this host.
 * @throws {Error} If no other node is known, and the map's files are damaged or have vanished. See `skipsDamage`.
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
  refuseUnknown("startMembership", options, { defaults: sample, names: "tags skipsDamage" });
  refuseUnknown("options.kv", options.kv, { defaults: sample.kv, names: "pageConfirmUs" });
  for (const layer of ["overlay", "gm", "probe", "routes", "multicast"] as const)
    refuseUnknown(`options.${layer}`, options[layer], { defaults: sample[layer] });
  const { detector } = options;
  refuseUnknown("options.detector", detector, { names: "kind ping swim" });
  if (detector.kind === "ping") refuseUnknown("options.detector.ping", detector.ping, { defaults: PING_DEFAULTS });
  else refuseUnknown("options.detector.swim", detector.swim, { defaults: SWIM_DEFAULTS });
  if (claimsOn(host.disk).has(claimOf(host, `membership in ${checked.options.overlay.folder}`)))
    throw new RangeError("startMembership: a membership is already running in these folders. Await its stop() first.");
  return await withFolders(host, checked.folders, () => startStoppable(host, checked.options, checked.folders));
}

/** Starts the layers on a nested host, so that `stop` can end their timers and sockets while `parent` keeps running. */
async function startStoppable(
  parent: Host,
  options: MembershipOptions,
  folders: readonly string[],
): Promise<Membership> {
  const claims = claimsOn(parent.disk);
  const running = claimOf(parent, `membership in ${options.overlay.folder}`);
  const earlier = claimOf(parent, `membership of ${parent.name} on ${options.overlay.port}`);
  // Use a random boot id for a second start within one boot of the host, because the layers number their updates and
  // messages from 1 for each boot id. They compare boot ids only for equality, so the id need not increase.
  const id = claims.has(earlier)
    ? (parent.random.uint32() + 1) * 0x10_0000 + parent.random.below(0x10_0000)
    : bootIdOf(parent);
  const { host, end } = stoppableHost(parent, { ...parent.boot, incarnation: id, id });
  const { layers, close } = await orExit(host, () => startLayers(host, options)).catch(async (error: unknown) => {
    await end();
    throw error;
  });
  claims.add(earlier).add(running);
  const shutDown = async (): Promise<void> => {
    await close();
    // Yield once before closing the sockets, so that the completed writes can send their values to the other nodes.
    await host.timers.sleep(0);
    await end();
    for (const folder of folders) releaseFolder(parent, folder);
    claims.delete(running);
  };
  let stopped: Promise<void> | undefined;
  return { ...layers, stop: () => (stopped ??= untilHostEnds(parent, shutDown, () => undefined)) };
}

/**
 * Starts the protocol layers of membership. The returned `close` refuses further changes, and resolves when the changes
 * in progress have completed.
 */
async function startLayers(
  host: Host,
  options: MembershipOptions,
): Promise<{ readonly layers: Omit<Membership, "stop">; close(): Promise<unknown> }> {
  const overlay = await startOverlay(host, options);
  const gm = await startGm(host, overlay, options.gm);
  const routes = startRoutes(host, gm, options.routes);
  gm.setReachSource((node) => routes.reachable(node));
  const tags = new TagTable({ host, overlay, gm, routes }, options.gm);
  tags.set(options.tags ?? {});
  const contacts = [...options.overlay.contacts, ...options.probe.contacts];
  const { close: closeMemberList, ...memberList } = startMemberList({ host, overlay, gm, routes, tags, contacts });
  startProbe({ host, overlay, gm, routes }, options.probe);
  const multicast = startMulticast({ host, overlay, routes }, options.multicast);
  const protection = protectionOf(host, options, [...overlay.activeView(), ...overlay.passiveView()]);
  const kv = await startKv({ host, overlay, routes, multicast, protection }, options.kv);
  followMembers(host, options, gm);
  const layers = { self: host.name, overlay, gm, routes, multicast, kv, ...memberList };
  return { layers, close: () => Promise.all([kv.close(), closeMemberList()]) };
}
