/** Ranges without Raft or a network: a router that runs one service's commands at once, on a clock that tests move. */
import { HybridClock } from "../../kit/hybrid-clock.ts";
import { decode, encode } from "../../kit/shape.ts";
import { ignoreExpected, RangesError } from "../errors.ts";
import { contains, type Span } from "../keys.ts";
import {
  type AnyService,
  type Handler,
  MESSAGE_BYTES_MAX,
  type Router,
  type Rows,
  type LeasePeriod,
} from "../service.ts";

export type MemoryRanges = {
  readonly router: Router;
  readonly rows: Map<string, unknown>;
  /** Awaited before each command is applied. */
  before: (change: { readonly kind: string }) => unknown;
  /** Moves the clock on, and runs the background work of every range. */
  tick(us: number): Promise<void>;
};

export function memoryRanges(service: AnyService, splits: readonly string[] = []): MemoryRanges {
  let wallUs = 1;
  let index = 0;
  const nothing = (): void => undefined;
  const timers = { after: () => ({ cancel: nothing }) };
  const host = { clock: { wallUs: () => wallUs }, timers, mark: nothing, sometimes: nothing } as never;
  const clock = new HybridClock(host, 0);
  const stored = new Map<string, unknown>();
  const ranges: { readonly bounds: Span; readonly handler: Handler<unknown, unknown> }[] = [];
  const send: Router["send"] = async (protocol, key, request) => {
    const { bounds, handler } = ranges.find((range) => contains(range.bounds, key))!;
    const response = await handler.handle(decode(protocol.request, encode(protocol.request, request)), {
      key,
    } as never);
    const bytes = encode(protocol.response, response as never);
    if (bytes.length > MESSAGE_BYTES_MAX) throw new RangesError("ambiguous", "The response is too large.");
    return { response: decode(protocol.response, bytes), range: 0, bounds };
  };
  const memory: MemoryRanges = {
    router: { send } as Router,
    rows: stored,
    before: nothing,
    tick: async (us) => {
      wallUs += us;
      for (const { handler } of ranges) await Promise.resolve(handler.tick?.()).catch(ignoreExpected);
    },
  };
  for (const [range, start] of ["", ...splits].entries()) {
    const bounds = { start, end: splits[range] ?? null };
    const rows = rowsWithin(stored, bounds);
    const write: LeasePeriod<unknown, unknown, unknown>["write"] = async (_spans, build) => {
      const timestamp = clock.now();
      const { command } = build(rows, timestamp) as { readonly command: { readonly change: { kind: string } } };
      await memory.before(command.change);
      const at = { range, index: ++index, bounds, timestamp, host };
      return service.apply(rows, decode(service.command, encode(service.command, command)), at);
    };
    const read = async (_spans: unknown, _timestamp: unknown, query: (rows: unknown) => unknown) => query(rows);
    const period = { range, bounds, clock, host, router: memory.router, rows, read, write, isOpen: () => true };
    ranges.push({ bounds, handler: service.open(period as never) });
  }
  return memory;
}

function rowsWithin(stored: Map<string, unknown>, bounds: Span): Rows<unknown> {
  return {
    threshold: 0,
    raiseThreshold: () => undefined,
    get: (key) => (contains(bounds, key) ? stored.get(key) : undefined),
    scan: (span, visit) => {
      const keys = [...stored.keys()].filter((key) => contains(bounds, key) && contains(span, key)).sort();
      keys.every((key) => visit(key, stored.get(key)) !== false);
    },
    put: (key, row) => {
      if (!contains(bounds, key)) throw new RangeError("The key is outside the range.");
      stored.set(key, row);
    },
    delete: (key) => void stored.delete(key),
  };
}
