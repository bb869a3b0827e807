/**
 * Prepares a history of `get` and `put` that spans several successive clusters for a linearizability check, by giving
 * each cluster its own keys. Written values must be unique, and the `result` of an `ok` is its cluster's generation.
 */
import type { HistoryEvent, PlainJson } from "../history.ts";

/**
 * Returns the history with the cluster's generation appended to each key. A reseeded cluster may start with any one
 * earlier value of each key; reads of that value are rewritten as null, the initial value.
 */
export function splitByCluster(history: readonly HistoryEvent[]): readonly HistoryEvent[] {
  // A put with an unknown outcome is assigned to the first cluster in which its value was read.
  const origins = new Map<PlainJson, number>();
  for (const { type, f, value, result } of history)
    if (type === "ok" && f === "get")
      origins.set(value, Math.min(Number(result), origins.get(value) ?? Number(result)));
  for (const { type, f, value, result } of history)
    if (type === "ok" && f === "put") origins.set(value, Number(result));
  const offered = new Set(
    history.flatMap(({ type, f, key, value }) => (type === "invoke" && f === "put" ? [`${key}=${value}`] : [])),
  );
  for (const { type, f, key, value } of history) if (type === "fail" && f === "put") offered.delete(`${key}=${value}`);
  const inherited = new Map<string, PlainJson>();
  const invocations = new Map<HistoryEvent["process"], number>();
  const split: HistoryEvent[] = [];
  for (const { result, ...event } of history) {
    const { type, f, process, value } = event;
    const generation = f === "put" ? (origins.get(value) ?? 0) : Number(result ?? 0);
    const key = `${event.key} in cluster ${generation}`;
    let seen = value;
    if (type === "invoke") invocations.set(process, split.length);
    else {
      const place = invocations.get(process)!; // Every completion has an earlier invocation.
      split[place] = { ...split[place]!, key };
    }
    if (type === "ok" && f === "get") {
      const isEarlier = value === null || (offered.has(`${event.key}=${value}`) && origins.get(value)! < generation);
      if (isEarlier && !inherited.has(key)) inherited.set(key, value);
      if (isEarlier) seen = inherited.get(key) === value ? null : (value ?? "no value");
    }
    split.push({ ...event, key, value: seen });
  }
  return split;
}
