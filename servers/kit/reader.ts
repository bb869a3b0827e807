/** The bytes of one direction of a connection, cut into the messages of its protocol. */
import { plainText } from "../../runtime/text/message-text.ts";
import type { Advice } from "./advice.ts";
import type { Statement } from "./statement.ts";

/** `text` is for display only. `statement` is lazy, since a trace needs none. */
export type Request = {
  readonly text: string;
  readonly statement: () => Statement;
  /** A text that says more, for a trace. */
  readonly traced?: (scripts: Scripts) => string;
  readonly isUnacknowledged?: boolean;
  /** Names its transaction, if that belongs to no connection. */
  readonly session?: string | undefined;
};

/** The scripts that a run has sent, by their hash. `code` is null for a long one. */
export type Scripts = Map<string, { readonly label: string; readonly code: string | null }>;

export type Response = {
  readonly text: string;
  readonly traced?: (scripts: Scripts) => string;
  /** Whether a transaction is open afterwards. Undefined if the server does not say. */
  readonly isInTransaction?: boolean | undefined;
  readonly error?: "conflict" | "duplicate" | "other" | undefined;
  /** Other work holds a lock or has changed the data, in a way that `error` does not count as a conflict. */
  readonly isContended?: boolean;
  /** It responds to no request. */
  readonly isPushed?: boolean;
};

/** What a trace shows. With `isMessage`, it is no request or response that is matched by its order. */
export type Message = Pick<Request, "text" | "traced"> & {
  readonly isMessage?: boolean;
  /** Names its call, where calls share a connection. */
  readonly stream?: number;
};

/**
 * Takes one message from the start of `bytes`; undefined while it is incomplete. It may complete a request or a
 * response, or be a part of one.
 */
export type Parser<T> = (
  bytes: Buffer,
) => { readonly length: number; readonly value?: T | "part" | undefined } | undefined;

/** How to make a statement fail as its timeout would: `request` replaces it, and `reply` what the server answers. */
export type Failure = {
  readonly request: Buffer;
  /** The statement itself follows `request`. */
  readonly isPrefix?: true;
  readonly reply: (received: Buffer) => Buffer | undefined;
};

/** How to run a statement in a transaction of its own. `reply` makes the three replies into that of the statement. */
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

/** A wire protocol. Every run loads the decoders, so they import nothing of guests. */
export type Decoder = {
  /** Null unless these are the first bytes of one of its clients. */
  readonly open: (sent: Buffer) => Protocol | null;
  readonly shown: Shown;
};

/** How reports read the texts in a trace. Those may be cut, so no verdict depends on this. */
export type Shown = {
  readonly statement: (request: string) => Statement;
  /** Matches the values in a request. Default: all but its first two words. */
  readonly values?: RegExp;
  /** Matches the responses to a write that changed nothing. */
  readonly unchanged?: RegExp;
  /** Matches the requests that get no response. */
  readonly oneWay?: RegExp;
  /** The transaction of a request, if that belongs to no connection. */
  readonly session?: (request: string) => { readonly id: string; readonly step: string } | undefined;
};

/** A message that grows beyond this ends the decoding of its direction. */
const PENDING_BYTES_MAX = 1 << 20;
const TEXT_MAX = 2_000;

export class Reader<T extends { readonly text: string }> {
  readonly #parse: Parser<T>;
  readonly #bytesMax: number;
  #pending: Buffer | null = Buffer.alloc(0);
  #hasPart = false;

  constructor(parse: Parser<T>, bytesMax: number = PENDING_BYTES_MAX) {
    this.#parse = parse;
    this.#bytesMax = bytesMax;
  }

  get isBroken(): boolean {
    return this.#pending === null;
  }

  /** Whether a request or a response has begun, and is not complete. */
  get isMidway(): boolean {
    return this.#pending !== null && (this.#hasPart || this.#pending.length > 0);
  }

  /** What these bytes complete. Bytes that break the protocol end the decoding. */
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
      if (!(error instanceof RangeError)) throw error;
      this.#pending = null;
    }
    return values;
  }
}

export function oneLine(text: string): string {
  let flat = text.replace(/\s+/g, " ").trim();
  // The columns that an ORM lists would leave no room for the tables and the condition.
  if (flat.length > TEXT_MAX)
    flat = flat.replace(/\b(SELECT) .*?( FROM\b|$)/gi, (whole, select, from) => (from ? `${select} …${from}` : whole));
  return flat.length > TEXT_MAX ? `${flat.slice(0, TEXT_MAX - 1)}…` : flat;
}

/** Text as it is; anything else by its size. */
export function readable(bytes: Buffer): string {
  return plainText(bytes) ?? `<${bytes.length} bytes>`;
}
