/** What a diff means, for the tests of its law. */
import { compareText } from "../kit/text.ts";
import type { Services, ServicesDiff } from "./diff.ts";

export function isEmptyDiff(diff: ServicesDiff): boolean {
  return diff.added.length === 0 && diff.removed.length === 0 && diff.changed.length === 0;
}

/** The table that the diff leads to. Throws RangeError when the diff was not made from this table. */
export function applyServicesDiff(services: Services, diff: ServicesDiff): Services {
  const table = new Map(services.map(({ vip, backends }) => [vip, backends]));
  for (const vip of diff.removed) if (!table.delete(vip)) throw new RangeError(`no service ${vip} to remove`);
  for (const { vip, backends } of diff.added) {
    if (table.has(vip)) throw new RangeError(`there is a service ${vip} already`);
    table.set(vip, backends);
  }
  for (const { vip, added, removed } of diff.changed) {
    const backends = new Set(table.get(vip) ?? []);
    for (const backend of removed) if (!backends.delete(backend)) throw new RangeError(`no ${backend} in ${vip}`);
    for (const backend of added) backends.add(backend);
    table.set(vip, [...backends].sort(compareText));
  }
  return [...table].sort(([x], [y]) => compareText(x, y)).map(([vip, backends]) => ({ vip, backends }));
}
