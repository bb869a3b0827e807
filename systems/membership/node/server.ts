/** `seedbed serve membership`: the member list and the replicated map, over HTTP. */
import { z } from "zod";
import type { Host } from "../../../sim/host.ts";
import { HttpError, parseBody, type Route } from "../../kit/node/routes.ts";
import type { System } from "../../kit/node/server.ts";
import { plainClock } from "../kv/entry.ts";
import type { KvReading, Member, Membership, MembershipKv } from "../membership.ts";
import { startMembership } from "../node.ts";
import { verifyMap } from "../other-copies.ts";
import type { MembershipOptions } from "../options.ts";
import { productionOptions } from "../production.ts";
import { contextOf, plainOf } from "../service.ts";
import { keyIn, UPDATES } from "./updates.ts";

const CHANGE = z.strictObject({ updates: UPDATES, context: z.record(z.string(), z.int().min(1)).optional() });

const REFUSALS = {
  "concurrency-violation": [409, "The key has changed since that context was read."],
  overflow: [503, "Too many updates are waiting for the disk. Try again."],
  "too-large": [413, "The value would be larger than 1 MiB."],
} as const;

export function membershipSystem(contacts: readonly string[], name: string, skipsDamage: boolean): System {
  return {
    name: "membership",
    verify: (host) => verifyMap({ ...host, name, observe: () => {} }, optionsOf(contacts, skipsDamage)),
    start: async (host) => {
      const membership = await joinCluster(host, contacts, skipsDamage);
      return {
        routes: [membersRoute(membership), ...keyRoutes(membership.kv)],
        leave: (withinUs) => leaveCluster(host, membership, withinUs),
      };
    },
  };
}

function optionsOf(contacts: readonly string[], skipsDamage: boolean): MembershipOptions {
  return { ...productionOptions(contacts), skipsDamage };
}

/** Starts membership with the production options, and logs changes of the reachable nodes. */
export async function joinCluster(host: Host, contacts: readonly string[], skipsDamage: boolean): Promise<Membership> {
  const membership = await startMembership(host, optionsOf(contacts, skipsDamage));
  membership.routes.onReach((change) => host.log("reachable nodes changed", () => change));
  return membership;
}

export async function leaveCluster(host: Host, membership: Membership, withinUs: number): Promise<void> {
  const isConfirmed = await membership.leave(withinUs);
  host.log("left the cluster", () => ({ isConfirmed }));
}

export function membersRoute({ self, gm, members }: Membership): Route {
  const shown = ({ name: node, status }: Member): unknown => {
    return { node, isReachable: status === "alive", status, neighbours: gm.record(node)?.activeView ?? [] };
  };
  return { method: "GET", path: "/members", handle: () => ({ self, members: members().map(shown) }) };
}

function keyRoutes(kv: MembershipKv): Route[] {
  const shown = ({ key, value, context }: KvReading): unknown => ({
    key,
    ...plainOf(value),
    context: plainClock({ clock: context }),
  });
  const read: Route["handle"] = ({ parts }) => {
    const reading = kv.read(keyIn(parts));
    if (reading.context.isEmpty) throw new HttpError(404, "No such key.");
    return shown(reading);
  };
  const update: Route["handle"] = async ({ parts, body }) => {
    const { updates, context = null } = parseBody(CHANGE, body);
    const result = await kv.requestOp(keyIn(parts), contextOf(context), updates);
    if (result.kind === "ok") return shown(result);
    const [status, message] = REFUSALS[result.error];
    throw new HttpError(status, message);
  };
  return [
    {
      method: "GET",
      path: "/keys",
      query: ["prefix"],
      handle: ({ query }) => ({ keys: kv.keys(query.get("prefix") ?? "") }),
    },
    { method: "GET", path: "/keys/<key>", handle: read },
    { method: "POST", path: "/keys/<key>", handle: update },
  ];
}
