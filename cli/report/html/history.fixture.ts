/** Builds the page of a recorded history in this process, as `report` does in its child process. */
import { type CheckRequest, tryFile } from "../../check-file.ts";
import { type HistorySource, historyPage } from "./history-data.ts";
import type { RunPageDocument } from "./run-data.ts";

export function pageOfHistory(file: string, request: Partial<CheckRequest> = {}): RunPageDocument {
  const sources: HistorySource[] = [];
  const result = tryFile(file, { options: {}, ...request, onChecked: (source) => sources.push(source) });
  if ("refused" in result) throw new Error(result.refused);
  return historyPage(sources[0]!, { replay: "seedbed check" });
}
