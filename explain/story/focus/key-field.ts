/**
 * Finds the keys of calls, and the message field that holds numeric keys. A small number alone could match anything in
 * a record, but with its field name, as in `"account":3`, the match is exact.
 */
import type { TraceRecord } from "../../../sim/trace.ts";
import { recordsOf } from "../../../sim/trace-records.ts";
import { hasName } from "../lines/line.ts";
import { groupedBy } from "../state/schemas.ts";

const AGREEMENT_MIN = 0.75;

/**
 * Returns the most frequent message field whose values are nearly the same set as the calls' numeric first arguments,
 * or undefined.
 */
export function keyFieldIn(trace: readonly TraceRecord[]): string | undefined {
  const calls = recordsOf(trace, "client.invoke").map(({ data }) => ({ f: data.f, key: numberKeyOf(data.value) }));
  const keyed = calls.filter(({ key }) => key !== undefined);
  // Rule out first arguments that are amounts rather than keys. A run ends with reads, which take a key but no amount.
  if (calls.at(-1)?.key === undefined || keyed.every(({ f }) => f === keyed[0]!.f)) return undefined;
  const keys = new Set(keyed.map(({ key }) => key));
  const pairs = recordsOf(trace, "net.send", "net.write").flatMap(({ action, data }) => {
    const texts = [data.messages, action === "net.send" ? data.content : data.requests];
    return texts.join().match(/"\w+":\d+(?=[,}])/g) ?? [];
  });
  const hasKeys = (own: readonly string[]): boolean => {
    const values = new Set(own.map((pair) => Number(pair.split(":")[1])));
    const shared = [...values].filter((value) => keys.has(value)).length;
    return shared / (values.size + keys.size - shared) >= AGREEMENT_MIN;
  };
  const fields = [...groupedBy(pairs, (pair) => pair.split(":")[0]!)].filter(([, own]) => hasKeys(own));
  return fields.sort(([, x], [, y]) => y.length - x.length)[0]?.[0];
}

export function numberKeyOf(input: unknown): number | undefined {
  const first: unknown = [input].flat()[0];
  return Number.isInteger(first) ? Number(first) : undefined;
}

/**
 * Returns the key under which a call writes `value`: the call's own key, or else the last string before the value in
 * the same list or object.
 */
export function keysOf(value: string, [key, argument]: readonly unknown[]): string[] {
  if (!hasName(JSON.stringify(argument ?? null), value)) return [];
  const within = (part: unknown): string[] => {
    const items = typeof part === "object" ? Object.values(part ?? {}) : [];
    const at = items.findIndex((item) => String(item) === value && typeof item !== "object");
    const before = items.slice(0, Math.max(0, at)).findLast((item) => typeof item === "string");
    return at < 0 ? items.flatMap(within) : before === undefined ? [] : [before];
  };
  return typeof key === "string" ? [key] : within(argument);
}
