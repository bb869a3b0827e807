/**
 * Splits the bytes of one direction of a connection into protocol messages, and defines the interface of the decoders.
 */
import { plainText } from "../../runtime/text/message-text.ts";
import type { Advice } from "./advice.ts";
import type { Statement } from "./statement.ts";

/**
 * A decoded request. `text` is for display only. `statement` computes its reads and writes lazily, because a trace does
 * not need them.
 */
export type Request = {
  readonly text: string;
  readonly statement: () => Statement;
  /** Returns a more detailed text, for the trace. */
  readonly traced?: (scripts: Scripts) => string;
  readonly isUnacknowledged?: boolean;
  /** Identifies the request's transaction, in a protocol whose transactions are not tied to a connection. */
  readonly session?: string | undefined;
};

/** The Redis scripts that clients have sent in a run, by hash. `code` is null for a long script. */
export type Scripts = Map<string, { readonly label: string; readonly code: string | null }>;

export type Response = {
  readonly text: string;
  readonly traced?: (scripts: Scripts) => string;
  /** True if a transaction is open after this response. Undefined if the protocol does not report that. */
  readonly isInTransaction?: boolean | undefined;
  readonly error?: "conflict" | "duplicate" | "other" | undefined;
  /**
   * True if the response shows that another client holds a lock or has changed the data, although `error` is not
   * "conflict".
   */
  readonly isContended?: boolean;
  /** True if the server sent this message on its own initiative, not in response to a request. */
  readonly isPushed?: boolean;
};

/**
 * A decoded message as a trace shows it. `isMessage` marks a standalone message, which is not paired with a request or
 * response by order.
 */
export type Message = Pick<Request, "text" | "traced"> & {
  readonly isMessage?: boolean;
  /** The id of the call that the message belongs to, if several calls share one connection. */
  readonly stream?: number;
};

/**
 * Parses one protocol message at the start of `bytes`, and returns its length, or undefined while it is incomplete.
 * `value` is the request or response that the message completes, or "part" if more messages must follow.
 */
export type Parser<T> = (
  bytes: Buffer,
) => { readonly length: number; readonly value?: T | "part" | undefined } | undefined;

/**
 * How to make a statement fail as if it had timed out. `request` is sent in place of the statement, and `reply`
 * converts the server's response into the one that the client receives.
 */
export type Failure = {
  readonly request: Buffer;
  /** If set, `request` is sent before the statement instead of replacing it. */
  readonly isPrefix?: true;
  readonly reply: (received: Buffer) => Buffer | undefined;
};

/**
 * How to wrap a statement in its own transaction. `reply` reduces the replies to `begin`, the statement and `commit` to
 * the one reply that the client expects.
 */
export type Wrapping = Pick<Failure, "reply"> & { readonly begin: Buffer; readonly commit: Buffer };

/** The parsers of one connection. They may share state. */
export type Protocol = {
  readonly name: string;
  readonly request: Parser<Request>;
  readonly response: Parser<Response>;
  readonly failure?: Failure;
  readonly wrapping?: Wrapping;
  readonly advice?: Advice;
};

/**
 * The decoder of one wire protocol. Decoders must not import the guest runtime, because runs without guests load them
 * too.
 */
export type Decoder = {
  /** Returns the parsers for a new connection, or null if the client's first bytes are not of this protocol. */
  readonly open: (sent: Buffer) => Protocol | null;
  readonly shown: Shown;
};

/**
 * Rules by which reports interpret a protocol's decoded texts in a trace. Those texts may be truncated, so no verdict
 * depends on these rules.
 */
export type Shown = {
  readonly statement: (request: string) => Statement;
  /** Matches the data values in a request's text. By default, everything after the first two words counts as values. */
  readonly values?: RegExp;
  /** Matches the responses to a write that changed nothing. */
  readonly unchanged?: RegExp;
  /** Matches the requests that get no response. */
  readonly oneWay?: RegExp;
  /**
   * Given the texts of earlier requests, describes the objects that they declared and that a server restart loses, such
   * as non-durable queues. Returns "" if there are none.
   */
  readonly lostAtRestart?: (requests: readonly string[]) => string;
  /** Extracts the transaction from a request's text, in a protocol whose transactions are not tied to a connection. */
  readonly session?: (request: string) => { readonly id: string; readonly step: string } | undefined;
};

/** Maximum size of an incomplete message. Beyond it, decoding stops for that direction of the connection. */
const PENDING_BYTES_MAX = 1 << 20;
const TEXT_MAX = 2_000;

export class Reader<T extends { readonly text: string }> {
  readonly #parse: Parser<T>;
  readonly #bytesMax: number;
  #pending: Buffer | null = Buffer.alloc(0);
  #hasPart = false;
  #bug: string | undefined;

  constructor(parse: Parser<T>, bytesMax: number = PENDING_BYTES_MAX) {
    this.#parse = parse;
    this.#bytesMax = bytesMax;
  }

  get isBroken(): boolean {
    return this.#pending === null;
  }

  /** The error that ended the decoding, if it is a bug of the parser and not a violation of the protocol. */
  get bug(): string | undefined {
    return this.#bug;
  }

  /** True if part of a request or response has arrived, but not all of it. */
  get isMidway(): boolean {
    return this.#pending !== null && (this.#hasPart || this.#pending.length > 0);
  }

  /**
   * Consumes bytes, and returns the requests or responses that they complete. Never throws: after a protocol
   * violation, for which a parser throws RangeError, or after any other error, nothing more is decoded.
   */
  read(bytes: Uint8Array): T[] {
    if (this.#pending === null) return [];
    let rest = Buffer.concat([this.#pending, bytes]);
    const values: T[] = [];
    try {
      while (rest.length > 0) {
        const message = this.#parse(rest);
        if (message === undefined) break;
        if (!(message.length > 0)) throw new RangeError("a message has no length");
        const { value } = message;
        if (value !== undefined) this.#hasPart = value === "part";
        if (typeof value === "object") values.push({ ...value, text: oneLine(value.text) });
        rest = rest.subarray(message.length);
      }
      this.#pending = rest.length > this.#bytesMax ? null : rest;
    } catch (error) {
      if (!(error instanceof RangeError)) this.#bug = String(error);
      this.#pending = null;
    }
    return values;
  }
}

/**
 * Calls `decode`, and returns `fallback` if it throws. A protocol decoder runs inside the events of the host whose
 * traffic it traces, so an uncaught error would crash that host's program, but only in traced runs.
 */
export function decodedOr<T>(decode: () => T, fallback: T): T {
  try {
    return decode();
  } catch {
    return fallback;
  }
}

export function oneLine(text: string): string {
  let flat = text.replace(/\s+/g, " ").trim();
  // Elide long SELECT lists. The columns that an ORM lists would otherwise leave no room for the tables and the
  // condition.
  if (flat.length > TEXT_MAX)
    flat = flat.replace(/\b(SELECT) .*?( FROM\b|$)/gi, (whole, select, from) => (from ? `${select} …${from}` : whole));
  return flat.length > TEXT_MAX ? `${flat.slice(0, TEXT_MAX - 1)}…` : flat;
}

/** Returns the bytes as a string if they are plain text, and otherwise a placeholder with their size. */
export function readable(bytes: Buffer): string {
  return plainText(bytes) ?? `<${bytes.length} bytes>`;
}
