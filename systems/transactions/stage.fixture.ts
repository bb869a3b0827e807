/**
 * A stage for scripts: the real service and clients on ranges that are plain maps, with virtual time and the monitor.
 * A script decides about clocks, leases and the fate of each request. Everything passes through its encoding.
 */
import { LockMonitor } from "../../checkers/transactions/lock-monitor.ts";
import { TransactionMonitor } from "../../checkers/transactions/monitor.ts";
import type { Host } from "../../sim/host.ts";
import { Random } from "../../sim/random.ts";
import { HybridClock } from "../kit/hybrid-clock.ts";
import { decode, encode, type Shape } from "../kit/shape.ts";
import { contains, covers, type Span } from "../ranges/keys.ts";
import type { AnyService, Handler, Router, Rows } from "../ranges/service.ts";
import type * as Transactions from "./index.ts";
import type { Request, Response } from "./protocol.ts";
import type { Row } from "./rows.ts";

export const MS = 1_000;
export const OFFSET_US = 100 * MS;
const LATENCY_US = 100;

/** Stands between a sender and the ranges. `deliver` may be called late, twice or never. */
export type Tap = (request: Request, deliver: () => Promise<Response>) => Promise<Response>;
export type ClientOptions = Transactions.TransactionClientOptions & { readonly aheadUs?: number; readonly tap?: Tap };
type Listener = (record: unknown, moment: object) => void;
type Node = { readonly host: Host; readonly clock: HybridClock };
type Range = { id: number; bounds: Span; node: Node; handler: Handler<Request, Response>; threshold: number };

export type StageOptions = {
  /** The first key of each range, and its leaseholder. Default: "" on n1 and "m" on n2. */
  readonly ranges?: { readonly [start: string]: string };
  /** How far the clocks of some nodes are ahead. */
  readonly aheadUs?: { readonly [node: string]: number };
  readonly service?: Partial<Transactions.ServiceLimits>;
};

const passed = <T>(shape: Shape<T>, value: T): T => decode(shape, encode(shape, value));

export class Stage {
  readonly monitor: TransactionMonitor;
  readonly lockMonitor: LockMonitor = new LockMonitor("");
  readonly rows: Map<string, Row> = new Map();
  /** The kinds of the commands that were applied. */
  readonly log: string[] = [];
  /** For the requests of leaseholders. */
  nodeTap: Tap = (_, deliver) => deliver();
  readonly #system: typeof Transactions;
  readonly #options: StageOptions;
  readonly #service: AnyService;
  readonly #random = new Random("stage", "stage");
  readonly #nodes = new Map<string, Node>();
  readonly #results = new Map<string, Response>();
  readonly #ranges: Range[] = [];
  #timers: { readonly atUs: number; readonly callback: () => unknown }[] = [];
  #nowUs = 1_000_000_000;
  #count = 0;
  #fail: (error: unknown) => void = () => {};

  constructor(system: typeof Transactions, options: StageOptions = {}) {
    this.#system = system;
    this.#options = options;
    this.#service = system.transactionService(options.service);
    this.monitor = new TransactionMonitor({ retentionUs: 60_000 * MS, ...options.service, offsetUsMax: OFFSET_US });
    const starts = Object.entries(options.ranges ?? { "": "n1", m: "n2" });
    for (const [i, [start, name]] of starts.entries()) {
      const range = { id: i + 1, bounds: { start, end: starts[i + 1]?.[0] ?? null }, threshold: 0 } as Range;
      this.#ranges.push(range);
      this.#open(range, name, 0);
    }
  }

  /** Runs the script, and lets time pass whenever everything waits. */
  async play<T>(script: (stage: Stage) => Promise<T>): Promise<T> {
    let isOver = false;
    const done = new Promise<T>((resolve, reject) => {
      this.#fail = reject;
      script(this).then(resolve, reject);
    });
    const end = (): boolean => (isOver = true);
    done.then(end, end);
    for (;;) {
      // biome-ignore lint/style/noRestrictedGlobals: the stage is its own simulator, and drains the microtasks here
      await new Promise((resolve) => setImmediate(resolve));
      if (isOver) return done;
      const timer = this.#timers.sort((a, b) => a.atUs - b.atUs).shift();
      if (timer === undefined) throw new Error("The script waits for something that cannot happen.");
      this.#nowUs = timer.atUs;
      Promise.resolve(timer.callback()).catch(this.#fail);
    }
  }

  sleep(delayUs: number): Promise<void> {
    return new Promise((resolve) => void this.#timers.push({ atUs: this.#nowUs + delayUs, callback: resolve }));
  }

  client({
    aheadUs = 0,
    tap = (_, deliver) => deliver(),
    ...options
  }: ClientOptions = {}): Transactions.TransactionClient {
    const node = this.#newNode(aheadUs);
    return this.#system.transactionClient(node.host, this.#router(node, tap), options);
  }

  /** Sends a request that no coordinator has made. */
  async send(key: string, request: Request): Promise<Response> {
    const router = this.#router(this.#newNode(0), (_, deliver) => deliver());
    return (await router.send<Request, Response>(this.#service, key, request)).response;
  }

  moveLease(key: string, to: string): void {
    const range = this.#rangeOf(key);
    this.#open(range, to, range.node.clock.now());
  }

  /** Lets time pass, then gives each range a tick, and its work the time to end. */
  async sweepAfter(delayUs: number): Promise<void> {
    await this.sleep(delayUs);
    for (const { handler } of this.#ranges) await handler.tick!();
    await this.sleep(5 * MS);
  }

  #rangeOf(key: string): Range {
    return this.#ranges.find(({ bounds }) => contains(bounds, key))!;
  }

  #newNode(aheadUs: number, name = "client"): Node {
    const observe = (kind: string, data: () => unknown): void => {
      for (const { listens } of [this.monitor, this.lockMonitor])
        (listens as Record<string, Listener>)[kind]?.(data(), { timeUs: this.#nowUs, host: name, incarnation: 1 });
    };
    const after = (delayUs: number, callback: () => unknown) => {
      const timer = { atUs: this.#nowUs + delayUs, callback };
      this.#timers.push(timer);
      return { cancel: () => void (this.#timers = this.#timers.filter((other) => other !== timer)) };
    };
    const host = {
      clock: { wallUs: () => this.#nowUs + aheadUs, monotonicUs: () => this.#nowUs },
      timers: { after, sleep: (delayUs: number) => this.sleep(delayUs) },
      random: this.#random,
      spawn: (_: string, task: () => Promise<void>) => void task().catch(this.#fail),
      observe,
      mark: () => {},
      always: (condition: boolean, _: string, details?: () => unknown) => {
        if (!condition) this.#fail(new Error(JSON.stringify(details?.())));
      },
      exit: () => {},
    } as unknown as Host;
    return { host, clock: new HybridClock(host, OFFSET_US) };
  }

  #router({ clock }: Node, tap: Tap): Router {
    const send = async (_: unknown, key: string, request: Request) => {
      const call = { key, id: String(this.#count++), issued: 0 };
      const range = this.#rangeOf(key);
      const response = await tap(passed(this.#service.request, request), async () => {
        await this.sleep(LATENCY_US);
        const answer = this.#results.get(call.id) ?? (await range.handler.handle(request, call));
        clock.update(range.node.clock.now());
        return passed(this.#service.response, answer);
      });
      return { response, range: range.id, bounds: range.bounds };
    };
    return { clock, send, boundsOf: async (_: number, key: string) => this.#rangeOf(key).bounds } as unknown as Router;
  }

  #open(range: Range, name: string, floor: number): void {
    const node = this.#nodes.get(name) ?? this.#newNode(this.#options.aheadUs?.[name] ?? 0, name);
    this.#nodes.set(name, node);
    const { host, clock } = node;
    const { bounds } = range;
    const { log } = this;
    const rows = this.#rowsOf(range);
    const enter = (spans: readonly Span[], timestamp: number | null): number => {
      if (!spans.every((span) => covers(bounds, span))) throw new Error("A span is outside the range.");
      clock.update(timestamp ?? 0);
      return clock.now();
    };
    clock.update(floor);
    const inherited = range.node === node ? bounds : null;
    range.node = node;
    host.observe("ranges.tenure", () => ({ ...bounds, host: name, isOpen: true }));
    range.handler = this.#service.open({
      range: range.id,
      bounds,
      floor,
      clock,
      host,
      rows,
      isOpen: () => true,
      inherited,
      requestsMax: 1_024,
      get index() {
        return log.length;
      },
      router: this.#router(node, (request, deliver) => this.nodeTap(request, deliver)),
      read: async (spans, timestamp, query) => {
        enter(spans, timestamp);
        return query(rows);
      },
      write: async (spans, build, call) => {
        const timestamp = enter(spans, null);
        const built = build(rows, timestamp);
        if ("response" in built) return built.response;
        const at = { range: range.id, index: this.log.push(built.command.kind), bounds, timestamp, host };
        const response = this.#service.apply(rows, passed(this.#service.command, built.command), at);
        if (call !== undefined) this.#results.set(call.id, response);
        return response;
      },
    });
  }

  #rowsOf(range: Range): Rows<Row> {
    return {
      get threshold() {
        return range.threshold;
      },
      raiseThreshold: (threshold) => void (range.threshold = Math.max(range.threshold, threshold)),
      get: (key) => this.rows.get(key),
      put: (key, row) => void this.rows.set(key, passed(this.#service.row, row)),
      delete: (key) => void this.rows.delete(key),
      scan: (span, visit, isBackward) => {
        const keys = [...this.rows.keys()].filter((key) => contains(span, key)).sort();
        for (const key of isBackward ? keys.reverse() : keys) if (visit(key, this.rows.get(key)!) === false) return;
      },
    };
  }
}

/** A tap that holds back all requests of one kind until `release`. */
export function holding(kind: Request["kind"]): { readonly tap: Tap; readonly release: () => void } {
  let release = (): void => {};
  const released = new Promise<void>((resolve) => (release = resolve));
  return { release, tap: (request, deliver) => (request.kind === kind ? released.then(deliver) : deliver()) };
}

/** A tap that delivers each request of one kind twice, and returns the second response. */
export function doubling(kind: Request["kind"]): Tap {
  return (request, deliver) => (request.kind === kind ? deliver().then(deliver) : deliver());
}
