/**
 * Fast operations on sequences that grow at the end, such as logs. A sequence is linked to the sequence that it
 * extends, so an existing prefix or extension is found without copying, hashing or comparing all items.
 */
import type { FcnValue, Value } from "./types.ts";
import { hashAt, type Universe } from "./universe.ts";

/** Returns the sequence with `items` appended. The items must be normalised. */
export function extend(u: Universe, sequence: FcnValue, items: readonly Value[]): FcnValue {
  let known = sequence;
  let at = 0;
  for (; at < items.length && known.longer?.values[known.values.length] === items[at]; at++) known = known.longer!;
  if (at === items.length) return known;
  const values = known.values.concat(items.slice(at));
  const domain = u.range(values.length);
  let hash = (known.hash - known.domain.hash + domain.hash) | 0;
  for (let i = known.values.length; i < values.length; i++) hash = (hash + hashAt(i, values[i]!)) | 0;
  const made = u.fcn(domain, values, hash);
  if (at === items.length - 1) known.longer = made;
  made.shorter = known;
  return made;
}

/** The first `length` items of a sequence that has at least that many. */
export function prefix(u: Universe, sequence: FcnValue, length: number): FcnValue {
  let known: FcnValue | undefined = sequence;
  while (known !== undefined && known.values.length > length) known = known.shorter;
  return known === undefined
    ? u.normalTuple(sequence.values.slice(0, length))
    : extend(u, known, sequence.values.slice(known.values.length, length));
}
