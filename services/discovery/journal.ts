/**
 * Holds the steps that discovery has found so far, and the client session (cookies and earlier responses) in which it
 * sends the next attempt.
 */
import { isExpected, type Step } from "../flows/flow.ts";
import type { HttpRequest, HttpResponse } from "../flows/http.ts";
import { Session } from "../flows/session.ts";
import type { Call, Outcome } from "./caller.ts";
import type { Route } from "./routes.ts";
import { type Attempt, isDenied, type Target } from "./search.ts";
import { asRestOutcome } from "./graphql.ts";
import type { Keys } from "./keys.ts";

/**
 * Sessions that are started after a crash are numbered from here, above the numbers that other parts of discovery use.
 */
const LATER_SESSIONS = 2_000;

export class Journal {
  readonly steps: Step[] = [];
  /** For each route, the first request that crashed a program. */
  readonly crashes: Map<Route, Attempt> = new Map();
  readonly #call: Call;
  readonly #keys: Keys;
  #session: Session = new Session(1);
  #attempts = 0;
  /** True after a program has crashed, which may have lost the session's logins and resources. */
  #isStale = false;

  constructor(call: Call, keys: Keys) {
    this.#keys = keys;
    this.#call = call;
  }

  /** The number of the current session, which replaces the placeholder `$n` in requests. */
  get number(): number {
    return this.#session.number;
  }

  append(step: Step, response: HttpResponse): void {
    this.steps.push(step);
    this.#session = this.#session.after(step, response);
  }

  /**
   * Appends a step even if the service rejected it, because it may succeed in a race with an earlier step. Ignores a
   * step that got no response, a server error or only GraphQL errors, or that crashed a program.
   */
  appendRaceCandidate(step: Step, { response, isCrash }: Outcome): void {
    if (response.status === null || response.status >= 500 || response.hasOnlyErrors || isCrash) return;
    this.append({ ...step, name: `rival${this.steps.length}`, status: response.status }, response);
  }

  async send(route: Route, given: Step, target: Target): Promise<Attempt> {
    let { step, outcome } = await this.#keys.send(given, async (each) => {
      const result = await this.attempt(each);
      this.#isStale ||= result.isCrash;
      return result;
    });
    if (this.#isStale && (isDenied(outcome) || outcome.response.status === 404) && (await this.#recover()))
      outcome = await this.attempt(step);
    this.#isStale ||= outcome.isCrash;
    if (outcome.isCrash && !this.crashes.has(route)) this.crashes.set(route, { target, step, outcome });
    return { target, step, outcome: route.graphql === undefined ? outcome : asRestOutcome(outcome) };
  }

  /** Sends a step once in the current session. Unlike `send`, it does not record a crash. */
  async attempt(step: Step): Promise<Outcome> {
    const request = this.#session.requestOf(step);
    if (!("missing" in request)) return this.#call(withNewKey(request, ++this.#attempts), true);
    // A reference can be unresolved only after a crash, when the responses of the new session may lack a value.
    const response = { status: null, error: `${request.missing} has no value`, isSent: false };
    const reads = { isParsed: false, isListed: false, paths: [] };
    return { request: { method: "", path: "", headers: {} }, response, reads, log: [], errors: [], isCrash: false };
  }

  /**
   * Replays all steps in a new session, after a crash. If every step other than a GET succeeds, switches to that
   * session and returns true.
   */
  async #recover(): Promise<boolean> {
    this.#isStale = false;
    let session = new Session(LATER_SESSIONS + this.#attempts);
    for (const step of this.steps) {
      const request = session.requestOf(step);
      const response = "missing" in request ? null : (await this.#call(request)).response;
      if (response !== null && isExpected(step, response)) session = session.after(step, response);
      else if (!step.request.startsWith("GET ")) return false;
    }
    this.#session = session;
    return true;
  }
}

/**
 * Appends `count` to the request's idempotency key, if it has one. Otherwise the service may return the stored response
 * of a failed attempt.
 */
function withNewKey(request: HttpRequest, count: number): HttpRequest {
  const key = Object.keys(request.headers).find((name) => name.includes("idempoten"));
  return key === undefined
    ? request
    : { ...request, headers: { ...request.headers, [key]: `${request.headers[key]}${count}` } };
}
