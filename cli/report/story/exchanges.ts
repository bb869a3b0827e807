/** The decoded requests of a trace, each with its response. */
import { CONNECT } from "../../../run/traffic/postgres.ts";
import { PUSHED } from "../../../run/traffic/redis.ts";
import type { TraceRecord } from "../../../sim/trace.ts";
import { cut } from "./words.ts";

export type Exchange = {
  /** The `net.write` of the request, and its index in the trace. */
  readonly record: TraceRecord;
  readonly at: number;
  readonly protocol: string;
  readonly request: string;
  /** Null if the server never sent one. */
  response: string | null;
};

/** What only sets up a connection or a transaction. */
const CEREMONY = /^(?:BEGIN|START TRANSACTION|COMMIT|INFO|CLIENT|HELLO|AUTH|PING|QUIT|SELECT \d+$|\(prepare\))/i;
const READ = /^(?:GET|HEAD|SELECT|SHOW|MGET|EXISTS|TTL|PTTL|[HZX]?(?:GET|RANGE|LEN|SCORE)\w*|LRANGE|LLEN|SMEMBERS)\b/i;

export function exchangesOf(trace: readonly TraceRecord[]): Exchange[] {
  const exchanges: Exchange[] = [];
  const waiting = new Map<unknown, Exchange[]>();
  for (const [at, record] of trace.entries()) {
    const { protocol, connection, requests, responses } = record.action === "net.write" ? record.data! : {};
    if (typeof protocol !== "string") continue;
    const queue = waiting.get(connection) ?? [];
    waiting.set(connection, queue);
    for (const request of (requests ?? []) as string[]) {
      exchanges.push({ record, at, protocol, request, response: null });
      queue.push(exchanges.at(-1)!);
    }
    for (const response of (responses ?? []) as string[])
      if (!response.startsWith(PUSHED) && queue.length > 0) queue.shift()!.response = response;
  }
  return exchanges.filter(({ request, response }) => {
    const isFailed = /^ERROR|^ROLLBACK/.test(response ?? "");
    return (
      request !== CONNECT && response !== "101" && (isFailed || !CEREMONY.test(request) || /^BEGIN.*;/.test(request))
    );
  });
}

export function isWrite({ request }: Exchange): boolean {
  return !READ.test(request);
}

export function exchangeText({ record, request, response }: Exchange): string {
  const { to, code } = record.data!;
  const from = code === undefined ? record.host : `${record.host} (${code})`;
  return `${from} to ${to}: ${cut(request, 190)} -> ${response === null ? "no response" : cut(response, 90)}`;
}
