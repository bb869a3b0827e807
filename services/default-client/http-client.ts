/**
 * The default HTTP client of an application, which runs as a guest program. Like the SDK of a web API, it retries
 * idempotent requests after a timeout or a 5xx status. It also sends some of them twice at once, as a double click or a
 * proxy does.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Outcome, PlannedOperation } from "../../run/scenario.ts";
import { isOpen, isSuccess, numberOf, type Reply, send, type Template } from "./http-request.ts";

export type ClientRequest = Template & {
  readonly port: number;
  readonly isRetried: boolean;
  /** True if the server deduplicates the request, as by an idempotency key, so that a late attempt changes nothing. */
  readonly isKeyed: boolean;
  readonly isIdempotent: boolean;
  /** True if the request only checks that the service responds. Any status below 500 then counts as success. */
  readonly isProbe: boolean;
};

export type ClientOptions = { readonly requests: { readonly [f: string]: ClientRequest }; readonly timeoutMs: number };

const ATTEMPTS = 3;
const BACKOFF_MS = 100;
/**
 * One in this many retryable writes is sent twice at once. The choice depends only on the operation's number, so that
 * it stays the same when shrinking removes other operations.
 */
const DUPLICATED_ONE_IN = 4;
const DUPLICATE_DELAYS_MS = [0, 1, 2, 5, 20];

const { requests, timeoutMs } = JSON.parse(process.argv[2]!) as ClientOptions;

export async function invoke({ f, key, value }: PlannedOperation): Promise<Outcome> {
  const request = requests[f];
  if (request === undefined) return { type: "fail", error: "the scenario has no such request" };
  const number = numberOf(value);
  const isDuplicated = request.isRetried && request.method !== "GET" && number % DUPLICATED_ONE_IN === 0;
  const delaysMs = isDuplicated ? [null, DUPLICATE_DELAYS_MS[number % DUPLICATE_DELAYS_MS.length]!] : [null];
  const attempts = delaysMs.map(async (delayMs) => {
    if (delayMs) await sleep(delayMs);
    return attempt(key!, request, number);
  });
  return outcomeOf(request, (await Promise.all(attempts)).flat());
}

async function attempt(host: string, request: ClientRequest, number: number): Promise<Reply[]> {
  const replies: Reply[] = [];
  for (;;) {
    const reply = await send(host, request.port, request, number, timeoutMs);
    replies.push(reply);
    if ((reply.status ?? 500) < 500 || !request.isRetried || replies.length === ATTEMPTS) return replies;
    await sleep(BACKOFF_MS << replies.length);
  }
}

function outcomeOf(request: ClientRequest, replies: readonly Reply[]): Outcome {
  const bodies = replies.filter(isSuccess).map(({ text }) => text);
  const open = request.method === "GET" ? undefined : replies.findLast(isOpen);
  if (request.isProbe && replies.some(({ status }) => status !== null && status < 500)) return { type: "ok" };
  if (bodies.length === 0 || (open !== undefined && !request.isKeyed)) {
    const reply = open ?? replies.at(-1)!;
    const error = reply.status === null ? reply.error : `${reply.status} ${reply.text.slice(0, 80)}`;
    return { type: open === undefined ? "fail" : "info", error };
  }
  if (request.isIdempotent) return { type: "ok", result: bodies };
  // The result of a GET lists the `$id` values (such as "w12w") of earlier requests that appear in the response.
  return request.method === "GET" ? { type: "ok", result: bodies[0]!.match(/\bw\d+w\b/g) ?? [] } : { type: "ok" };
}
