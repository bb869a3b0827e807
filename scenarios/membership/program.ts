/**
 * The program of a membership node in scenarios. It serves clients, exercises the rest of membership's API, and reports
 * the results to the monitors.
 */
import type { Layer } from "../../checkers/membership/protocol/boundary.ts";
import type { Host, Program } from "../../sim/host.ts";
import { plainClock } from "../../systems/membership/kv/entry.ts";
import type { Membership, MembershipKv } from "../../systems/membership/membership.ts";
import { startMembership } from "../../systems/membership/node.ts";
import type { MembershipOptions } from "../../systems/membership/options.ts";
import { serveMembership } from "../../systems/membership/service.ts";
import { mirror } from "./mirror.ts";
import { keyClockOf, type Report, reporter, tapped } from "./tap.ts";

export const SERVICE_PORT = 7200;
export const MEMBERSHIP_TOPIC = "news";

/** The node queries its routes once per this many changes of membership records. */
const QUERY_EVERY = 16;
/** After this many notifications, a subscription to the map replaces the node's other subscription. */
const NOTICES_MAX = 7;
const PREFIXES = ["", "k0", "k1", "k"];

/**
 * Returns the program of a node that serves clients without being observed. `onStart` can start more on top of
 * membership.
 */
export function plainNode(options: MembershipOptions, onStart?: (host: Host, membership: Membership) => void): Program {
  return async (host) => {
    const membership = await startMembership(host, options);
    membership.multicast.subscribe(MEMBERSHIP_TOPIC, () => {});
    serveMembership(host, membership, SERVICE_PORT);
    onStart?.(host, membership);
  };
}

/** Returns the program of a node that reports its inputs and outputs to the protocol monitor. */
export function observedNode(options: MembershipOptions, isSubscriber: boolean): Program {
  const { overlay, detector, gm, multicast, kv } = options;
  const layers = new Map<number, Layer>([
    [overlay.port, "overlay"],
    [detector.kind === "ping" ? detector.ping.port : detector.swim.port, detector.kind],
    [gm.port, "gm"],
    [multicast.port, "multicast"],
    [kv.port, "entropy"],
    [SERVICE_PORT, "service"],
  ]);
  return async (bare: Host) => {
    const host = tapped(bare, layers);
    const report = reporter(host);
    const membership = await startMembership(host, options);
    for (const subscribed of [MEMBERSHIP_TOPIC, kv.topic])
      membership.multicast.subscribe(subscribed, ({ id, origin, topic, payload }) =>
        report("delivered", { id, origin, topic, ...(topic === kv.topic ? { entry: keyClockOf(payload) } : {}) }),
      );
    membership.routes.onReach((change) => report("reachChanged", change));
    queryRoutes(membership, report);
    if (isSubscriber) subscribe(membership.kv, report);
    mirror(host, membership);
    serveMembership(host, membership, SERVICE_PORT);
  };
}

function queryRoutes({ self, gm, routes }: Membership, report: Report): void {
  let changes = 0;
  gm.onChange(({ after }) => {
    if (after === null || ++changes % QUERY_EVERY !== 0) return;
    const turn = changes / QUERY_EVERY;
    const records = gm.records();
    const node = records[turn % (records.length + 1)]?.node ?? "nobody";
    const root = turn % 2 === 0 ? undefined : after.node;
    const answers = {
      isReachable: routes.reachable(node),
      path: routes.pathTo(node, root),
      distance: routes.distance(node, root),
      children: routes.children(node, root),
      tree: routes.tree(root),
      unreachable: routes.unreachableNodes(),
      advertised: routes.advertisedNodes(),
      records: records.flatMap((record) => gm.record(record.node) ?? []),
      size: gm.size,
    };
    report("routed", { root: root ?? self, node, answers });
  });
}

/**
 * Keeps two subscriptions to the map. Each periodically cancels and replaces the other, which may have a notification
 * pending.
 */
function subscribe(kv: MembershipKv, report: Report): void {
  const cancels: (() => void)[] = [];
  let ids = 0;
  const add = (slot: number): void => {
    const id = ids++;
    const prefix = PREFIXES[id % PREFIXES.length]!; // the index is in range
    let notices = 0;
    report("subscribed", { id, prefix });
    const cancel = kv.subscribe(prefix, ({ kind, entries }) => {
      report("notified", {
        id,
        kind,
        entries: entries.map(({ key, context }) => ({ key, clock: plainClock({ clock: context }) })),
      });
      if (++notices % NOTICES_MAX !== 0) return;
      report("listed", { keys: kv.keys() });
      cancels[1 - slot]?.();
      add(1 - slot);
    });
    cancels[slot] = () => {
      cancel();
      report("unsubscribed", { id });
    };
  };
  add(0);
  add(1);
}
