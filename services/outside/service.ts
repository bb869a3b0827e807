/**
 * The simulated host that emulates all outside HTTP services. It has only simulated connections, so no call reaches a
 * real host. Its record of calls lasts for the whole run: a crash of this host is an outage in which nothing is
 * forgotten.
 */
import { OUTSIDE_KINDS, type OutsideFault, outsideFaults } from "../../nemesis/kinds/outside.ts";
import { withTls } from "../../runtime/guests/tls-terminator.ts";
import { OUTSIDE, UNDECIDED, type Undecided } from "../../runtime/engine/undecided.ts";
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

export type ExecutedCall = {
  readonly call: OutsideCall;
  /** The host name and idempotency key of the call. Null if it had no key, or if a retry should be executed again. */
  readonly key: string | null;
  readonly response: OutsideResponse;
  readonly atUs: number;
};

/** The response that retries of a call get instead of its real result, until `untilUs` or the end of the fault. */
type Interim = { readonly response: OutsideResponse; readonly fault: OutsideFault; readonly untilUs: number };

const CALLS_MAX = 20_000;
const KEY_HEADER = /^(?:(?:x-)?idempotency-key|paypal-request-id)$/;
const KEY_LENGTH_MAX = 255;
const KEY_LIFETIME_US = 86_400_000_000;
/**
 * Error statuses that strict mode stores under the idempotency key, because execution had begun. Other errors come from
 * validation or from a gateway.
 */
const STORED_ERRORS = [402, 500];

export function defaultFaultsOf({ strict = false }: OutsideOptions): typeof OUTSIDE_KINDS {
  return OUTSIDE_KINDS.filter((kind) => strict || kind !== "http-5xx-applied");
}

export class OutsideService {
  /**
   * The executed calls, in order. An episode (a systematic race or crash check) restores an earlier list when it resets
   * the state.
   */
  done: readonly ExecutedCall[] = [];
  /** For each route that was called, the source that supplied its latest response. */
  readonly sources: Map<string, Source> = new Map();
  /**
   * Decides whether the response to an executed call is replaced by a connection reset or a 500. False means that it is
   * delivered. Set by the systematic fault checks (episodes).
   */
  losesReply: (done: ExecutedCall) => "reset" | 500 | false = () => false;
  onCall: (call: OutsideCall) => void = () => {};
  readonly isStrict: boolean;
  readonly #interim: WeakMap<ExecutedCall, Interim> = new WeakMap();
  readonly #responder: Responder;
  readonly #controlOf: () => Control | undefined;
  #count = 0;

  /** `controlOf` returns the simulation whose faults apply to this service, or undefined if there is none. */
  constructor(options: OutsideOptions, controlOf: () => Control | undefined) {
    this.#responder = responderOf(options);
    this.#controlOf = controlOf;
    this.isStrict = options.strict ?? false;
  }

  get calls(): readonly OutsideCall[] {
    return this.done.map(({ call }) => call);
  }

  /**
   * The virtual time. Without a simulation to read it from, it is 0, so idempotency keys never expire in episodes,
   * which restore earlier states.
   */
  get #nowUs(): number {
    return this.#controlOf()?.nowUs ?? 0;
  }

  readonly program: Program = (host) => {
    const { hash } = this.#responder;
    if (hash !== null) host.identify("the responses of outside services", hash);
    withTls(host, "any").net.listen(SERVERS.http.port, (connection) => this.#accept(host, connection));
  };

  #accept(host: Host, connection: Connection): ConnectionHandlers {
    let input: Buffer = Buffer.alloc(0);
    /**
     * True while a request is being served. The next request waits, so that responses keep the order of their requests.
     */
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

  /**
   * Serves one request, applying any active fault. Calls `reply` with the response, or with null if the response is
   * lost.
   */
  #serve(host: Host, request: OutsideRequest, reply: (response: OutsideResponse | null) => void): void {
    const fault = this.#faultFor(host);
    if (fault?.kind === "http-429") reply({ ...failure(429, "Too many requests."), headers: { "retry-after": "1" } });
    else if (fault?.kind === "http-5xx") reply(serverError(host));
    else {
      const { response, done, isNew = false } = this.#carryOut(host, request);
      const loss = fault?.kind === "http-lost-reply" ? "reset" : done !== undefined && this.losesReply(done);
      if (loss !== false) {
        process.stderr.write(`${callRoute(request)} is carried out, and its reply is lost\n`);
        reply(loss === "reset" ? null : serverError(host, loss));
      } else if (fault?.kind === "http-5xx-applied" && done !== undefined) {
        const error = serverError(host);
        process.stderr.write(`${callRoute(request)} is carried out, and the response is ${error.status}\n`);
        if (isNew) this.#interim.set(done, { response: replayed(error), fault, untilUs: Infinity });
        reply(error);
      } else if (fault?.kind === "http-slow") {
        const conflict = failure(409, "A request with this idempotency key is in progress.", "idempotency_error");
        if (isNew && this.isStrict)
          this.#interim.set(done!, { response: conflict, fault, untilUs: this.#nowUs + fault.delayUs });
        host.timers.after(fault.delayUs, () => reply(response));
      } else reply(response);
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

  #carryOut(host: Host, request: OutsideRequest): { response: OutsideResponse; done?: ExecutedCall; isNew?: boolean } {
    const { isStrict } = this;
    const given = isStrict && request.method === "DELETE" ? null : keyOf(request);
    if (isStrict && given !== null && given.length > KEY_LENGTH_MAX)
      return { response: failure(400, "The idempotency key is too long.", "invalid_request_error") };
    const key = given === null ? null : `${request.host} ${given}`;
    const sinceUs = isStrict ? this.#nowUs - KEY_LIFETIME_US : 0;
    const earlier = key === null ? undefined : this.done.find((done) => done.key === key && done.atUs >= sinceUs);
    if (earlier !== undefined) {
      if (contentOf(earlier.call) !== contentOf(request))
        return { response: failure(400, "The idempotency key was used for another request.", "idempotency_error") };
      const interim = this.#interim.get(earlier);
      if (interim && this.#nowUs < interim.untilUs && outsideFaults(this.#controlOf()!).has(interim.fault))
        return { response: interim.response };
      return { response: replayed(earlier.response), done: earlier };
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
    // Decide whether to store the response under the idempotency key. If it is not stored, as after a 429, a retry with
    // the same key is executed again.
    const isKept =
      hasEffect || (isStrict ? status < 400 || STORED_ERRORS.includes(status) : status !== 429 && status < 500);
    const call = { ...request, response: { status, body }, hasEffect };
    const done = { call, key: isKept ? key : null, response, atUs: this.#nowUs };
    this.sources.set(callRoute(request), source);
    this.done = [...this.done, done];
    this.onCall(call);
    return { response, done, isNew: true };
  }
}

function keyOf({ method, headers, body }: OutsideRequest): string | null {
  const header = Object.keys(headers).find((name) => KEY_HEADER.test(name));
  const key = header === undefined ? membersOf(body)["idempotency_key"] : headers[header];
  return typeof key !== "string" || key === "" || method === "GET" || method === "HEAD" ? null : key;
}

function contentOf({ method, path, query, body }: OutsideRequest): string {
  return JSON.stringify([method, path, query, body]);
}

function replayed(response: OutsideResponse): OutsideResponse {
  return { ...response, headers: { ...response.headers, "idempotent-replayed": "true" } };
}

function serverError(host: Host, status: number = host.random.pick([500, 502, 503])): OutsideResponse {
  return failure(status, "The service has failed.");
}

/** Returns an error response in the format of Stripe and OpenAI, so that their client libraries can parse it. */
function failure(status: number, message: string, type: string = "api_error"): OutsideResponse {
  return { status, body: { error: { type, message } } };
}

function refuse(host: Host, why: Omit<Undecided, "property">): void {
  host.observe(UNDECIDED, (): Undecided => ({ property: OUTSIDE, ...why }));
}
