/**
 * Makes the order of results deterministic where MongoDB takes them from hash tables, whose order differs between
 * processes. The results are sorted by a hash with a `salt` from the run's seed, so that runs see different orders.
 */
import { type Document, document, type Value } from "../bson.ts";

/** The name of the temporary field that holds a document's sort key, a salted hash of its `_id`. */
const PLACE = "seedbedPlace";

function hashOf(value: Value, salt: string): Document {
  return document({ $toHashedIndexKey: document({ salt: document({ $literal: salt }), value }) });
}

/**
 * Returns an aggregation expression that sorts the array `input` by a salted hash of each element, or by value if
 * `salt` is null.
 */
export function orderedArray(input: Value, salt: string | null): Document {
  if (salt === null) return document({ $sortArray: document({ input, sortBy: 1 }) });
  // A pair is compared by its hash first, and by its value if two hashes are equal.
  const pairs = document({ $map: document({ input, in: [hashOf("$$this", salt), "$$this"] }) });
  return document({ $map: document({ input: orderedArray(pairs, null), in: document({ $last: "$$this" }) }) });
}

/**
 * Returns the pipeline stages that sort documents by a salted hash of their `_id`, or by the `_id` itself if `salt` is
 * null.
 */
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
