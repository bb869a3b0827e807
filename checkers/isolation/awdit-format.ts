/**
 * Reads the text format of AWDIT's tests: one `r KEY VALUE` or `w KEY VALUE` per line, with `-----` between the
 * transactions of a session and `=====` between sessions. Each session becomes a process. The format has no times, so
 * the history has only completions, and no real-time order.
 */
import { type HistoryEvent, HistoryError, type PlainJson, show } from "../history.ts";
import { requireDigitCount } from "../formats/limits.ts";
import { readLines } from "../formats/lines.ts";
import { jsonNumber } from "../formats/numbers.ts";
import type { TransactionRecords } from "./records.ts";
import { RecordsBuilder } from "./records-builder.ts";

/** Yields one `ok` event for each transaction. Throws HistoryError for a malformed line. */
export function* readAwditEvents(chunks: Iterable<string>): Generator<HistoryEvent> {
  let session = 0;
  let index = 0;
  let operations: PlainJson[] = [];
  const flush = function* (): Generator<HistoryEvent> {
    if (operations.length === 0) return;
    yield { index, timeUs: -1, process: session, type: "ok", f: "txn", value: operations };
    index += 1;
    operations = [];
  };
  for (const { text, number } of readLines(chunks)) {
    const line = text.trim();
    const match = /^([rw]) (-?\d+) (-?\d+)$/.exec(line);
    if (match !== null) operations.push([match[1]!, integer(match[2]!, number), integer(match[3]!, number)]);
    else if (/^-+$/.test(line)) yield* flush();
    else if (/^=+$/.test(line)) {
      yield* flush();
      session += 1;
    } else if (line !== "") throw new HistoryError(number, `"r KEY VALUE", "w KEY VALUE", ----- or =====`, show(line));
  }
  yield* flush();
}

/** Reads a whole file in AWDIT's format as transaction records. Throws HistoryError if it is malformed. */
export function readAwdit(chunks: Iterable<string>): TransactionRecords {
  const builder = new RecordsBuilder("rw-register", { events: 1024, ops: 4096, pooled: 0 });
  for (const event of readAwditEvents(chunks)) builder.add(event);
  return builder.finish();
}

/** Parses an integer without loss of precision, even beyond 2^53. */
function integer(text: string, line: number): PlainJson {
  requireDigitCount(text, line);
  return jsonNumber(text.replace(/^(-?)0+(?=\d)/, "$1"))!; // the caller has matched an integer
}
