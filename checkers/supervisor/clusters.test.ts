import { expect, test } from "vitest";
import { checkHistory } from "../check.ts";
import { splitByCluster } from "./clusters.ts";

/** One operation after the other, as "put x 1": function, value ("-" for none) and cluster ("?" unknown, "!" failed). */
function verdictOf(script: string): string {
  const events = script.split(", ").flatMap((operation, process) => {
    const [f, text, cluster] = operation.split(" ");
    const value = text === "-" ? null : text;
    const end = { "?": { type: "info" }, "!": { type: "fail" } }[cluster] ?? { type: "ok", result: Number(cluster) };
    const common = { timeUs: -1, process, f, key: "k" };
    return [
      { ...common, index: 2 * process, type: "invoke", value: f === "put" ? value : null },
      { ...common, index: 2 * process + 1, value, ...end },
    ];
  });
  return checkHistory({ format: "history-jsonl", events: splitByCluster(events), model: "kv" }, { model: "kv" }).kind;
}

test.each([
  ["a reseed keeps the last value", "put x 1, get x 2, put y 2, get y 2", "valid"],
  ["a reseed loses a write", "put x 1, put y 1, get x 2, get x 2", "valid"],
  ["a reseed loses all writes", "put x 1, get - 2", "valid"],
  ["a write without an answer survives two reseeds", "put x ?, get x 2, get x 3", "valid"],
  ["a read is stale within a cluster", "put x 1, put y 1, get x 1", "invalid"],
  ["a cluster begins with two values", "put x 1, put y 1, get y 2, get x 2", "invalid"],
  ["an inherited value vanishes", "put x 1, get x 2, get - 2", "invalid"],
  ["an inherited value comes back", "put x 1, put y 2, get x 2", "invalid"],
  ["an old cluster has a new one's value", "put x 2, get x 1", "invalid"],
  ["a value was never written", "get x 2", "invalid"],
  ["a failed write is read", "put x !, get x 2", "invalid"],
])("%s", (_what, script, kind) => expect(verdictOf(script)).toBe(kind));
