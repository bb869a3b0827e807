/**
 * Checks client caches that follow a watch. At the revision that a cache reports, it must equal the store's contents.
 */
import type { HistoryEvent } from "../history.ts";
import { pairOperations } from "../history.ts";
import { canonicalText } from "../values.ts";
import { nameOf } from "./evidence.ts";
import { type Fields, listOf, textOf } from "./requests.ts";
import type { Violation } from "./violation.ts";

/**
 * Checks each operation whose output has `compared: { prefix, revision, cached, listed }`, where `cached` is the
 * cache's contents and `listed` is the store's. Skips it if `listed` is null, which means that the store no longer has
 * that revision. The result's `judged` is the number of comparisons.
 */
export function checkCaches(events: readonly HistoryEvent[]): {
  readonly violations: readonly Violation[];
  readonly judged: number;
} {
  const violations: Violation[] = [];
  let judged = 0;
  for (const operation of pairOperations(events)) {
    const compared = operation.isPending ? undefined : (operation.output as Fields | null)?.["compared"];
    if (compared === undefined || (compared as Fields)["listed"] === null) continue;
    judged += 1;
    const { prefix, revision, cached, listed } = compared as Fields;
    const wrong = differences(listOf(cached), listOf(listed));
    if (wrong.length === 0) continue;
    const message = `at revision ${revision} the cache of ${textOf(prefix)} is wrong about ${wrong.join(", ")}`;
    violations.push({ property: "cache", message: `${message} (${nameOf(operation)})`, proof: [operation] });
  }
  return { violations, judged };
}

/** Returns the keys whose records differ between the two lists, or that only one list has. */
function differences(left: readonly Fields[], right: readonly Fields[]): readonly string[] {
  const textsOf = (kvs: readonly Fields[]): ReadonlyMap<string, string> =>
    new Map(kvs.map((kv) => [textOf(kv["key"]), canonicalText(kv)]));
  const a = textsOf(left);
  const b = textsOf(right);
  return [...new Set([...a.keys(), ...b.keys()])].filter((key) => a.get(key) !== b.get(key)).sort();
}
