/**
 * A monitor that checks the etcd client library against the responses that it received. The library must return what a
 * member sent, retry exactly the requests that are safe to retry, follow leader hints, and give up at its deadline,
 * neither earlier nor later.
 */
import type { Monitor, Violation } from "../monitor.ts";
import { isCommand } from "./call.ts";
import { DRIFT } from "./group.ts";
import type { EtcdAttempt, EtcdCalledRecord, EtcdRecords } from "./record.ts";
import { REFUSALS, refusalIn, TRANSIENT } from "./refusals.ts";
import { type Fields, isEqual, plain } from "./requests.ts";

export type ClientLimits = {
  readonly servers: number;
  readonly attemptTimeoutUs: number;
  readonly requestTimeoutUs: number;
  readonly backoffUsMax: number;
  readonly hasSessions: boolean;
};

/** A request as a member decoded it, and the member's response before encoding. */
type Served = { readonly method: string; readonly request: object; response?: object };

const READS = /^kv.(range|txn)|^lease.(keepalive|timetolive|leases)|^maintenance.(hash|status)|^cluster.member.list/;

export class EtcdClientsMonitor implements Monitor<EtcdRecords> {
  readonly name: string = "etcd.clients";
  readonly listens: Monitor<EtcdRecords>["listens"] = {
    "etcd.asked": ({ call, client, method, request }, { host }) => {
      const served = { method, request };
      this.#open.set(`${host} ${call}`, served);
      const all = this.#served.get(client) ?? [];
      this.#served.set(client, all);
      all.push(served);
    },
    "etcd.answered": (record, { host }) => {
      const served = this.#open.get(`${host} ${record.call}`);
      this.#open.delete(`${host} ${record.call}`);
      if (served !== undefined && "response" in record) served.response = record.response;
    },
    "etcd.garbling": (_, { host }) => void this.#garbled.set(host, 1 + (this.#garbled.get(host) ?? 0)),
    "etcd.connection": ({ client, change }, { host }) => {
      if (change !== "malformed") return;
      const left = this.#garbled.get(client) ?? 0;
      this.#garbled.set(client, left - 1);
      if (left <= 0) this.violations.push({ message: `${host} cannot decode a valid request of ${client}.`, host });
    },
    "etcd.called": (record, { host }) => {
      this.#judged += 1;
      const objection = this.#checkAttempts(record) ?? this.#checkOutcome(record, host);
      if (objection !== null) this.violations.push({ message: `${record.method} at ${host} ${objection}.`, host });
    },
  };
  readonly violations: Violation[] = [];
  readonly #limits: ClientLimits;
  readonly #open: Map<string, Served> = new Map();
  /** The requests that members have received, by the client's host. */
  readonly #served: Map<string, Served[]> = new Map();
  /** For each client, the number of deliberately malformed requests that no member has rejected yet. */
  readonly #garbled: Map<string, number> = new Map();
  #judged = 0;

  constructor(limits: ClientLimits) {
    this.#limits = limits;
  }

  judged(): number {
    return this.#judged;
  }

  #checkAttempts(record: EtcdCalledRecord): string | null {
    const { method, attempts, isPinned, elapsedUs } = record;
    const { servers, attemptTimeoutUs, requestTimeoutUs, backoffUsMax, hasSessions } = this.#limits;
    if (elapsedUs > (requestTimeoutUs + attemptTimeoutUs + backoffUsMax) * (1 + DRIFT))
      return `took ${elapsedUs / 1000} ms, which is beyond its deadline`;
    const isRead = readsOnly(record);
    const needsSession =
      hasSessions && !isRead && isCommand(method, plain(record.request) as Fields) && !/alarm/.test(method);
    for (const [i, attempt] of attempts.entries()) {
      const { server, hasSession, waitedUs, leader } = attempt;
      const before = attempts[i - 1];
      const next = attempts[i + 1];
      if (isRead && (waitedUs ?? 0) > attemptTimeoutUs * (1 + DRIFT)) return `waited too long for member ${server}`;
      if (hasSession && !needsSession) return "used a session needlessly";
      // The client opens a session with a lease grant, so that attempt has no session yet. The grant may fail.
      const isOpening = needsSession && !hasSession && attempt.method === "lease/grant";
      if (needsSession && i === 0 && !hasSession && !isOpening) return "did not open a session";
      if (before !== undefined && before.error === "" && !hasSession) return "did not use the session that it opened";
      if (next === undefined) break;
      if (isFinal(attempt) && !isOpening && !(hasSession && attempt.error === REFUSALS["no-session"][1]))
        return "was repeated after a final response";
      if (isInDoubt(attempt) && !isRead && !hasSession && !isOpening) return "was repeated though it may have happened";
      const isNamed = leader !== 0 && leader !== server;
      if (!isFinal(attempt) && !isPinned && servers > 1 && (isNamed ? next.server !== leader : next.server === server))
        return `went from member ${server} to member ${next.server}${isNamed ? ` instead of ${leader}` : ""}`;
    }
    return null;
  }

  #checkOutcome(record: EtcdCalledRecord, host: string): string | null {
    const { method, request, attempts, outcome, elapsedUs } = record;
    const last = attempts.at(-1);
    if (outcome.kind === "answered") {
      const isSent = (served: Served): boolean =>
        served.method === method &&
        isEqual(served.response as Fields, outcome.response as Fields) &&
        isEqual(served.request as Fields, request as Fields);
      return this.#served.get(host)?.findLast(isSent) === undefined
        ? "returned a response that no member sent for it"
        : null;
    }
    const isOver = elapsedUs >= this.#limits.requestTimeoutUs;
    const isRead = readsOnly(record);
    if (last === undefined) return "made no attempt";
    if (!isOver && last.error === "") return "ignored its response";
    if (!isOver && !isFinal(last) && (isRead || last.hasSession || !isInDoubt(last)))
      return "gave up before its deadline";
    // Leave out lease grants without a session: they cannot be distinguished from the grants that open the session.
    const own = attempts.filter((each) => each.method === method && (each.hasSession || !this.#opens(each)));
    if (outcome.kind === "unknown")
      return isRead || !attempts.some(isInDoubt) ? "has an unknown outcome, though nothing can have happened" : null;
    if (!isRead && own.some(isInDoubt)) return "is reported as refused, though it may have happened";
    if (isOver) return null;
    const refusal = refusalIn(last.error ?? "");
    if (refusal === undefined || refusal === "no-session") return `passed on ${JSON.stringify(last.error)}`;
    const [code, text] = REFUSALS[refusal];
    return outcome.error?.message === text && outcome.error.code === code
      ? null
      : `misreported "${text}" (code ${code})`;
  }

  #opens({ method }: EtcdAttempt): boolean {
    return this.#limits.hasSessions && method === "lease/grant";
  }
}

function readsOnly({ method, request }: EtcdCalledRecord): boolean {
  return READS.test(method) && !(method === "kv/txn" && isCommand(method, plain(request) as Fields));
}

function isFinal({ error }: EtcdAttempt): boolean {
  return error !== null && !TRANSIENT.some((name) => REFUSALS[name][1] === error);
}

/** True if the attempt's outcome is unknown: the request was sent, and got no response or a timeout error. */
function isInDoubt({ waitedUs, error }: EtcdAttempt): boolean {
  return waitedUs !== null && (error === null || error === REFUSALS.timeout[1]);
}
