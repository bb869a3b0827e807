/** Implements the reads and writes that one service makes on a range during one lease period. */
import type { Host } from "../../sim/host.ts";
import type { HybridClock, Timestamp } from "../kit/hybrid-clock.ts";
import { encode } from "../kit/shape.ts";
import type { Write } from "./command.ts";
import type { NodeContext } from "./context.ts";
import { RangesError, RetryError } from "./errors.ts";
import { covers, overlaps, hullOf, type Span, serviceSpan, wholeKey, wholeSpan } from "./keys.ts";
import type { Claim, Latches } from "./latches.ts";
import type { Outcome } from "./machine.ts";
import {
  type AnyService,
  type Call,
  MESSAGE_BYTES_MAX,
  type ReadRows,
  type Router,
  type LeasePeriod,
} from "./service.ts";
import { ServiceRows } from "./sorted-rows.ts";
import type { RangeState } from "./state.ts";

/** The state that all services of a range share during one lease period. */
export type LeasePeriodContext = {
  readonly context: NodeContext;
  readonly state: RangeState;
  /**
   * The keys, with their service prefix, that this node was also the last to serve before this lease period. Null if
   * there are none.
   */
  readonly inherited: Span | null;
  readonly latches: Latches;
  isOpen(): boolean;
  /** Proposes a write to Raft, and returns a promise of its result. Returns null if Raft accepts no commands now. */
  propose(write: Write, timestamp: Timestamp): Promise<Outcome> | null;
};

const COMMAND_BYTES_MAX = 2 * MESSAGE_BYTES_MAX;
/** Maximum number of operations waiting for latches, as a multiple of the range's limit on concurrent requests. */
const CLAIMS_PER_REQUEST = 16;
/**
 * Maximum number of spans that one operation latches separately. Conflict checks compare spans pairwise, so an
 * operation with more latches a single span that covers them all.
 */
const SPANS_MAX = 64;

type Build = Parameters<LeasePeriod<unknown, unknown, unknown>["write"]>[1];

export class ServiceLeasePeriod implements LeasePeriod<unknown, unknown, unknown> {
  readonly range: number;
  readonly bounds: Span;
  readonly inherited: Span | null;
  readonly requestsMax: number;
  readonly floor: Timestamp;
  readonly clock: HybridClock;
  readonly host: Host;
  readonly router: Router;
  readonly rows: ReadRows<unknown>;
  readonly #base: LeasePeriodContext;
  readonly #service: AnyService;

  constructor(base: LeasePeriodContext, service: AnyService) {
    const { context, state, inherited } = base;
    this.range = state.descriptor.id;
    this.bounds = serviceSpan(service.prefix, state.descriptor);
    const hasInherited = inherited !== null && overlaps(inherited, wholeSpan(service.prefix, this.bounds));
    this.inherited = hasInherited ? serviceSpan(service.prefix, inherited) : null;
    this.requestsMax = context.limits.requestsMax;
    this.floor = state.floor;
    this.clock = context.clock;
    this.host = context.host;
    this.router = context.router;
    this.rows = new ServiceRows(state, service);
    this.#base = base;
    this.#service = service;
  }

  get index(): number {
    return this.#base.state.index;
  }

  isOpen(): boolean {
    return this.#base.isOpen();
  }

  read<T>(spans: readonly Span[], timestamp: Timestamp | null, query: (rows: ReadRows<unknown>) => T): Promise<T> {
    return new Promise((resolve, reject) => {
      if (timestamp !== null && !this.clock.update(timestamp))
        throw new RetryError("The timestamp is further ahead than the clock offset allows.");
      this.#claim(spans, false, reject, (now, claim) => {
        this.#reportRead(claim.spans, timestamp ?? now);
        resolve(query(this.rows));
        return false;
      });
    });
  }

  write(spans: readonly Span[], build: Build, call?: Call): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.#claim(spans, true, reject, (now, claim) => {
        const built = build(this.rows, now);
        if ("response" in built) {
          resolve(built.response);
          return false;
        }
        void this.#propose(built.command, now, call).then((outcome) => {
          if (outcome === null) reject(new RetryError("The command was lost or refused."));
          else resolve(outcome.response);
          this.#base.latches.release(claim);
        });
        return true;
      });
    });
  }

  hold<T>(spans: readonly Span[], work: () => Promise<T>): Promise<T> {
    const { latches } = this.#base;
    latches.holdCount += 1;
    return new Promise<T>((resolve, reject) => {
      this.#claim(spans, true, reject, (_, claim) => {
        resolve(work().finally(() => latches.release(claim)));
        return true;
      });
    }).finally(() => (latches.holdCount -= 1));
  }

  #propose(command: unknown, now: Timestamp, call: Call | undefined): Promise<Outcome> {
    const { prefix } = this.#service;
    const body = encode(this.#service.command, command);
    if (body.length > COMMAND_BYTES_MAX)
      throw new RangesError("invalid", `The command has ${body.length} bytes; the limit is ${COMMAND_BYTES_MAX}.`);
    const once = call === undefined ? null : { key: wholeKey(prefix, call.key), id: call.id, issued: call.issued };
    const proposal = this.#base.propose({ kind: "write", service: prefix, call: once, body }, now);
    if (proposal === null) throw new RetryError("The range takes no commands now.");
    return proposal;
  }

  #claim(
    own: readonly Span[],
    isWrite: boolean,
    reject: (error: unknown) => void,
    run: (now: Timestamp, claim: Claim) => boolean,
  ): void {
    const { latches, context } = this.#base;
    if (!this.isOpen()) throw new RetryError("The tenure has ended.");
    if (latches.waitingCount >= CLAIMS_PER_REQUEST * context.limits.requestsMax)
      throw new RetryError("Too many calls are waiting.");
    if (!own.every((span) => covers(this.bounds, span)))
      throw new RangesError("invalid", "A key is outside the range.");
    const claim: Claim = {
      spans: (own.length > SPANS_MAX ? [hullOf(own)] : own).map((span) => wholeSpan(this.#service.prefix, span)),
      isWrite,
      run: (now) => {
        try {
          return run(now, claim);
        } catch (error) {
          reject(error);
          return false;
        }
      },
      fail: () => reject(new RetryError("The tenure has ended.")),
    };
    latches.add(claim);
  }

  #reportRead(spans: readonly Span[], timestamp: Timestamp): void {
    const { reads } = this.#base.context;
    if (!reads.hasSubscribers) return;
    const { descriptor, lease, index } = this.#base.state;
    const { id: range, generation } = descriptor;
    reads.publish({ host: this.host.name, range, generation, lease: lease.sequence, index, spans, timestamp });
  }
}
