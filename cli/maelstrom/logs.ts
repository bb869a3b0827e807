/** Extracts each node's log, and the messages sent and received, from the trace of a Maelstrom run. */
import * as fs from "node:fs";
import * as path from "node:path";
import type { TraceRecord } from "../../sim/trace.ts";

export type LogFlags = { readonly logStderr: boolean; readonly logNetSend: boolean; readonly logNetRecv: boolean };

export const LOGS_FOLDER = "node-logs";

const timeOf = ({ timeUs }: TraceRecord): string => `${(timeUs / 1000).toFixed(3).padStart(12)} ms`;

export function writeNodeLogs(folder: string, nodes: readonly string[], trace: readonly TraceRecord[]): void {
  fs.mkdirSync(folder, { recursive: true });
  const logs = new Map(nodes.map((node): [string | null, string[]] => [node, []]));
  for (const record of trace)
    if (record.action === "host.print") logs.get(record.host)?.push(`${timeOf(record)}  ${record.data?.["text"]}\n`);
  for (const [node, lines] of logs) fs.writeFileSync(path.join(folder, `${node}.log`), lines.join(""));
}

/** Yields the log lines that the `--log-*` flags select. The trace must include the contents of messages. */
export function* logLines(trace: readonly TraceRecord[], flags: LogFlags): Generator<string> {
  const contents = new Map<string, unknown>();
  for (const record of trace) {
    const { action, host, data: { text, to, from, ordinal, messages } = {} } = record;
    if (action === "host.print" && flags.logStderr) yield `${timeOf(record)}  ${host} logs ${text}`;
    if (action === "net.send") contents.set(`${host} ${to} ${ordinal}`, messages);
    if (action === "net.send" && flags.logNetSend) yield `${timeOf(record)}  ${host} sends to ${to}: ${messages}`;
    if (action === "net.deliver" && flags.logNetRecv)
      yield `${timeOf(record)}  ${host} receives from ${from}: ${contents.get(`${from} ${host} ${ordinal}`)}`;
  }
}
