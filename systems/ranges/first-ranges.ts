/** Builds the initial ranges of a new cluster. Every founding node derives the same ranges from its options. */
import { type Bytes, compareBytes } from "../kit/byte-string.ts";
import type { NodeContext } from "./context.ts";
import { DATA_START, type Descriptor, foundersOf, METADATA_RANGE } from "./descriptor.ts";
import { PREFIXES } from "./keys.ts";
import { ServiceRows } from "./sorted-rows.ts";
import { type Child, emptyState } from "./state.ts";

export function firstRanges(context: NodeContext, founders: readonly string[], splits: readonly Bytes[]): Child[] {
  const { host, limits, services, codec } = context;
  const starts = [...new Set(["", DATA_START, ...splits])].sort(compareBytes);
  const places = founders.map((node, i) => ({ node, store: i + 1 }));
  const count = Math.min(limits.replicas, places.length);
  const descriptors = starts.map(
    (start, i): Descriptor => ({
      id: METADATA_RANGE + i,
      start,
      end: starts[i + 1] ?? null,
      generation: 1,
      revision: 1,
      members: foundersOf(Array.from({ length: count }, (_, j) => places[(i + j) % places.length]!)),
    }),
  );
  return descriptors.map((descriptor, i) => {
    const state = emptyState(descriptor, descriptors[i + 1]?.id ?? 0, 0);
    if (descriptor.id === METADATA_RANGE) {
      const metadata = services.get(PREFIXES.metadata)!;
      const at = { range: descriptor.id, index: state.index, bounds: descriptor, timestamp: 0, host };
      metadata.apply(new ServiceRows(state, metadata), { kind: "publish", descriptors }, at);
    }
    return { descriptor, state: codec.encode(state) };
  });
}
