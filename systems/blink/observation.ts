/** Converts log records into the observations that monitors receive. */
import type { PageChange } from "../../checkers/blink/record.ts";
import type { Change } from "../../checkers/storage/record.ts";
import { bytesOfArray } from "../kit/byte-string.ts";
import { Page } from "./page.ts";
import { BASE, FREE, keyOf, kindOf, LINKED, PUT, pageOf, REMOVE, UNLINKED, newValueOf } from "./record.ts";

export function describeWrite(space: string, delta: Uint8Array): Change {
  const key = bytesOfArray(keyOf(delta));
  if (kindOf(delta) === REMOVE) return { type: "delete", space, key };
  return { type: "put", space, key, value: bytesOfArray(newValueOf(delta)) };
}

export function describeRecord(record: Uint8Array): PageChange {
  const page = pageOf(record);
  switch (kindOf(record)) {
    case BASE: {
      const base = new Page(page, 0, record);
      const { tree, level, low, high, right, count } = base;
      const entries = Array.from(
        { length: count },
        (_, i) => [bytesOfArray(base.key(i)), bytesOfArray(base.value(i))] as const,
      );
      return {
        type: "base",
        page,
        image: { tree, level, low: bytesOfArray(low), high: bytesOfArray(high), right, entries },
      };
    }
    case PUT:
      return { type: "put", page, key: bytesOfArray(keyOf(record)), value: bytesOfArray(newValueOf(record)) };
    case REMOVE:
      return { type: "remove", page, key: bytesOfArray(keyOf(record)) };
    case LINKED:
      return { type: "linked", page };
    case UNLINKED:
      return { type: "unlinked", page };
    case FREE:
      return { type: "free", page };
    default:
      return { type: "other", page };
  }
}
