/**
 * The client side of the range store. The router finds a key's leaseholder, follows redirects, and retries a request
 * under the same id.
 */
import type { Host, Timer } from "../../sim/host.ts";
import type { Bytes } from "../kit/byte-string.ts";
import { HybridClock } from "../kit/hybrid-clock.ts";
import { Deadlines } from "./deadlines.ts";
import { DATA_START, type Descriptor } from "./descriptor.ts";
import { ClockOffsetError, ignoreExpected, RangesError } from "./errors.ts";
import { contains, type Span, serviceSpan, wholeKey } from "./keys.ts";
import { NODES_MAX, type RouterOptions, routerSettingsOf, type RouterSettings } from "./options.ts";
import type { RequestDispatcher } from "./request-dispatcher.ts";
import { type Body, bytesOf } from "./body.ts";
import { bodyOf, type Pending, resultOf } from "./pending.ts";
import { CONTROL, METADATA } from "./protocols.ts";
import { type Route, RouteCache } from "./route-cache.ts";
import type { Protocol, Routed, Router } from "./service.ts";
import {
  NO_WIRE,
  openWire,
  type Reply,
  type RequestMessage,
  type Respond,
  type Wire,
  type WireMessage,
} from "./wire.ts";

/** Opens a router (a client of the range store) on a free port. Throws RangeError for invalid options. */
export function openRouter(host: Host, options: RouterOptions): Router {
  return new RangeRouter(host, options);
}

const REQUESTS_MAX = 16_384;
/** The number of descriptors that one lookup fetches from the metadata range. */
const LOOK_UP_COUNT = 8;
const PAUSE_US_FIRST = 2_000;
/** Maximum number of attempts of a request in a row before the router backs off. */
const HOPS_MAX = 3;

/** The range node that hosts this router, which the router can call directly. */
type LocalNode = {
  readonly name: string;
  serve(request: RequestMessage<Body>, respond: Respond): void;
  /**
   * Returns the request dispatcher for a key in a single-node cluster, where requests need no timeouts or other nodes.
   * Returns null in any other cluster, or if the range is not being served.
   */
  soleDispatcher(range: number, key: Bytes): RequestDispatcher | null;
};

export class RangeRouter implements Router {
  readonly clock: HybridClock;
  readonly #host: Host;
  readonly #settings: RouterSettings;
  readonly #hasBackOff: boolean;
  readonly #wire: Wire;
  readonly #cache = new RouteCache();
  readonly #nodes: Set<string>;
  readonly #pending: Map<string, Pending> = new Map();
  readonly #name: string;
  readonly #directWaits: Deadlines;
  #localNode: LocalNode | null = null;
  #count = 0;
  #replies = 0;
  #isClosed = false;

  /** If `soleClock` is given, the router belongs to a single-node cluster: it uses that clock and opens no port. */
  constructor(host: Host, options: RouterOptions, soleClock: HybridClock | null = null) {
    this.#host = host;
    this.#settings = routerSettingsOf(host, options);
    this.#hasBackOff = options.hasBackOff === true;
    this.clock = soleClock ?? new HybridClock(host, this.#settings.offsetUsMax);
    this.#nodes = new Set(options.nodes);
    this.#name = `${host.random.uint32().toString(36)}.${host.random.uint32().toString(36)}`;
    this.#directWaits = new Deadlines(host);
    const onMessage = (message: WireMessage): void => {
      if (message.kind === "response" || message.kind === "redirect" || message.kind === "refusal")
        this.#receive(message);
    };
    this.#wire = soleClock === null ? openWire(host, 0, options, onMessage) : NO_WIRE;
  }

  /** Attaches the router to the node that hosts it. Requests to that node then become direct calls. */
  attach(localNode: LocalNode): void {
    this.#localNode = localNode;
  }

  async send<Request, Response>(
    protocol: Protocol<Request, Response>,
    own: Bytes,
    request: Request,
    options?: { readonly timeoutUs?: number },
  ): Promise<Routed<Response>> {
    const timeoutUs = options?.timeoutUs ?? this.#settings.timeoutUs;
    const { prefix: service } = protocol;
    const body = bodyOf(protocol, own, request, timeoutUs);
    const key = service === CONTROL.prefix ? own : wholeKey(service, own);
    if (this.#pending.size >= REQUESTS_MAX)
      throw new RangesError("unavailable", `${REQUESTS_MAX} requests are waiting.`);
    const id = `${this.#name}.${(++this.#count).toString(36)}`;
    const issued = this.clock.now();
    // In a single-node cluster, call the service directly, without a timeout, unless the caller passed options.
    const range = options === undefined && service !== CONTROL.prefix && !this.#isClosed ? this.cached(key) : undefined;
    const dispatcher = range && this.#localNode?.soleDispatcher(range.id, key);
    if (dispatcher) {
      try {
        const response = (await dispatcher.call(service, body, { id, issued, key: own })) as Response;
        return { response, range: dispatcher.descriptor.id, bounds: serviceSpan(service, dispatcher.descriptor) };
      } catch (error) {
        if (error instanceof RangesError && error.code === "invalid") throw error;
        // After a retryable error, fall through and resend under the same id. Any other error is thrown in a host task,
        // which crashes the node.
        await new Promise<void>((resolve) => this.#host.spawn("retry", async () => resolve(ignoreExpected(error))));
      }
    }
    const { offsetUsMax } = this.clock;
    const pending: Pending = {
      request: { kind: "request", id, service, key, issued, offsetUsMax, body },
      deadlineUs: this.#host.clock.monotonicUs() + timeoutUs,
      asked: null,
      known: new Map(),
      isSent: false,
      reply: null,
      clockError: null,
      wake: null,
    };
    this.#pending.set(id, pending);
    await this.#deliver(pending);
    this.#pending.delete(id);
    if (pending.clockError !== null && protocol.readsAtClientTime?.(request) === true) throw pending.clockError;
    return resultOf(protocol, pending, this.#isClosed);
  }

  async boundsOf(prefix: number, own: Bytes): Promise<Span> {
    const key = wholeKey(prefix, own);
    const bounds = this.cached(key) ?? (await this.send(CONTROL, key, { kind: "describe" })).bounds;
    return serviceSpan(prefix, bounds);
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#wire.close();
    for (const pending of this.#pending.values()) pending.wake?.();
  }

  cached(key: Bytes): Descriptor | undefined {
    return this.#cache.find(key)?.descriptor;
  }

  /** Adds a node to the set from which a target is picked when no route is known. */
  learnNode(name: string): void {
    if (this.#nodes.size < NODES_MAX) this.#nodes.add(name);
  }

  knowsOthersThan(name: string): boolean {
    return [...this.#nodes].some((node) => node !== name);
  }

  /**
   * Fetches and caches descriptors from the metadata range. Resolves with the descriptor that contains `key`, or
   * undefined.
   */
  async lookUp(key: Bytes, timeoutUs: number = this.#settings.timeoutUs): Promise<Descriptor | undefined> {
    const { response } = await this.send(METADATA, "", { kind: "look-up", key, limit: LOOK_UP_COUNT }, { timeoutUs });
    const descriptors = response.kind === "ranges" ? response.descriptors : [];
    for (const descriptor of descriptors) this.#learn(descriptor);
    return descriptors.find((descriptor) => contains(descriptor, key));
  }

  #learn(descriptor: Descriptor): void {
    this.#cache.learn(descriptor);
    for (const { node } of descriptor.members) this.learnNode(node);
  }

  #leftUs({ deadlineUs, reply }: Pending): number {
    const isOver = this.#isClosed || (reply !== null && reply.kind !== "redirect");
    return isOver ? 0 : deadlineUs - this.#host.clock.monotonicUs();
  }

  async #deliver(pending: Pending): Promise<void> {
    const { key } = pending.request;
    const { attemptUs } = this.#settings;
    let pauseUs = PAUSE_US_FIRST;
    for (let attempt = 1; this.#leftUs(pending) > 0; attempt++) {
      if (this.#cache.find(key) === undefined && !(await this.#discover(pending))) {
        await this.#wait(pending, pauseUs);
        continue;
      }
      const route = this.#routeFor(key, attempt);
      const node = route?.target ?? this.#host.random.pick([...this.#nodes]);
      await this.#ask(pending, node, route?.descriptor);
      if (this.#leftUs(pending) <= 0) return;
      if (pending.reply === null) {
        this.#host.mark("ranges.request-repeated");
        this.#cache.find(key)?.avoid(node);
      } else if (this.#needsPause(pending, attempt) || this.#cache.find(key)?.target === node) {
        await this.#wait(pending, this.#host.random.between(pauseUs >> 1, pauseUs));
        pauseUs = Math.min(2 * pauseUs, Math.ceil(attemptUs / 2));
      }
    }
  }

  #needsPause({ reply }: Pending, attempt: number): boolean {
    const isLeaderless = reply?.kind === "redirect" && reply.leader === null;
    return attempt % HOPS_MAX === 0 || (this.#hasBackOff && isLeaderless && attempt > HOPS_MAX);
  }

  /**
   * Looks up the route for a request, and returns whether to send the request now. That is so if any node replied
   * meanwhile: even if the metadata range is down, a node may be able to serve or redirect.
   */
  async #discover(pending: Pending): Promise<boolean> {
    const { key } = pending.request;
    if (key < DATA_START) return true;
    const replies = this.#replies;
    await this.lookUp(key, Math.max(1, Math.min(this.#leftUs(pending), 2 * this.#settings.attemptUs))).catch(
      ignoreExpected,
    );
    return this.#replies > replies;
  }

  /**
   * Returns the cached route for an attempt. Once all members have been tried without success, they may all have moved,
   * so it refreshes the route in the background. For the metadata range it then returns undefined, to try any node.
   */
  #routeFor(key: Bytes, attempt: number): Route | undefined {
    const route = this.#cache.find(key);
    if (route === undefined || attempt % (route.descriptor.members.length + 1) !== 0) return route;
    if (key < DATA_START) return undefined;
    if (route.isRefreshing) return route;
    this.#host.mark("ranges.route-refreshed");
    route.isRefreshing = true;
    this.#host.spawn("look-up", async () => {
      await this.lookUp(key).catch(ignoreExpected);
      route.isRefreshing = false;
    });
    return route;
  }

  #ask(pending: Pending, to: string, descriptor: Descriptor | undefined): Promise<void> {
    if (this.#leftUs(pending) <= 0) return Promise.resolve();
    // Always send a node the same descriptor, because a late response does not identify the attempt that it belongs to.
    if (descriptor !== undefined && !pending.known.has(to)) pending.known.set(to, descriptor);
    const known = pending.known.get(to);
    pending.asked = to;
    pending.reply = null;
    pending.isSent = true;
    const { kind, id, service, key, issued, offsetUsMax } = pending.request;
    const range = known?.id ?? 0;
    const revision = known?.revision ?? 0;
    const localNode = this.#localNode?.name === to ? this.#localNode : null;
    const body = localNode === null ? bytesOf(pending.request.body) : pending.request.body;
    const request = { kind, id, to, service, key, issued, offsetUsMax, range, revision, body };
    if (localNode === null) this.#wire.send(to, request as RequestMessage);
    // Defer the local call, because the sender may be one of this node's own handlers.
    else void Promise.resolve().then(() => localNode.serve(request, this.#receive));
    return this.#wait(pending, this.#settings.attemptUs, localNode === null ? this.#host.timers : this.#directWaits);
  }

  #wait(pending: Pending, durationUs: number, timers: Pick<Deadlines, "after"> = this.#host.timers): Promise<void> {
    const leftUs = this.#leftUs(pending);
    if (leftUs <= 0) return Promise.resolve();
    return new Promise((resolve) => {
      const wake = (): void => {
        timer.cancel();
        pending.asked = null;
        pending.wake = null;
        resolve();
      };
      const timer: Timer = timers.after(Math.min(durationUs, leftUs), wake);
      pending.wake = wake;
    });
  }

  readonly #receive: Respond = (reply) => {
    const pending = this.#pending.get(reply.id);
    if (pending === undefined || (pending.reply !== null && pending.reply.kind !== "redirect")) return;
    if (reply.kind === "redirect" && reply.to !== pending.asked) return;
    this.#replies += 1;
    if (reply.kind !== "refusal") this.#follow(reply, pending.request.key);
    // Record an error if the reply's timestamp is too far ahead of this client's clock. The node read its clock before
    // it replied, so a network delay can hide a clock offset, but cannot cause a false error.
    if (reply.kind === "response" && !this.clock.update(reply.now))
      pending.clockError = new ClockOffsetError(reply.to, reply.now - this.clock.physicalUs(), this.clock.offsetUsMax);
    pending.reply = reply;
    pending.wake?.();
  };

  #follow(reply: Exclude<Reply<Body>, { kind: "refusal" }>, key: Bytes): void {
    const { descriptor, to } = reply;
    if (descriptor !== null) this.#learn(descriptor);
    const route = this.#cache.find(key);
    if (route === undefined) return;
    if (reply.kind === "response") route.target = to;
    else if (reply.leader !== null && descriptor?.id === route.descriptor.id) route.target = reply.leader;
    else route.avoid(to);
  }
}
