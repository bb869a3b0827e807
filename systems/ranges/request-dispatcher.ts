/**
 * Serves the requests of one range during one lease period. It opens the services, dispatches requests to them, and
 * replies to retries with stored results.
 */
import type { RangeLeasePeriodRecord } from "../../checkers/ranges/record.ts";
import type { Bytes } from "../kit/byte-string.ts";
import { DecodeError } from "../kit/decode-error.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { encode } from "../kit/shape.ts";
import type { NodeContext } from "./context.ts";
import type { Descriptor } from "./descriptor.ts";
import { ignoreExpected, RangesError, RetryError } from "./errors.ts";
import { overlaps, wholeSpan } from "./keys.ts";
import { Latches } from "./latches.ts";
import { Load } from "./load.ts";
import { type Body, LocalBody, unpack } from "./body.ts";
import { CONTROL, type ControlRequest, type ControlResponse } from "./protocols.ts";
import { type AnyService, type Call, type Handler, MESSAGE_BYTES_MAX, type Protocol } from "./service.ts";
import type { RangeState } from "./state.ts";
import { ServiceLeasePeriod, type LeasePeriodContext } from "./lease-period.ts";
import { type Answer, type RequestMessage, type Respond, replyTo } from "./wire.ts";

export type DispatcherInit = Pick<LeasePeriodContext, "context" | "state" | "propose"> & {
  /** Returns the current timestamp if the lease is valid now, otherwise null. */
  leasedNow(): Timestamp | null;
  control(request: ControlRequest, key: Bytes): Promise<ControlResponse>;
};

type ServiceEntry = {
  readonly protocol: Protocol<unknown, unknown> & Pick<AnyService, "addsData">;
  readonly handler: Handler<unknown, unknown>;
  isTicking: boolean;
};
type ActiveRequest = { readonly request: RequestMessage<Body>; readonly respond: Respond };

export class RequestDispatcher {
  readonly load: Load;
  readonly latches: Latches;
  /** The range's descriptor at the start of the lease period. The bounds cannot change during the period. */
  readonly descriptor: Descriptor;
  readonly #context: NodeContext;
  readonly #state: RangeState;
  readonly #record: Omit<RangeLeasePeriodRecord, "isOpen">;
  readonly #entries: Map<number, ServiceEntry> = new Map();
  /** The requests that are being handled, by id. */
  readonly #active: Map<string, ActiveRequest> = new Map();
  #isOpen = true;

  constructor({ context, state, propose, leasedNow, control }: DispatcherInit) {
    const { host, limits, services } = context;
    const { id: range, generation, start, end } = state.descriptor;
    this.#context = context;
    this.#state = state;
    this.descriptor = state.descriptor;
    this.load = new Load(limits, host.clock.monotonicUs());
    this.latches = new Latches(leasedNow);
    this.#record = { host: host.name, range, generation, lease: state.lease.sequence, start, end, floor: state.floor };
    this.#report();
    const handler: Handler<ControlRequest, unknown> = { handle: (request, call) => control(request, call.key) };
    this.#entries.set(CONTROL.prefix, { protocol: CONTROL, handler, isTicking: false });
    const inherited = context.servedSpans.open(state);
    const base = { context, state, inherited, latches: this.latches, isOpen: () => this.#isOpen, propose };
    for (const service of services.values()) {
      if (!overlaps(state.descriptor, wholeSpan(service.prefix, { start: "", end: null }))) continue;
      const handler = service.open(new ServiceLeasePeriod(base, service));
      this.#entries.set(service.prefix, { protocol: service, handler, isTicking: false });
    }
  }

  /** Handles a client's request, and replies through `respond`. The request's key must be within the range. */
  serve(request: RequestMessage<Body>, respond: Respond): void {
    const { host, limits } = this.#context;
    const { id, key, service } = request;
    const active = { request, respond };
    const answer = this.#immediateAnswer(request);
    if (answer !== null) this.#send(active, answer);
    else if (this.#active.has(id)) host.mark("ranges.retry-under-way");
    else if (this.#active.size >= limits.requestsMax) {
      host.mark("ranges.overloaded");
      this.#send(active, this.#redirect());
    } else {
      if (service !== CONTROL.prefix) this.load.add(key);
      this.#active.set(id, active);
      void this.#handle(this.#entries.get(service)!, active);
    }
  }

  /**
   * Passes the first attempt of a local request directly to its service, without a reply message, and without a
   * redirect if the lease period ends. Rejects if the handler does. The key has no service prefix, and must be within
   * the range.
   */
  call(prefix: number, body: Body, call: Call): Promise<unknown> {
    return this.#pass(this.#entries.get(prefix)!, body, call);
  }

  /**
   * Resolves once the lease is valid, which guarantees that this replica's state is current. Rejects with RetryError if
   * the lease period ends first.
   */
  confirm(): Promise<void> {
    return new Promise((resolve, reject) => {
      const run = (): boolean => {
        resolve();
        return false;
      };
      this.latches.add({ spans: [], isWrite: false, run, fail: () => reject(new RetryError("The tenure has ended.")) });
    });
  }

  tick(): void {
    const { reserve } = this.#context;
    this.latches.advance();
    if (reserve.isKeptFor(this.#state.descriptor) && !reserve.allowsBackgroundWork) return;
    for (const entry of this.#entries.values()) {
      if (entry.isTicking || entry.handler.tick === undefined || !this.#isOpen) continue;
      entry.isTicking = true;
      void this.#tick(entry);
    }
  }

  close(): void {
    this.#isOpen = false;
    this.#report();
    for (const active of this.#active.values()) this.#send(active, this.#redirect());
    this.#active.clear();
    this.latches.failAll();
    for (const { handler } of this.#entries.values()) handler.close?.();
  }

  #pass({ protocol, handler }: ServiceEntry, body: Body, call: Call): Promise<unknown> {
    const { reserve } = this.#context;
    const request = decodeRequest(protocol, body);
    if (!reserve.isKeptFor(this.#state.descriptor) || protocol.addsData?.(request) !== true)
      return handler.handle(request, call);
    return reserve.admit(body.length, () => handler.handle(request, call));
  }

  async #tick(entry: ServiceEntry): Promise<void> {
    try {
      await entry.handler.tick?.();
    } catch (error) {
      ignoreExpected(error);
    }
    entry.isTicking = false;
  }

  #immediateAnswer(request: RequestMessage<Body>): Answer<Body> | null {
    const { host, limits, clock } = this.#context;
    const { results, descriptor } = this.#state;
    const stored = results.responseTo(request.id);
    if (stored !== undefined) {
      host.mark("ranges.retry-answered");
      return this.#response(request, descriptor, stored);
    }
    if (
      request.issued > results.horizon &&
      request.issued <= clock.physicalUs() + 2 * limits.resultUs + request.offsetUsMax
    )
      return null;
    host.mark("ranges.request-expired");
    const reason =
      "The range cannot tell whether it has applied the request: it is too old, or the client's clock is wrong.";
    return { kind: "refusal", code: "ambiguous", reason };
  }

  async #handle(entry: ServiceEntry, active: ActiveRequest): Promise<void> {
    const { protocol } = entry;
    const { request } = active;
    const { id, issued, key, body } = request;
    const { descriptor } = this.#state;
    let answer: Answer<Body>;
    try {
      const call = { id, issued, key: protocol.prefix === CONTROL.prefix ? key : key.slice(1) };
      const response = await this.#pass(entry, body, call);
      const packed =
        body instanceof LocalBody ? new LocalBody(protocol.response, response) : encode(protocol.response, response);
      answer = this.#response(request, descriptor, packed);
    } catch (error) {
      ignoreExpected(error);
      const isInvalid = error instanceof RangesError && error.code === "invalid";
      answer = isInvalid ? { kind: "refusal", code: "invalid", reason: error.message } : this.#redirect();
    }
    // If the lease period has ended, the client was already sent a redirect. Still send a successful response, which
    // stays valid, but no second redirect.
    if (this.#active.delete(id) || answer.kind === "response") this.#send(active, answer);
  }

  #response({ range, revision }: RequestMessage<Body>, descriptor: Descriptor, body: Body): Answer<Body> {
    if (body.length > MESSAGE_BYTES_MAX)
      return { kind: "refusal", code: "ambiguous", reason: `The response exceeds ${MESSAGE_BYTES_MAX} bytes.` };
    const isKnown = range === descriptor.id && revision === descriptor.revision;
    return { kind: "response", now: this.#context.clock.now(), descriptor: isKnown ? null : descriptor, body };
  }

  #redirect(): Answer {
    return { kind: "redirect", descriptor: this.#state.descriptor, leader: this.#context.name };
  }

  #send({ request, respond }: ActiveRequest, answer: Answer<Body>): void {
    respond(replyTo(request, answer));
  }

  #report(): void {
    this.#context.host.observe(
      "ranges.tenure",
      (): RangeLeasePeriodRecord => ({ ...this.#record, isOpen: this.#isOpen }),
    );
  }
}

function decodeRequest(protocol: Protocol<unknown, unknown>, body: Body): unknown {
  try {
    return unpack(protocol.request, body);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new RangesError("invalid", `The request is malformed: ${error.message}`);
  }
}
