/**
 * Reads `porcupine-kv-edn`, the format of Porcupine's key-value test data: one EDN map per line, with a field :key.
 *
 *     {:process 0, :type :invoke, :f :get, :key "k", :value nil}
 *
 * An invocation without a completion is pending.
 */
import { type HistoryEvent, HistoryError, show } from "../history.ts";
import { type Fields, readJepsen } from "./jepsen.ts";

/**
 * Yields the events of a Porcupine file. It uses the full Jepsen reader, because any Jepsen history with a string as
 * :key is also detected as this format. Throws HistoryError for malformed input.
 */
export function readPorcupineKv(chunks: Iterable<string>): Generator<HistoryEvent> {
  return readJepsen(chunks, "edn", keyOf);
}

function keyOf({ process, key }: Fields, line: number): string {
  if (typeof process !== "number" || !Number.isSafeInteger(process) || process < 0 || process > 1e9) {
    throw new HistoryError(line, "an integer from 0 to 1000000000 as :process", show(process));
  }
  if (typeof key !== "string") throw new HistoryError(line, "a string as :key", show(key));
  return key;
}
