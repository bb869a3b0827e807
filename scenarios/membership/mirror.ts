/**
 * Checks membership's listeners: rebuilds a node's neighbours, records, reachable nodes and map from notifications
 * alone, and compares the result with the node's actual state.
 */
import type { Host } from "../../sim/host.ts";
import type { Membership } from "../../systems/membership/membership.ts";
import { isEqual } from "../equal.ts";

type Table = Map<string, unknown>;

const PROPERTY = "membership-listeners";
/**
 * The interval between full comparisons of the rebuilt and actual state. It is far longer than the time for which the
 * map batches notifications.
 */
const COMPARE_US = 250_000;

export function mirror(host: Host, { overlay, gm, routes, kv }: Membership): void {
  const compare = (source: string, rebuilt: Table, real: Table, names = [...real.keys(), ...rebuilt.keys()]): void => {
    const about = names.find((name) => !isEqual(rebuilt.get(name), real.get(name)));
    host.always(about === undefined, PROPERTY, () => {
      const what = !real.has(about!) ? "still has" : rebuilt.has(about!) ? "has an outdated" : "lacks";
      return `a listener of ${source} ${what} ${JSON.stringify(about)}, unlike its node`;
    });
  };
  const toggle = (names: Table, name: string, isIn: boolean): void => {
    host.always(names.delete(name) !== isIn, PROPERTY, () => `${name} was reported ${isIn ? "up" : "down"} twice`);
    if (isIn) names.set(name, name);
  };
  const neighbours = named(overlay.activeView());
  overlay.onChange(({ kind, peer }) => toggle(neighbours, peer, kind === "up"));
  const reached = named(routes.advertisedNodes());
  routes.onReach(({ added, removed }) => {
    for (const node of [...added, ...removed]) toggle(reached, node, added.includes(node));
    compare("onReach", reached, named(routes.advertisedNodes()));
  });

  const realRecords = (): Table => new Map(gm.records().map((record) => [record.node, record]));
  const records = realRecords();
  gm.onChange(({ before, after }) => {
    const { node } = after ?? before!; // a change has `before` or `after`
    compare("gm.onChange", records, new Map(before === null ? [] : [[node, before]]), [node]);
    if (after === null) records.delete(node);
    else records.set(node, after);
  });
  const realReadings = (): Table => new Map(kv.keys().map((key) => [key, kv.read(key)]));
  const readings: Table = new Map();
  let earlier: Table[] = [];
  kv.subscribe("", ({ entries }) => {
    for (const reading of entries) readings.set(reading.key, reading);
    compare("kv.subscribe", readings, realReadings());
    earlier = [];
  });
  const compareAll = (): void => {
    compare("overlay.onChange", neighbours, named(overlay.activeView()));
    compare("gm.onChange", records, realRecords());
    compare("onReach", reached, named(routes.advertisedNodes()));
    // Without a notification, the rebuilt map must equal the actual map of two comparisons ago. One comparison is not
    // enough, because a pause can shorten the interval.
    if (earlier.push(realReadings()) > 2) compare("kv.subscribe", readings, earlier.shift()!);
    host.timers.after(COMPARE_US, compareAll, { sync: true });
  };
  compareAll();
}

function named(names: readonly string[]): Table {
  return new Map(names.map((name) => [name, name]));
}
