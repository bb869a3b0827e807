/**
 * Checks one history file. A file that cannot be checked yields a refusal with the reason, so that the remaining files
 * are still checked.
 */
import { checkerFor, checkWith, optionsFromText } from "../checkers/check.ts";
import { CheckUsageError, type HistoryChecker } from "../checkers/checker.ts";
import { type LongestOrder, operationsOf } from "../checkers/checker.ts";
import { streamHistory } from "../checkers/formats/read-history.ts";
import { HistoryError } from "../checkers/history.ts";
import { condenseHistory } from "../checkers/linearizability/condense.ts";
import type { Verdict } from "../checkers/verdict.ts";
import type { CheckedHistory } from "./report/check.ts";
import type { HistorySource } from "./report/html/history-data.ts";
import { UsageError } from "../runtime/command/errors.ts";
import { chunksOf } from "./history-file.ts";

/** The flags of `seedbed check`: `--format`, `--model`, and the unparsed value of each `--option` by name. */
export type CheckRequest = {
  readonly format?: string | undefined;
  readonly model?: string | undefined;
  readonly options: Readonly<Record<string, string>>;
  /** Receives what the page of the history shows. */
  readonly onChecked?: (source: HistorySource) => void;
};

export type Refusal = { readonly file: string; readonly refused: string };

export type FileResult = CheckedHistory | Refusal;

/**
 * Like `tryFile`, but `--model` may also be the path of a module, with `#name` to select an export. A dot identifies a
 * path, since no built-in model's name has one.
 */
export async function tryWithModel(file: string, request: CheckRequest): Promise<FileResult> {
  const { model = "" } = request;
  if (!model.includes(".")) return tryFile(file, request);
  try {
    return tryFile(file, request, await (await import("./model-file.ts")).checkerIn(model));
  } catch (error) {
    if (error instanceof UsageError) return { file, refused: error.message };
    throw error;
  }
}

export function tryFile(file: string, request: CheckRequest, own?: HistoryChecker): FileResult {
  try {
    return checkFile(file, request, own);
  } catch (error) {
    if (error instanceof HistoryError || error instanceof CheckUsageError) {
      return { file, refused: `${file}: ${error.message}` };
    }
    if (error instanceof UsageError) return { file, refused: error.message };
    throw error;
  }
}

function checkFile(file: string, args: CheckRequest, own: HistoryChecker | undefined): CheckedHistory {
  const stream = streamHistory(chunksOf(file), args.format);
  const needsEvents = own !== undefined || args.onChecked !== undefined;
  const history = needsEvents ? { ...stream, events: [...stream.events] } : condenseHistory(stream, args.model);
  const checker = own ?? checkerFor(history, args.model);
  const options = optionsFromText(checker, args.options);
  const startMs = performance.now();
  let order: LongestOrder | undefined;
  const onLongestOrder = (found: LongestOrder): void => {
    order = found;
  };
  const verdict = checkWith(checker, history, { options, ...(args.onChecked && { onLongestOrder }) });
  const wallMs = Math.round((performance.now() - startMs) * 1000) / 1000;
  const checked: CheckedHistory = {
    file,
    format: history.format,
    model: checker.name,
    verdict: verdict.kind,
    operations: verdict.operations === 0 ? operationsOf(history).length : verdict.operations,
    wallMs,
    reason: reasonOf(verdict),
    ...(verdict.kind === "invalid"
      ? { evidence: verdict.evidence }
      : verdict.kind === "unknown"
        ? { evidence: verdict.progress }
        : {}),
  };
  args.onChecked?.({ checked, history, verdict, order });
  return checked;
}

function reasonOf(verdict: Verdict): string {
  if (verdict.kind === "valid") return (verdict.warnings ?? []).map((text) => `warning: ${text}`).join("\n");
  return verdict.kind === "unknown" ? verdict.reason : verdict.evidence.lines.join("\n");
}
