/** The internal state of a CRDT as plain data, for differences and explanations. */
import { describeContents } from "../../checkers/crdt/contents.ts";
import type { ReplicaRecord } from "../../systems/crdt/index.ts";
import { Clock } from "../../systems/crdt/causal/clock.ts";
import { DotContext } from "../../systems/crdt/causal/dot-context.ts";
import { IdentifierList } from "../../systems/crdt/lists/identifier-list.ts";
import { OriginList } from "../../systems/crdt/lists/origin-list.ts";

/** Fields that belong to a data structure, and not to the state that it holds. */
const OF_STRUCTURE = ["leaf"];

/** The state of a replica's record. A bug may have made a state that its own decoder rejects. */
export function stateIn({ decoded }: Pick<ReplicaRecord, "decoded">): unknown {
  try {
    return plainState(decoded?.());
  } catch (error) {
    return `undecodable: ${(error as Error).message}`;
  }
}

/** Empty collections are left out. */
export function plainState(value: unknown): unknown {
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return value;
  if (value instanceof Clock) return Object.fromEntries(value.entries.map(({ actor, counter }) => [actor, counter]));
  if (value instanceof DotContext) {
    const ranges = new Map<string, number[]>();
    value.forEachRange((actor, low, high) => ranges.set(actor, [...(ranges.get(actor) ?? []), low, high]));
    return describeContents(ranges);
  }
  if (value instanceof OriginList)
    return plainState({ runs: [...value.runs()], pending: value.pending(), deleted: value.deleted });
  if (value instanceof IdentifierList) return plainState({ runs: [...value.runs()], seen: value.seen });
  if (Array.isArray(value)) return value.map(plainState);
  if (value instanceof Set) return new Set([...value].map(plainState));
  // The wrapper of a state that is decoded again and again.
  if ("changeCount" in value && "state" in value) return plainState(value.state);
  const fields = (value instanceof Map ? [...value] : Object.entries(value))
    .filter(([name]) => !OF_STRUCTURE.includes(name))
    .map(([name, each]) => [name, plainState(each)] as const);
  return new Map(fields.filter(([, each]) => !(each instanceof Map && each.size === 0)));
}
