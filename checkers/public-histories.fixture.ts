/** Reads and checks the recorded histories of the public test data. Used by tests and by the benchmark. */
import { readFileSync } from "node:fs";
import { publicData } from "../tests/public-data.ts";
import { checkHistory } from "./check.ts";
import { readHistory } from "./formats/read-history.ts";
import type { HistoryRow } from "./histories-table.fixture.ts";

/** The text of a file below `histories/`. */
export function publicText(file: string): string {
  return readFileSync(publicData("histories", file), "utf8");
}

/** The row with the format that is detected and the verdict that is found. */
export function checkRow(row: HistoryRow): HistoryRow {
  const history = readHistory([publicText(row.file)]);
  const { kind } = checkHistory(history, { model: row.model, options: row.options, isShrinking: false });
  return { ...row, format: history.format, verdict: kind };
}
