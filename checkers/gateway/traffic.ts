/**
 * Correlates the observations of the gateway: which boot of an instance read each request, and which calls to functions
 * it made for that request.
 */
import type { HostRecords, Listeners, Moment } from "../monitor.ts";
import { type Carried, carriedBy, deliveryName } from "./events.ts";
import type { Route } from "./model.ts";
import type { GatewayRecords, HttpRequest, HttpResponse, Status } from "./record.ts";
import { Store, type Version } from "./store.ts";

/** The limits that the gateway instances were given as command-line flags. */
export type Limits = Readonly<Record<"staleUs" | "functionUs" | "drainUs" | "backlog" | "concurrency", number>> & {
  /** True if the only faults in the run are graceful restarts of instances. */
  readonly isCalm: boolean;
};

export type Exchange = {
  readonly boot: Boot;
  readonly request: HttpRequest;
  readonly timeUs: number;
  /**
   * The store's revision when the request was read. `oldest` is the oldest revision that the instance's cache was
   * allowed to have at that time.
   */
  readonly revision: number;
  readonly oldest: number;
  response: HttpResponse | null;
};

export type Event = Exchange & Route & { readonly id: string; readonly calls: Call[] };

export type Call = Carried & {
  readonly boot: Boot;
  readonly name: string;
  readonly request: HttpRequest;
  /** The subscription that the call delivers to. Undefined for a call to an authorizer. */
  readonly subscriptionId: string | undefined;
  readonly isSync: boolean;
  readonly beganUs: number;
  /** The oldest revision that the instance's cache was allowed to have when the call began. */
  readonly oldest: number;
  answer: HttpResponse | null;
  /** The time at which the call got its response or lost its connection. Null while the call is in progress. */
  endedUs: number | null;
};

type Beginning = Pick<Call, "beganUs" | "oldest">;

export class Boot {
  readonly name: string;
  readonly events: Event[] = [];
  readonly calls: Call[] = [];
  /** The client requests that have no response yet, by connection number. */
  readonly exchanges: Map<number, Exchange | Event> = new Map();
  readonly connecting: Map<number, Beginning> = new Map();
  readonly running: Map<number, Call> = new Map();
  /** The idle connections to functions, which the instance keeps open for reuse. */
  readonly idle: Set<number> = new Set();
  /**
   * The number of connections on which a call may have failed without being observed: failed attempts to connect, and
   * idle connections that the function closed.
   */
  unconnected = 0;
  /** The highest revision that the instance's cache is known to have reached. */
  knownRevision = 1;
  status: Status | null = null;
  statusUs = 0;
  hasServed = false;
  signalledUs: number | null = null;
  /**
   * The time at which the instance last resumed from a pause. Infinity during a pause, and -1 if it was never paused.
   */
  resumedUs = -1;
  hasExited = false;

  constructor(name: string) {
    this.name = name;
  }
}

/** The callbacks through which a check is notified of the gateway's traffic and of changes to the store. */
export type Hooks = {
  changed?(after: Version, before: Version): void;
  /** Called when an instance reads a request to the configuration API. */
  asked?(exchange: Exchange): void;
  answered?(exchange: Exchange, response: HttpResponse): void;
  responded?(event: Event, response: HttpResponse): void;
  called?(call: Call): void;
  /** Called when an instance closes the connection of a call that has no response yet. */
  abandoned?(call: Call): void;
  arrived?(request: HttpRequest): void;
  /**
   * Called when an instance reports its status, in response to `GET /v1/status` or in its last log line before it
   * exits.
   */
  reported?(boot: Boot, status: Status): void;
  ended?(boot: Boot): void;
  finished?(): void;
};

/**
 * Tolerance for comparisons of times. It exceeds the clock drift over the longest limit, plus the rounding of timers.
 */
export const SLACK_US = 5_000;

export class Traffic {
  readonly limits: Limits;
  readonly store: Store = new Store();
  readonly boots: Boot[] = [];
  /** The events that instances have received, by the id that the client gave them. */
  readonly events: Map<string, Event> = new Map();
  readonly hooks: Hooks[] = [];
  nowUs = 0;
  readonly #current: Map<string, Boot> = new Map();
  readonly #loggedStatus: (host: string) => Status | null;

  /** `loggedStatus` returns the status in the last line that a host printed, or null if that line has none. */
  constructor(limits: Limits, loggedStatus: (host: string) => Status | null) {
    this.limits = limits;
    this.#loggedStatus = loggedStatus;
  }

  /** Returns the host's current boot, or undefined if its instance is down or has not been observed yet. */
  bootOf(host: string): Boot | undefined {
    return this.#current.get(host);
  }

  /** True if the instance's drain timeout has passed since SIGTERM, so that it may abandon its deliveries. */
  isDrainOver({ signalledUs }: Boot): boolean {
    return signalledUs !== null && this.nowUs - signalledUs >= this.limits.drainUs - SLACK_US;
  }

  /**
   * The listeners for observations. The caller must pass on "host.*" observations only for hosts of gateway instances.
   */
  readonly listens: Listeners<GatewayRecords & HostRecords> = {
    "etcd.applied": (record, { timeUs }) => {
      this.nowUs = timeUs;
      const before = this.store.latest;
      if (this.store.apply(record, timeUs)) this.notify((hooks) => hooks.changed?.(this.store.latest, before));
    },
    "gateway.request": ({ connection, api, request }, moment) => {
      const boot = this.#bootAt(moment);
      const { revision } = this.store.latest;
      const exchange = { boot, request, timeUs: this.nowUs, revision, oldest: this.#oldestFor(boot), response: null };
      boot.exchanges.set(connection, api === "events" ? this.#eventOf(exchange) : exchange);
      if (api === "config") this.notify((hooks) => hooks.asked?.(exchange));
    },
    "gateway.response": ({ connection, response }, moment) => {
      const boot = this.#bootAt(moment);
      const exchange = boot.exchanges.get(connection);
      // Ignore a response without a request. Node's HTTP server sends one by itself if a request does not arrive in
      // time.
      if (exchange === undefined) return;
      boot.exchanges.delete(connection);
      exchange.response = response;
      if ("calls" in exchange) this.notify((hooks) => hooks.responded?.(exchange, response));
      else if (exchange.request.path === "/v1/status") this.#report(boot, JSON.parse(response.body) as Status);
      else this.notify((hooks) => hooks.answered?.(exchange, response));
    },
    "gateway.connecting": ({ connection }, moment) => {
      const boot = this.#bootAt(moment);
      boot.connecting.set(connection, this.#beginning(boot));
    },
    "gateway.call": ({ connection, request }, moment) => {
      const boot = this.#bootAt(moment);
      const call = this.#callOf(boot, request, boot.connecting.get(connection) ?? this.#beginning(boot));
      boot.connecting.delete(connection);
      boot.idle.delete(connection);
      boot.running.set(connection, call);
      boot.calls.push(call);
      this.events.get(call.id)?.calls.push(call);
      this.notify((hooks) => hooks.called?.(call));
    },
    "gateway.answer": ({ connection, response }, moment) => {
      const boot = this.#bootAt(moment);
      const call = this.#end(boot, connection);
      if (call === undefined) return;
      call.answer = response;
      boot.idle.add(connection);
    },
    "gateway.closed": ({ connection, isByGateway }, moment) => {
      const boot = this.#bootAt(moment);
      // Node can assign a call to a pooled connection that the peer has already closed. That call fails without any
      // write.
      const wasLost = boot.idle.delete(connection) && !isByGateway;
      if (boot.connecting.delete(connection) || wasLost) boot.unconnected++;
      const call = this.#end(boot, connection);
      if (call !== undefined && isByGateway) this.notify((hooks) => hooks.abandoned?.(call));
    },
    "gateway.signalled": (_, moment) => {
      this.#bootAt(moment).signalledUs ??= this.nowUs;
    },
    "gateway.exiting": (_, moment) => {
      const boot = this.#bootAt(moment);
      const status = this.#loggedStatus(moment.host);
      boot.hasExited = true;
      boot.status = null;
      if (status !== null) this.#report(boot, status);
    },
    "gateway.arrived": (request) => this.notify((hooks) => hooks.arrived?.(request)),
    "host.paused": (_, moment) => {
      this.#bootAt(moment).resumedUs = Number.POSITIVE_INFINITY;
    },
    "host.resumed": (_, moment) => {
      this.#bootAt(moment).resumedUs = moment.timeUs;
    },
    "host.down": (host, moment) => {
      const boot = this.#bootAt(moment);
      this.#current.delete(host);
      this.notify((hooks) => hooks.ended?.(boot));
    },
  };

  notify(call: (hooks: Hooks) => void): void {
    this.hooks.forEach(call);
  }

  #bootAt({ host, incarnation, timeUs }: Moment): Boot {
    this.nowUs = timeUs;
    let boot = this.#current.get(host);
    if (boot === undefined) {
      boot = new Boot(`${host} (boot ${incarnation})`);
      this.#current.set(host, boot);
      this.boots.push(boot);
    }
    return boot;
  }

  #oldestFor(boot: Boot): number {
    return Math.max(boot.knownRevision, this.store.revisionAt(this.nowUs - this.limits.staleUs - SLACK_US));
  }

  #beginning(boot: Boot): Beginning {
    return { beganUs: this.nowUs, oldest: this.#oldestFor(boot) };
  }

  #eventOf(exchange: Exchange): Event {
    const { request, boot } = exchange;
    const [, space = "", path = ""] = /^\/([^/]*)(.*)$/.exec(request.path) ?? [];
    const { id, type } = carriedBy(request);
    const event = { ...exchange, id, type, space, method: request.method, path: path || "/", calls: [] };
    boot.events.push(event);
    this.events.set(id, event);
    return event;
  }

  #callOf(boot: Boot, request: HttpRequest, beginning: Beginning): Call {
    const carried = carriedBy(request);
    const { "gateway-subscription": subscriptionId, "gateway-space": space } = request.headers;
    const key = `in/${space}/subscriptions/${subscriptionId}`;
    const isSync = this.store.versions.some(({ records }) => records.get(key)?.fields.type === "sync");
    const name = deliveryName(carried, subscriptionId);
    return { ...carried, ...beginning, boot, name, request, subscriptionId, isSync, answer: null, endedUs: null };
  }

  #end(boot: Boot, connection: number): Call | undefined {
    const call = boot.running.get(connection);
    boot.running.delete(connection);
    if (call !== undefined) call.endedUs = this.nowUs;
    return call;
  }

  #report(boot: Boot, status: Status): void {
    this.notify((hooks) => hooks.reported?.(boot, status));
    boot.status = status;
    boot.statusUs = this.nowUs;
    boot.hasServed ||= status.state === "serving";
    boot.knownRevision = Math.max(boot.knownRevision, status.revision);
  }
}

/** The number of deliveries that the response promises; null unless the event was accepted. */
export function promisedBy(response: HttpResponse | null): number | null {
  const count = response?.headers["gateway-deliveries"];
  return count === undefined ? null : Number(count);
}

/** True if the response has a JSON body with an error message, as every refusal by the gateway itself must. */
export function hasError({ headers, body }: HttpResponse): boolean {
  return headers["content-type"]?.startsWith("application/json") === true && /^\{"error":"[^"]/.test(body);
}

export function isAllowing(answer: HttpResponse | null): boolean {
  return answer !== null && answer.status < 300;
}

export function isDelivered({ answer, isSync }: Call): boolean {
  return isSync ? answer !== null : isAllowing(answer);
}
