/** The report of `seedbed flows`. */
import type { Account } from "../../run/service.ts";
import { linesOf } from "../../services/episodes/evidence.ts";
import type { StepReport } from "../../services/episodes/walk.ts";
import { accountLines } from "../report/account.ts";
import type { Terminal } from "../report/reporters.ts";
import { counted } from "../report/style.ts";

export type FlowsReport = {
  readonly format: 1;
  readonly exitCode: number;
  readonly scenario: string;
  readonly file: string;
  readonly flows: readonly { readonly name: string; readonly steps: readonly StepReport[] }[];
  /** The reasons why some flows did not run. Empty if all ran. */
  readonly troubles: readonly string[];
  readonly account: Account;
};

const ROUTES_MAX = 60;
const LINE_MAX = 400;
const LOG_LINES_MAX = 8;

export function flowsLines({ file, flows, troubles, account }: FlowsReport, { isVerbose }: Terminal): string[] {
  const steps = flows.flatMap((flow) => flow.steps);
  const working = steps.filter(({ error }) => error === null).length;
  const shown = (line: string): string =>
    (isVerbose || line.length <= LINE_MAX ? line : `${line.slice(0, LINE_MAX)}…`).replace(/\r?\n\s*/g, " ");
  return [
    ...flows
      .flatMap(({ name, steps }) => [`flow ${name}`, ...steps.flatMap((step, i) => stepLines(step, i, isVerbose)), ""])
      .map(shown),
    ...accountLines(account, isVerbose ? Number.POSITIVE_INFINITY : ROUTES_MAX),
    ...troubles.map((trouble) => `unknown: ${trouble}`),
    ...(steps.length === 0 ? [] : [`${file}: ${working} of ${counted(steps.length, "step")} worked without faults`]),
  ];
}

function stepLines(report: StepReport, index: number, isVerbose: boolean): string[] {
  const { name, step, request, response, error, changes, warnings, log } = report;
  const isSql = request !== null && "sql" in request;
  const sent = isSql
    ? `SQL ${step} ${JSON.stringify(request.params)}`
    : request && `${request.method} ${request.path} ${request.body ?? ""}`;
  const headers = response?.headers.filter(([header]) => isVerbose || header === "location") ?? [];
  const rows = changes.flatMap(({ added, removed, ...about }) =>
    linesOf(
      [...removed, ...added].map((row, i) => ({
        collection: { ...about, rows: [] },
        row,
        isAdded: i >= removed.length,
      })),
    ),
  );
  const details = [
    ...(response === null ? [] : [`-> ${isSql ? "" : `${response.status} `}${response.text}`]),
    ...headers.map((header) => `   ${header.join(": ")}`),
    ...(rows.length === 0 && error === null ? ["no data changed"] : rows),
    ...(error === null ? [] : [`error: ${error}`]),
    ...warnings.map((warning) => `warning: ${warning}`),
    ...(isVerbose ? log : log.slice(0, error === null ? 0 : LOG_LINES_MAX)).map((line) => `log: ${line}`),
  ];
  const head = `  ${error === null ? "ok  " : "FAIL"} ${index + 1}. ${name === null ? "" : `${name}: `}${sent ?? step}`;
  return [head, ...details.map((line) => `         ${line}`)].map((line) => line.trimEnd());
}
