/**
 * The host that answers for all outside HTTP services. It has only simulated connections, so no call reaches a real host.
 * What it has done belongs to the run, not to a boot: a crash of the host is an outage in which nothing is forgotten.
 */
import { type OutsideFault, outsideFaults } from "../../nemesis/kinds/outside.ts";
import { withTls } from "../../runtime/guests/tls-terminator.ts";
import { OUTSIDE, UNDECIDED, type Undecided } from "../../runtime/undecided.ts";
import type { Control } from "../../sim/control.ts";
import type { Connection, ConnectionHandlers, Host, Program } from "../../sim/host.ts";
import { SERVERS } from "../../servers/kinds.ts";
import {
  callRoute,
  hasEffectByDefault,
  membersOf,
  type OutsideCall,
  type OutsideOptions,
  type OutsideRequest,
  type OutsideResponse,
} from "./call.ts";
import { type Responder, responderOf, type Source } from "./responder.ts";
import { parseRequest, responseBytes } from "./wire.ts";

/** `key` is the idempotency key with its host, or null. */
export type Done = { readonly call: OutsideCall; readonly key: string | null; readonly response: OutsideResponse };

const CALLS_MAX = 20_000;
const KEY_HEADER = /^(?:(?:x-)?idempotency-key|paypal-request-id)$/;

export class OutsideService {
  /** In the order in which they were carried out. Episodes put an earlier list back. */
  done: readonly Done[] = [];
  /** The source that has answered each route. */
  readonly sources: Map<string, Source> = new Map();
  /** Episodes set it: whether the reply to a request that has been carried out is lost. */
  losesReply: (done: Done) => boolean = () => false;
  readonly #responder: Responder;
  readonly #controlOf: () => Control | undefined;
  #count = 0;

  /** `controlOf` returns the simulation whose faults apply, if any. */
  constructor(options: OutsideOptions, controlOf: () => Control | undefined) {
    this.#responder = responderOf(options);
    this.#controlOf = controlOf;
  }

  get calls(): readonly OutsideCall[] {
    return this.done.map(({ call }) => call);
  }

  readonly program: Program = (host) => {
    const { hash } = this.#responder;
    if (hash !== null) host.identify("the responses of outside services", hash);
    withTls(host, "any").net.listen(SERVERS.http.port, (connection) => this.#accept(host, connection));
  };

  #accept(host: Host, connection: Connection): ConnectionHandlers {
    let input: Buffer = Buffer.alloc(0);
    /** Responses keep the order of their requests. */
    let isBusy = false;
    const next = (): void => {
      if (isBusy || input.length === 0) return;
      const parsed = parseRequest(input);
      if (parsed === "continue") connection.write(Buffer.from("HTTP/1.1 100 Continue\r\n\r\n"));
      if (typeof parsed === "string") return;
      isBusy = true;
      if ("refused" in parsed) {
        const cause = `${connection.remote.host} uses ${parsed.refused} with an outside service, whose host speaks only HTTP/1.1`;
        refuse(host, { cause, remedy: "Turn that feature off, or add a program of your own with `at`." });
        return;
      }
      const { request, length } = parsed;
      input = input.subarray(length);
      this.#serve(host, request, (response) => {
        if (response === null) return connection.reset();
        connection.write(responseBytes(response, request.method));
        if (/close/i.test(request.headers["connection"] ?? "")) return connection.end();
        isBusy = false;
        host.timers.after(0, next);
      });
    };
    return {
      onData: (bytes) => {
        input = Buffer.concat([input, bytes]);
        next();
      },
      onEnd: () => connection.end(),
    };
  }

  /** `reply` gets null for a reply that is lost. */
  #serve(host: Host, request: OutsideRequest, reply: (response: OutsideResponse | null) => void): void {
    const fault = this.#faultFor(host);
    if (fault?.kind === "http-429") reply({ ...failure(429, "Too many requests."), headers: { "retry-after": "1" } });
    else if (fault?.kind === "http-5xx") reply(failure(host.random.pick([500, 502, 503]), "The service has failed."));
    else {
      const { response, done } = this.#carryOut(host, request);
      if (fault?.kind === "http-lost-reply" || (done !== undefined && this.losesReply(done))) {
        process.stderr.write(`${callRoute(request)} is carried out, and its reply is lost\n`);
        reply(null);
      } else if (fault?.kind === "http-slow") host.timers.after(fault.delayUs, () => reply(response));
      else reply(response);
    }
  }

  #faultFor(host: Host): OutsideFault | undefined {
    const control = this.#controlOf();
    if (control === undefined) return undefined;
    const fault = [...outsideFaults(control)].find(
      ({ hosts, perMillion }) => (hosts.length === 0 || hosts.includes(host.name)) && host.random.chance(perMillion),
    );
    if (fault !== undefined) control.world.effect(fault.active);
    return fault;
  }

  #carryOut(host: Host, request: OutsideRequest): { readonly response: OutsideResponse; readonly done?: Done } {
    const key = keyOf(request);
    const earlier = key === null ? undefined : this.done.find((done) => done.key === key);
    if (earlier !== undefined) {
      if (contentOf(earlier.call) !== contentOf(request))
        return { response: failure(400, "The idempotency key was used for another request.", "idempotency_error") };
      const headers = { ...earlier.response.headers, "idempotent-replayed": "true" };
      return { response: { ...earlier.response, headers }, done: earlier };
    }
    const service = this;
    const context = {
      get calls() {
        return structuredClone(service.calls);
      },
      number: ++this.#count,
    };
    const answer =
      this.done.length < CALLS_MAX
        ? this.#responder.answer(request, context)
        : { cause: `the programs made more than ${CALLS_MAX} outside calls`, remedy: "Look for a loop of retries." };
    if ("cause" in answer) {
      refuse(host, answer);
      return { response: failure(501, answer.cause) };
    }
    const { response, source } = answer;
    const { status = 200, body = null, hasEffect = hasEffectByDefault(request, status) } = response;
    // A request that was turned away may be repeated with its key.
    const isKept = hasEffect || (status !== 429 && status < 500);
    const done = { call: { ...request, response: { status, body }, hasEffect }, key: isKept ? key : null, response };
    this.sources.set(callRoute(request), source);
    this.done = [...this.done, done];
    return { response, done };
  }
}

function keyOf({ method, host, headers, body }: OutsideRequest): string | null {
  const header = Object.keys(headers).find((name) => KEY_HEADER.test(name));
  const key = header === undefined ? membersOf(body)["idempotency_key"] : headers[header];
  return typeof key !== "string" || key === "" || method === "GET" || method === "HEAD" ? null : `${host} ${key}`;
}

function contentOf({ method, path, query, body }: OutsideRequest): string {
  return JSON.stringify([method, path, query, body]);
}

/** In the form of Stripe and OpenAI, whose clients read it. */
function failure(status: number, message: string, type: string = "api_error"): OutsideResponse {
  return { status, body: { error: { type, message } } };
}

function refuse(host: Host, why: Omit<Undecided, "property">): void {
  host.observe(UNDECIDED, (): Undecided => ({ property: OUTSIDE, ...why }));
}
