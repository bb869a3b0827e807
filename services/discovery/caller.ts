/**
 * Sends requests to an application under the probe (a start without faults), one at a time, and records what the
 * application does during each.
 */
import { stripVTControlCharacters } from "node:util";
import type { Address, Host } from "../../sim/host.ts";
import { exchange } from "../flows/exchange.ts";
import type { HttpRequest, HttpResponse } from "../flows/http.ts";
import type { Step } from "../flows/flow.ts";
import { runSql } from "../flows/sql.ts";
import { type Probe, BACKGROUND_WORK_US } from "../probe/probe.ts";
import { type ComputedHmac, type Reads, watchHmacs, watchingReads } from "./reads.ts";

export type Outcome = {
  readonly request: HttpRequest;
  readonly response: HttpResponse;
  readonly reads: Reads;
  /**
   * The errors that ended a program during the request, then the lines that programs printed. Each begins with its
   * host's name.
   */
  readonly log: readonly string[];
  /** The errors that the database reported during the request. */
  readonly errors: readonly string[];
  /** True if a program exited or threw an uncaught error during the request. */
  readonly isCrash: boolean;
  /**
   * Set if the request needed something that Seedbed cannot simulate. `response` then holds that reason instead of the
   * application's own response.
   */
  readonly isRefused?: true;
  readonly headersRead?: readonly string[];
  readonly hmacs?: readonly ComputedHmac[];
  /**
   * Waits for background work after the response, and returns a score of all the work that the request caused. Call it
   * before sending the next request.
   */
  readonly work?: () => Promise<number>;
};

/** Sends one request. With `isWatched`, the outcome also records which body fields and headers the service read. */
export type Call = (request: HttpRequest, isWatched?: boolean) => Promise<Outcome>;

const TIMEOUT_US = 5_000_000;
/**
 * Time to wait after each response, so that a crash in background work is attributed to the request that started it.
 */
const SETTLE_US = 20_000;
const WORK_US = 300_000;
const RESTART = { waitUs: 500_000, triesMax: 60 };
/** Time to wait before retrying after a 429 response: just over the usual one-minute window of a rate limiter. */
const RATE_LIMIT_WINDOW_US = 61_000_000;
/** Time limit for a client's whole task (10 hours). It is only a backstop, because each request has its own timeout. */
const CALLING_US = 36_000_000_000;

/**
 * Runs `task` on a new client host. Returns null if the probe stopped first, as it does when a program needs another
 * server.
 */
export async function onClient<T>(probe: Probe, task: (host: Host) => Promise<T>): Promise<T | null> {
  const { control } = probe;
  const name = `c${control.hosts.length}`;
  let end = null as { readonly value: T } | { readonly error: unknown } | null;
  const program = async (host: Host): Promise<void> => {
    end = await task(host).then(
      (value) => ({ value }),
      (error: unknown) => ({ error }),
    );
  };
  const { parse } = JSON;
  control.addHost({ name, program, isSupervised: false });
  control.boot(name, true);
  probe.refusals.isSendingRequests = true;
  await probe.runWhile(CALLING_US, () => end === null);
  probe.refusals.isSendingRequests = false;
  control.kill(name);
  JSON.parse = parse; // `watchingReads` may still have it replaced, if a request was in flight
  if (end !== null && "error" in end) throw end.error;
  return end?.value ?? null;
}

export function callerOf(probe: Probe, host: Host, to: Address): Call {
  const once: Call = async (request, isWatched = false) => {
    probe.takeEnds();
    probe.takePrints();
    probe.tables.takeErrors();
    probe.refusals.take();
    const earlierJobs = probe.refusals.awaitsLateWork ? probe.jobs.pending() : null;
    const headersRead = [] as string[];
    const hmacs = [] as ComputedHmac[];
    const measure = probe.measureWork();
    probe.headersRead = isWatched ? headersRead : undefined;
    const unwatch = isWatched && request.sign !== undefined ? watchHmacs(hmacs) : undefined;
    const [response, reads] = await watchingReads(
      isWatched ? request.body : undefined,
      () =>
        exchange({ host, layout: probe.layout, supervisor: probe.supervisor, timeoutUs: TIMEOUT_US }, to, request)
          .response,
    );
    unwatch?.();
    probe.headersRead = undefined;
    await host.timers.sleep(SETTLE_US);
    const ends = probe.takeEnds();
    const log = [...ends, ...probe.takePrints()].map(({ host, text }) => `${host}: ${stripVTControlCharacters(text)}`);
    const outcome = { request, response, reads, log, errors: probe.tables.takeErrors(), isCrash: ends.length > 0 };
    if (earlierJobs !== null) await probe.jobs.awaitNewTimeouts(host, earlierJobs, BACKGROUND_WORK_US);
    const error = probe.refusals.take();
    if (error === undefined)
      return { ...outcome, headersRead, hmacs, work: () => host.timers.sleep(WORK_US).then(measure) };
    // A database driver retries an unsupported command once its server is back. Wait for that retry, so that it is not
    // attributed to the next request.
    await host.timers.sleep(BACKGROUND_WORK_US);
    return { ...outcome, response: { status: null, error, isSent: true }, isCrash: false, isRefused: true };
  };
  let hasAnswered = false;
  return async (request, isWatched) => {
    let outcome = await once(request, isWatched);
    const isDown = ({ response }: Outcome): boolean => response.status === null && !response.isSent;
    for (let i = 0; hasAnswered && i < RESTART.triesMax && isDown(outcome); i++) {
      await host.timers.sleep(RESTART.waitUs);
      outcome = await once(request, isWatched);
    }
    hasAnswered = !isDown(outcome);
    if (outcome.response.status !== 429 || isWatched !== true) return outcome;
    await host.timers.sleep(RATE_LIMIT_WINDOW_US);
    return once(request, isWatched);
  };
}

export function setupCallOf({ layout, supervisor }: Probe, host: Host, step: Step): Call {
  return async (request) => {
    const context = { host, layout, supervisor, timeoutUs: TIMEOUT_US };
    const [response, reads] = await watchingReads(undefined, () => runSql(context, step, request));
    return { request, response, reads, log: [], errors: [], isCrash: false };
  };
}

export function textOf(response: HttpResponse): string {
  return response.status === null ? response.error : response.text;
}

/** Returns true if the port accepts a WebSocket upgrade at the path "/". */
export function upgrades(host: Host, to: Address): Promise<boolean> {
  const lines = [
    ...["GET / HTTP/1.1", `Host: localhost:${to.port}`, "Connection: Upgrade", "Upgrade: websocket"],
    ...["Sec-WebSocket-Key: c2VlZGJlZCBsb29rcyE9PQ==", "Sec-WebSocket-Version: 13", "", ""],
  ];
  return new Promise((resolve) => {
    const connected = host.net.connect(to, (connection) => {
      const end = (isUpgraded: boolean): void => {
        connection.close();
        resolve(isUpgraded);
      };
      host.timers.after(TIMEOUT_US, () => end(false));
      return {
        onData: (bytes) => end(Buffer.from(bytes).toString().startsWith("HTTP/1.1 101")),
        onEnd: () => end(false),
      };
    });
    connected.then(
      (connection) => connection.write(Buffer.from(lines.join("\r\n"))),
      () => resolve(false),
    );
  });
}
