/**
 * Copy-on-write for the sets and maps of a document's draft (unshare.ts). A copy of a collection shares its entries with
 * the committed state, and an entry is copied when it is first changed.
 */
import type { DotContext } from "../causal/dot-context.ts";
import type { Causal, DotStore } from "../causal/dot-store.ts";
import { type Entry, holdersOf, shareIndex } from "../causal/live-index.ts";
import { TYPE_TAG } from "../crdt.ts";
import type { MvStore } from "../types/mv-store.ts";
import { entriesHolding, type MapOp } from "../types/or-map.ts";
import type { OrSetOp, OrSetStore } from "../types/or-set.ts";
import type { ValueKey } from "../value-codec.ts";
import { lazyCopyOf } from "./lazy-copy.ts";
import type { AnyMap } from "./shape.ts";

type AnyStore = DotStore<unknown, unknown>;
type Keyed = OrSetStore<unknown> | AnyMap;
/**
 * What is about to change a store: an operation, or a merge of the store `theirs` with the context `dots`. Null stands
 * for a reset, which can change every part.
 */
type StoreChange = { readonly op: unknown } | { readonly theirs: unknown; readonly dots: DotContext } | null;

/** True for the store of a set or a map. */
export function isKeyedStore(type: AnyStore | undefined): type is AnyStore {
  return type?.signature[0] === TYPE_TAG.map || type?.signature[0] === TYPE_TAG.orSet;
}

/** Copies those parts of a set or a map that `change` can modify and `committed` shares. Returns the new draft. */
export function unshareCausal(
  type: AnyStore,
  draft: Causal<unknown>,
  committed: Causal<unknown>,
  change: StoreChange,
): Causal<unknown> {
  const store = unshareStore(type, draft.store, committed.store, change);
  return draft === committed ? { seen: draft.seen.copy(), store } : draft;
}

function unshareStore(type: AnyStore, draft: unknown, committed: unknown, change: StoreChange): unknown {
  if (!isKeyedStore(type)) {
    const { entries, deferred } = draft as MvStore<unknown>;
    return draft === committed ? { entries: entries.slice(), deferred: deferred.copy() } : draft;
  }
  const own = (draft === committed ? shallowCopy(draft as AnyMap) : draft) as Keyed;
  const entries = own.entries as Map<ValueKey, unknown>;
  // A merge happens outside of any update, so both stores have the same dots then.
  if (change !== null && "dots" in change) shareIndex((committed as Keyed).entries, own.entries);
  forEachChanged(type, committed as Keyed, change, (id, inner) => {
    const entry = own.entries.get(id);
    const other = entry && (committed as Keyed).entries.get(id);
    if (entry === undefined || other === undefined) return;
    if ("adds" in entry) {
      if (entry === other) entries.set(id, { value: entry.value, adds: entry.adds.copy() });
      return;
    }
    const value = unshareStore(type.nested!, entry.value, other.value, own.deferred.has(id) ? null : inner);
    if (entry === other) entries.set(id, { key: entry.key, updates: entry.updates.copy(), value });
  });
  return own;
}

function shallowCopy({ entries, deferred }: AnyMap): AnyMap {
  const copy: AnyMap = { entries: lazyCopyOf(entries), deferred: new Map() };
  for (const [id, { key, clock }] of deferred) copy.deferred.set(id, { key, clock: clock.copy() });
  return copy;
}

/** Visits the keys or members that `change` can modify, each with the change of its value. */
function forEachChanged(
  { codec, nested }: AnyStore,
  store: Keyed,
  change: StoreChange,
  visit: (id: ValueKey, inner: StoreChange) => void,
): void {
  if (change === null) for (const id of store.entries.keys()) visit(id, null);
  else if ("op" in change) {
    const op = change.op as MapOp<unknown, unknown> | OrSetOp<unknown> | null;
    if (op?.kind === "remove") for (const key of "keys" in op ? op.keys : op.values) visit(codec!.keyOf(key), null);
    else if (op) visit(codec!.keyOf("key" in op ? op.key : op.value), { op: op.kind === "update" ? op.op : null });
  } else {
    const { dots } = change;
    const theirs = change.theirs as Keyed | undefined;
    for (const id of theirs?.deferred.keys() ?? []) visit(id, null);
    for (const [id, { value }] of theirs?.entries ?? []) visit(id, { theirs: value, dots });
    const holders = nested
      ? entriesHolding(nested, store as AnyMap, dots)
      : holdersOf<Entry>(store.entries, nested, dots);
    for (const [id] of holders) if (!theirs?.entries.has(id)) visit(id, { theirs: undefined, dots });
  }
}
