/** A key that is a small number may be anything in a record. With the name of its field, as in `"account":3`, it is exact. */
import type { TraceRecord } from "../../../sim/trace.ts";
import { recordsOf } from "../../../sim/trace-records.ts";
import { groupedBy } from "../state/habits.ts";

const AGREEMENT_MIN = 0.75;

/** The most frequent field of the messages whose values are nearly the first arguments of the calls. */
export function keyFieldIn(trace: readonly TraceRecord[]): string | undefined {
  const calls = recordsOf(trace, "client.invoke").map(({ data }) => ({ f: data.f, key: numberKeyOf(data.value) }));
  const keyed = calls.filter(({ key }) => key !== undefined);
  // An amount is no key. A run ends with reads, and those take no amounts.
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
