/**
 * Turns a history of `get` and `put` over successive clusters into one in which each cluster has keys of its own, for a
 * check of linearizability. Values are unique, and the `result` of an `ok` is the generation of its cluster.
 */
import type { HistoryEvent, PlainJson } from "../history.ts";

/** A cluster may begin with any one value of an earlier cluster under each key. That value becomes null. */
export function splitByCluster(history: readonly HistoryEvent[]): readonly HistoryEvent[] {
  // A put without an answer belongs to the first cluster in which its value was read.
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
      const place = invocations.get(process)!; // a completion follows its invocation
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
