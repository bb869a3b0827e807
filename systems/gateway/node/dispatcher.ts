/** Delivers accepted events, at most once to each subscription, and counts the outcome of every delivery. */
import type { OutgoingHttpHeaders } from "node:http";
import { HttpError } from "../../kit/node/routes.ts";
import type { Cache } from "./cache.ts";
import { type Answer, type Calls, type Failure, isSuccess } from "./calls.ts";
import type { Event, EventFormat } from "./event.ts";
import type { Settings } from "./options.ts";
import type { Subscriber } from "./routing.ts";
import { SYSTEM_EVENTS, SYSTEM_PREFIX } from "./schemas.ts";
import type { DeliveryCounts } from "./types.ts";
import { Waiting } from "./waiting.ts";

/** An event, with the space, HTTP method and path to which it was sent. */
export type Sent = { readonly event: Event; readonly space: string; readonly method: string; readonly path: string };

/** The delivery of one event to one subscriber. `next` links the queued deliveries in a list. */
type Delivery = { readonly sent: Sent; readonly subscriber: Subscriber; next: Delivery | null };

const BACKLOG_BYTES_MAX = 256 << 20;
/** Maximum number of bytes of a function's response to include in the system event that reports it. */
const RESULT_BYTES_MAX = 4_096;
const DROPPED: Failure = { status: 503, error: "the subscription is not known to be current" };

export class Dispatcher {
  readonly deliveries: DeliveryCounts = { total: 0, pending: 0, delivered: 0, failed: 0, dropped: 0 };
  readonly systemDeliveries: DeliveryCounts = { ...this.deliveries };
  readonly #cache: Cache;
  readonly #calls: Calls;
  readonly #format: EventFormat;
  readonly #settings: Settings;
  readonly #waiting = new Waiting();
  #first: Delivery | null = null;
  #last: Delivery | null = null;
  /**
   * The number of asynchronous deliveries that are queued or running. `#backlogBytes` is the total size of their
   * events.
   */
  #backlog = 0;
  #backlogBytes = 0;
  #workers = 0;
  #isStopped = false;

  constructor(cache: Cache, calls: Calls, format: EventFormat, settings: Settings) {
    this.#cache = cache;
    this.#calls = calls;
    this.#format = format;
    this.#settings = settings;
  }

  /**
   * Accepts an event for all of its subscribers, or throws HttpError and accepts it for none. Returns the outcome of
   * the call to the synchronous subscriber, or null if there is none.
   */
  accept(sent: Sent, subscribers: readonly Subscriber[]): Promise<Answer | Failure> | null {
    const later = subscribers.filter(({ subscription }) => subscription.type === "async");
    const awaited = subscribers.filter(({ subscription }) => subscription.type === "sync");
    // Several synchronous subscribers can only result from an edit in etcd that bypassed the configuration API.
    if (awaited.length > 1) throw new HttpError(500, "The event has several synchronous subscribers.");
    if (!this.#hasRoom(sent, later.length)) throw new HttpError(429, "The backlog is full. Try again later.");
    for (const subscriber of later) this.#enqueue(this.#open(sent, subscriber));
    this.#announce(SYSTEM_EVENTS.received, sent, () => ({ method: sent.method, path: sent.path }));
    const call = awaited[0] === undefined ? null : this.#deliver(this.#open(sent, awaited[0]));
    this.#startWorkers();
    return call;
  }

  /** Waits for all pending deliveries. After `withinMs`, it fails those in progress and drops the rest. */
  async drain(withinMs: number): Promise<void> {
    const isIdle = (): boolean => this.deliveries.pending + this.systemDeliveries.pending === 0;
    await this.#waiting.until(isIdle, withinMs);
    this.#isStopped = true;
    this.#calls.close();
    await this.#waiting.until(isIdle, 1_000);
  }

  #open(sent: Sent, subscriber: Subscriber): Delivery {
    const counts = this.#countsOf(sent);
    counts.total++;
    counts.pending++;
    return { sent, subscriber, next: null };
  }

  #settle({ sent }: Delivery, result: "delivered" | "failed" | "dropped"): void {
    const counts = this.#countsOf(sent);
    counts.pending--;
    counts[result]++;
    this.#waiting.wake();
  }

  #countsOf(sent: Sent): DeliveryCounts {
    return isSystem(sent) ? this.systemDeliveries : this.deliveries;
  }

  #hasRoom({ event }: Sent, count: number): boolean {
    const bytes = this.#backlogBytes + count * event.body.length;
    return this.#backlog + count <= this.#settings.backlog && bytes <= BACKLOG_BYTES_MAX;
  }

  #enqueue(delivery: Delivery): void {
    this.#backlog++;
    this.#backlogBytes += delivery.sent.event.body.length;
    if (this.#last === null) this.#first = delivery;
    else this.#last.next = delivery;
    this.#last = delivery;
  }

  #startWorkers(): void {
    while (this.#first !== null && this.#workers < this.#settings.concurrency) void this.#work();
  }

  async #work(): Promise<void> {
    this.#workers++;
    for (let delivery = this.#first; delivery !== null; delivery = this.#first) {
      this.#first = delivery.next;
      if (this.#first === null) this.#last = null;
      // Unlink the delivery. Otherwise a slow call would keep all later deliveries in memory.
      delivery.next = null;
      await this.#deliver(delivery);
      this.#backlog--;
      this.#backlogBytes -= delivery.sent.event.body.length;
    }
    this.#workers--;
  }

  async #deliver(delivery: Delivery): Promise<Answer | Failure> {
    const { sent, subscriber } = delivery;
    const { id: subscriptionId, functionId, type } = subscriber.subscription;
    // Look up the subscription again, because the configuration may have changed while the delivery was queued.
    const space = this.#cache.isFresh && !this.#isStopped ? this.#cache.space(sent.space) : undefined;
    const target = space?.subscriptionIds.has(subscriptionId) ? space.functions.get(functionId) : undefined;
    if (target === undefined) {
      this.#settle(delivery, "dropped");
      return DROPPED;
    }
    const headers = headersOf(sent);
    headers["gateway-subscription"] = subscriptionId;
    if (subscriber.params !== "") headers["gateway-params"] = subscriber.params;
    const call = this.#calls.post(target, headers, sent.event.body);
    this.#announce(SYSTEM_EVENTS.invoking, sent, () => ({ functionId, subscriptionId }));
    const outcome = await call;
    const isDelivered = type === "sync" ? !("error" in outcome) : isSuccess(outcome);
    const report = (): object => ({ functionId, subscriptionId, ...reportOf(outcome, isDelivered) });
    // Queue the system event before the delivery counts as finished, so that a drain also waits for it.
    this.#announce(isDelivered ? SYSTEM_EVENTS.invoked : SYSTEM_EVENTS.failed, sent, report);
    this.#settle(delivery, isDelivered ? "delivered" : "failed");
    return outcome;
  }

  /** Queues a system event about `cause` in the same space. Does nothing if `cause` is itself a system event. */
  #announce(type: string, cause: Sent, details: () => object): void {
    const subscribers = this.#cache.space(cause.space)?.subscribers(type, "POST", []) ?? [];
    if (subscribers.length === 0 || isSystem(cause)) return;
    const about = { id: cause.event.id, source: cause.event.source, type: cause.event.type };
    const event = this.#format.create(type, { event: about, ...details() });
    const sent: Sent = { event, space: cause.space, method: "POST", path: "/" };
    for (const subscriber of subscribers) {
      const delivery = this.#open(sent, subscriber);
      if (this.#hasRoom(sent, 1)) this.#enqueue(delivery);
      else this.#settle(delivery, "dropped");
    }
    // Start workers in a microtask rather than at once, because the caller may be a worker.
    queueMicrotask(() => this.#startWorkers());
  }
}

/** Returns the request headers that are common to the calls of subscribers and authorizers. */
export function headersOf({ event, space, method, path }: Sent): OutgoingHttpHeaders {
  const headers: OutgoingHttpHeaders = { "gateway-space": space, "gateway-method": method, "gateway-path": path };
  return Object.assign(headers, event.headers);
}

function isSystem({ event }: Sent): boolean {
  return event.type.startsWith(SYSTEM_PREFIX);
}

function reportOf(outcome: Answer | Failure, isDelivered: boolean): object {
  if ("error" in outcome) return { error: outcome.error };
  if (!isDelivered) return { error: `status ${outcome.status}` };
  return { result: { status: outcome.status, body: outcome.body.toString("utf8", 0, RESULT_BYTES_MAX) } };
}
