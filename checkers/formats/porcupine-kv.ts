/**
 * `porcupine-kv-edn`: porcupine's key-value test data, one EDN map a line with :key beside :value.
 *
 * {:process 0, :type :invoke, :f :get, :key "k", :value nil}. A process without a last :ok is pending.
 */
import { type HistoryEvent, HistoryError, show } from "../history.ts";
import { type Fields, readJepsen } from "./jepsen.ts";

/** Yields the events. Any file of Jepsen's with such keys is read here, so it keeps all fields. Throws HistoryError. */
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
