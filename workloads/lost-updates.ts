/**
 * Detects replicas that agree only because every update was lost. Used by the `replicas` workload.
 */
import type { PlainJson } from "../checkers/history.ts";
import type { Listeners, Moment } from "../checkers/monitor.ts";
import type { Ledger, Report } from "./convergence.ts";
import type { Problem } from "./polling.ts";

type Updates = { "replica.update": { key: string }; "replica.update-item": { item: string } };

/** Records the value of an update. Call it before the update, because an unacknowledged update may win too. */
export function offerUpdate({ offered }: Ledger, target: string, value: string): void {
  offered.set(target, [...(offered.get(target) ?? []), value]);
}

export function updateListeners({ overwrite }: Ledger): Listeners<Updates> {
  const acknowledge = (target: string, { host, timeUs }: Moment): void =>
    void overwrite.set(target, [...(overwrite.get(target) ?? []), { host, timeUs, isCertain: true }]);
  return {
    "replica.update": ({ key }, moment) => acknowledge(key, moment),
    "replica.update-item": ({ item }, moment) => acknowledge(item, moment),
  };
}

/**
 * Returns a problem if none of the values written by `update()`, or by `updateItem()`, is left. One surviving value
 * suffices, because the system chooses the winner of each conflict.
 */
export function lostUpdates({ add, remove, offered, overwrite }: Ledger, report: Report): Problem | null {
  const targets = [...overwrite].flatMap(([name, entries]) => (entries.some((it) => it.isCertain) ? name : []));
  const keys = targets.filter((name) => !add.has(name));
  const items = targets.filter((name) => report.records?.[name] !== undefined && !remove.get(name)?.length);
  const problem = (f: string, reader: string, names: string[], shown: PlainJson | undefined): Problem | null => {
    const text = names.length === 0 ? "" : JSON.stringify(shown);
    const values = names.flatMap((name) => offered.get(name)!); // `offerUpdate` has recorded every update.
    if (values.length === 0 || values.some((value) => text.includes(value))) return null;
    return {
      text: `${f}() of "${names[0]}" was acknowledged, but ${reader}() shows no value of any such call.`,
      about: [names[0]!],
      kinds: [`every ${f}() is lost`],
    };
  };
  const records = items.map((name) => report.records![name]!);
  return problem("update", "state", keys, report.state) ?? problem("updateItem", "readRecords", items, records);
}
