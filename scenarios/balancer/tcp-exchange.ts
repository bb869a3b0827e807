/**
 * The clients and backends on either side of the TCP proxy. In one exchange, a client sends a header and an upload, and
 * the backend sends a download. Every byte is derived from the exchange's id and its offset, so the receiver detects
 * lost, repeated and misdirected bytes.
 */
import type { ExchangeRecord, Side } from "../../checkers/balancer/proxy-record.ts";
import type { Outcome } from "../../run/scenario.ts";
import { type Address, type Connection, type ConnectionHandlers, type Host, NetError } from "../../sim/host.ts";
import { ByteReader, ByteWriter, concatenate } from "../../systems/kit/bytes.ts";
import { crc32 } from "../../systems/kit/checksum.ts";

/**
 * The ways in which a client and a backend can behave in one exchange:
 * - `after-end`: the backend responds once the client has ended its stream.
 * - `at-once`: both send at the same time, and the client ends after the backend.
 * - `silent`: the backend never responds, and the client leaves the connection open.
 * - `client-resets`, `backend-resets`: that side resets when it receives bytes.
 */
export const MODES = ["after-end", "at-once", "silent", "client-resets", "backend-resets"] as const;

export type Exchange = {
  readonly id: number;
  readonly mode: (typeof MODES)[number];
  readonly upBytes: number;
  readonly downBytes: number;
  /** How long the client stops reading after the first bytes arrive. `backendStallUs` is the same for the backend. */
  readonly clientStallUs: number;
  readonly backendStallUs: number;
};

const HEADER_BYTES = 24;
const EXCHANGE_US_MAX = 1_500_000;
/**
 * TCP keep-alive for clients and backends, whose sockets stay open if the proxy loses power or its reset is lost. The
 * wait is far longer than the proxy's idle timeout.
 */
const KEEP_ALIVE = { idleUs: 6_000_000, intervalUs: 1_000_000, probesMax: 5 };

function byteAt(stream: number, offset: number): number {
  return Math.imul(Math.imul(stream, 0x9e3779b1) ^ offset, 0x85ebca6b) >>> 24;
}

function streamOf(stream: number, length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  for (let i = 0; i < length; i++) bytes[i] = byteAt(stream, i);
  return bytes;
}

/** Checks the bytes of a stream against their expected values as they arrive. */
class Reader {
  readonly #host: Host;
  readonly #stream: number;
  readonly #length: number;
  #offset = 0;

  constructor(host: Host, stream: number, length: number) {
    this.#host = host;
    this.#stream = stream;
    this.#length = length;
  }

  get isComplete(): boolean {
    return this.#offset === this.#length;
  }

  /** Call when the connection closes. Reports the stream to the monitor if it is incomplete. */
  finish(id: number, side: Side): void {
    if (!this.isComplete) report(this.#host, { type: "short", id, side, bytes: this.#offset, dueBytes: this.#length });
  }

  take(bytes: Uint8Array): void {
    const stream = this.#stream;
    const offset = this.#offset;
    let isIntact = offset + bytes.length <= this.#length;
    for (let i = 0; i < bytes.length; i++) isIntact &&= bytes[i] === byteAt(stream, offset + i);
    this.#host.always(isIntact, "proxy-bytes-intact", () => ({ stream, offset }));
    this.#offset += bytes.length;
  }
}

function report(host: Host, record: ExchangeRecord): void {
  host.observe("proxy.exchange", () => record);
}

function stall(host: Host, connection: Connection, forUs: number): void {
  if (forUs === 0) return;
  connection.pause();
  host.timers.after(forUs, () => connection.resume());
}

function headerOf({ id, mode, upBytes, downBytes, backendStallUs }: Exchange): Uint8Array {
  const writer = new ByteWriter();
  for (const value of [id, MODES.indexOf(mode), upBytes, downBytes, backendStallUs]) writer.u32(value);
  const fields = writer.finish();
  const checksum = new ByteWriter();
  checksum.u32(crc32(fields));
  return concatenate([fields, checksum.finish()]);
}

/** Parses the header of an exchange. Returns null if its checksum is wrong. */
function readHeader(bytes: Uint8Array): Exchange | null {
  const reader = new ByteReader(bytes);
  const next = (): number => reader.u32("a field");
  const id = next();
  const mode = next();
  const upBytes = next();
  const downBytes = next();
  const backendStallUs = next();
  if (next() !== crc32(bytes.subarray(0, HEADER_BYTES - 4))) return null;
  return { id, mode: MODES[mode]!, upBytes, downBytes, backendStallUs, clientStallUs: 0 };
}

export function serveExchanges(host: Host, port: number): void {
  host.net.listen(port, (connection): ConnectionHandlers => {
    connection.setKeepAlive(KEEP_ALIVE);
    let head: Uint8Array = new Uint8Array(0);
    let known: { readonly exchange: Exchange; readonly upload: Reader } | null = null;
    const answer = ({ id, downBytes }: Exchange): void => {
      connection.write(streamOf(2 * id + 1, downBytes));
      connection.end();
    };
    return {
      onData: (bytes) => {
        if (known !== null) return known.upload.take(bytes);
        head = concatenate([head, bytes]);
        if (head.length < HEADER_BYTES) return;
        const exchange = readHeader(head);
        host.always(exchange !== null, "proxy-bytes-intact", () => ({ header: head.slice(0, HEADER_BYTES) }));
        if (exchange === null || exchange.mode === "backend-resets") return connection.reset();
        known = { exchange, upload: new Reader(host, 2 * exchange.id, exchange.upBytes) };
        known.upload.take(head.subarray(HEADER_BYTES));
        if (exchange.mode === "at-once" || exchange.mode === "client-resets") answer(exchange);
        stall(host, connection, exchange.backendStallUs);
      },
      onClose: () => known?.upload.finish(known.exchange.id, "backend"),
      onEnd: () => {
        if (known?.upload.isComplete !== true) connection.reset();
        else if (known.exchange.mode === "after-end") answer(known.exchange);
        // Reset a silent exchange after a delay. Keep-alive cannot end it, because the kernel of a killed proxy still
        // responds to probes.
        else if (known.exchange.mode === "silent") host.timers.after(KEEP_ALIVE.idleUs, () => connection.reset());
      },
    };
  });
}

/**
 * Runs one exchange through the proxy as a client. The outcome is `ok` if the whole download arrived and the connection
 * closed without an error.
 */
export function exchangeWith(host: Host, proxy: Address, exchange: Exchange): Promise<Outcome> {
  const { id, mode, upBytes, downBytes } = exchange;
  return new Promise((resolve) => {
    let giveUp = (): void => {};
    const timer = host.timers.after(EXCHANGE_US_MAX, () => {
      report(host, { type: "give-up", id });
      giveUp();
      resolve({ type: "info", error: "timeout" });
    });
    const settle = (outcome: Outcome): void => {
      timer.cancel();
      resolve(outcome);
    };
    const handlers = (connection: Connection): ConnectionHandlers => {
      giveUp = () => connection.reset();
      connection.setKeepAlive(KEEP_ALIVE);
      const download = new Reader(host, 2 * id + 1, downBytes);
      let isFirst = true;
      const from = `${connection.local.host}:${connection.local.port}`;
      const stallUs = exchange.clientStallUs + exchange.backendStallUs;
      if (mode === "after-end" || mode === "at-once") report(host, { type: "begin", id, from, stallUs });
      connection.write(concatenate([headerOf(exchange), streamOf(2 * id, upBytes)]));
      if (mode === "after-end") connection.end();
      if (mode === "silent") settle({ type: "info", error: "left open" });
      return {
        onData: (bytes) => {
          download.take(bytes);
          if (mode === "client-resets") connection.reset();
          else if (isFirst) stall(host, connection, exchange.clientStallUs);
          isFirst = false;
        },
        onEnd: () => connection.end(),
        onClose: (error) => {
          download.finish(id, "client");
          const isOk = error === null && download.isComplete;
          settle(isOk ? { type: "ok" } : { type: "info", error: error?.code ?? "truncated" });
        },
      };
    };
    const onStart = (cancel: () => void): void => {
      giveUp = cancel;
    };
    host.net.connect(proxy, handlers, { timeoutUs: 300_000, onStart }).catch((error: unknown) => {
      if (!(error instanceof NetError)) throw error;
      settle({ type: "fail", error: error.code });
    });
  });
}
