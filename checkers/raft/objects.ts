/**
 * Names the Raft objects, such as "entry 7" or "node 2", that an event concerns. Violations and the explanations of
 * failures use the same names.
 */
import type { RaftInput, RaftTurnRecord } from "./record.ts";

const ENTRIES_MAX = 64;

/** Returns the names of the log entries from `to` down to `from`, at most `ENTRIES_MAX` of them. */
export function entries(from: number, to: number): string[] {
  return Array.from({ length: Math.min(to - from + 1, ENTRIES_MAX) }, (_, i) => `entry ${to - i}`);
}

/**
 * Returns the names of the objects that a node's input and its resulting messages concern, such as "entry 7". Peers are
 * listed last.
 */
export function objectsOf({ input, sent }: Pick<RaftTurnRecord, "input" | "sent">): string[] {
  const peers = [...("from" in input ? [input.from] : []), ...sent.map(({ to }) => to)];
  return [...new Set([...[input, ...sent].flatMap(subjectOf), ...peers.map((node) => `node ${node}`)])];
}

function subjectOf(input: RaftInput): string[] {
  if (input.kind === "append") return [`entry ${input.prevIndex + input.entries.length}`];
  if ("snapshotIndex" in input) return [`snapshot ${input.snapshotIndex}`];
  if (input.kind.startsWith("read") && "context" in input) return [`read ${input.context}`];
  if ("index" in input) return [`entry ${input.index}`];
  if ("round" in input) return [`round ${input.round}`];
  return "term" in input ? [`term ${input.term}`] : [];
}
