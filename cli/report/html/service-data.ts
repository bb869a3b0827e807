/**
 * Builds the activity table for the HTML page of a service's run: requests with their responses, log lines and faults.
 */
import { ACCESS } from "../../../checkers/lost-updates/lost-updates.ts";
import { REPLY_OF, WITHOUT_DISK } from "../../../runtime/engine/undecided.ts";
import type { TraceRecord } from "../../../sim/trace.ts";
import { type Exchange, exchangesOf } from "../../../explain/story/requests/exchanges.ts";
import { NOT_SYNCED } from "../../../explain/story/selection/lost-data.ts";
import { OVERWRITES, TRANSACTION_NAME } from "../../../explain/story/requests/lost-update.ts";
import { UNANSWERED, UNFINISHED, LAST_WRITE } from "../../../explain/story/requests/service.ts";
import { cut } from "../../../explain/story/lines/words.ts";
import { describeRecord } from "../../../explain/trace/describe.ts";
import type { PageActivity, PageExplanation, PageService } from "./page-data.ts";
import { noiseOf, pollingIn } from "./polling.ts";

const ACTIVITY_ACTIONS =
  /^(?:host\.(?:print|log|boot|kill|power-loss|stop|pause|resume)|nemesis\.(?:strike|heal)|client\.(?:fail|info))$/;
/** The labels of explanation steps that can be a failure's cause, most informative first. */
const CAUSES = [OVERWRITES, LAST_WRITE, UNANSWERED, UNFINISHED, NOT_SYNCED, "fault"];
/** Fields of a JSON log line that the page shows in other ways, or that are the same in every line. */
const LOG_FIELDS = ["msg", "message", "time", "timestamp", "pid", "hostname"];
const TEXT_MAX = 400;
/**
 * Number of leading characters by which a request is matched to an explanation step. Steps truncate long requests, but
 * never within this length.
 */
const REQUEST_START = 60;

/**
 * Builds the service part of a run's page. Returns null if the run has no decoded requests, or if its hosts report
 * their state. `from` and `to` delimit the trace records that the page contains.
 */
export function serviceOf(
  trace: readonly TraceRecord[],
  explanation: PageExplanation | null,
  { from, to }: { readonly from: number; readonly to: number },
): PageService | null {
  const exchanges = exchangesOf(trace);
  const reportsState = trace.some(
    ({ action, data }) =>
      action === "host.observe" && data!["observed"] !== ACCESS && data!["observed"] !== WITHOUT_DISK,
  );
  if (exchanges.length === 0 || reportsState) return null;
  const clients = new Set(trace.filter(({ action }) => action === "client.invoke").map(({ host }) => host));
  const polling = pollingIn(exchanges, clients);
  const rowAt = (at: number, text: string): PageActivity => {
    const { timeUs, host, action } = trace[at]!;
    const kind = /^host\.(?:print|log)$/.test(action) ? "log" : action.startsWith("nemesis.") ? "fault" : "event";
    return { record: at >= from && at < to ? at - from : null, timeUs, host: host ?? "", kind, text, mark: "" };
  };
  const rowOf = (exchange: Exchange): PageActivity => {
    const { record, at, request, response } = exchange;
    const peer = record.data.to;
    const code = record.data.code ?? "";
    return { ...rowAt(at, request), kind: polling.has(exchange) ? "polling" : "request", peer, code, response };
  };
  // The rows of the explanation's steps, keyed by the exchange or the record index that each step describes.
  const stepRows = new Map<Exchange | number, PageActivity>();
  const steps = (explanation?.lines ?? []).flatMap(({ text, step }): PageActivity[] => {
    if (step === null) return [];
    const { record: at, mark } = step;
    // Match the step's request by its text too, because one socket write, and so one record, can carry several
    // requests.
    const exchange = exchanges.find(
      (each) => each.at === at && !stepRows.has(each) && text.includes(each.request.slice(0, REQUEST_START)),
    );
    if (exchange !== undefined) polling.delete(exchange);
    const { host, action } = trace[at]!;
    const withoutHost = text.startsWith(`${host} `) ? text.slice(host!.length + 1) : text;
    const own = action === "host.print" ? textOf(trace[at]!) : withoutHost;
    const name = TRANSACTION_NAME.exec(text)?.[0] ?? "";
    const row =
      exchange === undefined
        ? { ...rowAt(at, own), mark }
        : { ...rowOf(exchange), text: name + exchange.request, mark };
    stepRows.set(exchange ?? at, row);
    return [row];
  });
  const others = trace.slice(from, to).flatMap((record, i) => {
    const isChecksum = String(record.data?.["message"]).startsWith(REPLY_OF);
    const text = ACTIVITY_ACTIONS.test(record.action) && !isChecksum ? textOf(record) : "";
    return stepRows.get(from + i) ?? (text === "" ? [] : [rowAt(from + i, text)]);
  });
  const activity = [...exchanges.map((each) => stepRows.get(each) ?? rowOf(each)), ...others]
    .filter(({ record }) => record !== null)
    .sort((x, y) => x.record! - y.record!);
  const cause = CAUSES.map((mark) => steps.findIndex((step) => step.mark.startsWith(mark))).find((i) => i >= 0) ?? null;
  return { steps, cause, activity, noise: noiseOf(trace, exchanges, polling).slice(from, to) };
}

function textOf(record: TraceRecord): string {
  if (record.action !== "host.print") return cut(describeRecord(record), TEXT_MAX);
  return cut(logText(String(record.data!["text"]).trim()), TEXT_MAX);
}

/** Reformats a line of a JSON logger to begin with its message. Other lines are returned unchanged. */
function logText(line: string): string {
  if (!line.startsWith("{")) return line;
  try {
    const fields = JSON.parse(line) as { readonly [name: string]: unknown };
    const message = fields["msg"] ?? fields["message"];
    const rest = Object.entries(fields).filter(([name]) => !LOG_FIELDS.includes(name));
    if (typeof message !== "string") return line;
    return rest.length === 0 ? message : `${message} ${JSON.stringify(Object.fromEntries(rest))}`;
  } catch {
    return line;
  }
}
