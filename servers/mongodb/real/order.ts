/**
 * Gives an order to the results that MongoDB takes from hash tables, whose order differs between processes. A strict
 * server sorts them by a hash with a `salt` from the seed. Without a salt, they are sorted by value.
 */
import { type Document, document, type Value } from "../bson.ts";

/** The temporary field that holds a document's position. */
const PLACE = "seedbedPlace";

function hashOf(value: Value, salt: string): Document {
  return document({ $toHashedIndexKey: document({ salt: document({ $literal: salt }), value }) });
}

/** Returns an expression for the elements of the array `input`, in their order. */
export function orderedArray(input: Value, salt: string | null): Document {
  if (salt === null) return document({ $sortArray: document({ input, sortBy: 1 }) });
  // A pair is compared by its hash first, and by its value if two hashes are equal.
  const pairs = document({ $map: document({ input, in: [hashOf("$$this", salt), "$$this"] }) });
  return document({ $map: document({ input: orderedArray(pairs, null), in: document({ $last: "$$this" }) }) });
}

/** Returns the pipeline stages that order documents by their `_id`. */
export function orderingStages(salt: string | null): Document[] {
  // Inhibit optimization after the added sort, which the optimizer would otherwise drop in favour of a later sort.
  const barrier = document({ $_internalInhibitOptimization: new Map() });
  if (salt === null) return [document({ $sort: document({ _id: 1 }) }), barrier];
  return [
    document({ $set: document({ [PLACE]: hashOf("$_id", salt) }) }),
    document({ $sort: document({ [PLACE]: 1, _id: 1 }) }),
    barrier,
    document({ $unset: PLACE }),
  ];
}
