/** The bytes of one direction of a connection, cut into the messages of its protocol. */

/** Takes one message from the start of `bytes`; undefined while it is incomplete. It may complete a text. */
export type Parser = (bytes: Buffer) => { readonly length: number; readonly text?: string } | undefined;

/** The parsers of one connection. They may share state. */
export type Protocol = { readonly name: string; readonly request: Parser; readonly response: Parser };

/** A message that grows beyond this ends the decoding of its direction. */
const PENDING_BYTES_MAX = 1 << 20;
const TEXT_MAX = 2_000;

export class Reader {
  readonly #parse: Parser;
  #pending: Buffer | null = Buffer.alloc(0);

  constructor(parse: Parser) {
    this.#parse = parse;
  }

  /** The texts of the messages that these bytes complete. Bytes that break the protocol end the decoding. */
  read(bytes: Uint8Array): string[] {
    if (this.#pending === null) return [];
    let rest = Buffer.concat([this.#pending, bytes]);
    const texts: string[] = [];
    try {
      while (rest.length > 0) {
        const message = this.#parse(rest);
        if (message === undefined) break;
        if (!(message.length > 0)) throw new RangeError("a message has no length");
        if (message.text !== undefined) texts.push(oneLine(message.text));
        rest = rest.subarray(message.length);
      }
      this.#pending = rest.length > PENDING_BYTES_MAX ? null : rest;
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      this.#pending = null;
    }
    return texts;
  }
}

function oneLine(text: string): string {
  const flat = text.replace(/\s+/g, " ").trim();
  return flat.length > TEXT_MAX ? `${flat.slice(0, TEXT_MAX - 1)}…` : flat;
}

/** Text as it is; anything else by its size. */
export function readable(bytes: Buffer): string {
  const text = bytes.toString();
  return /[^\P{Cc}\t\r\n]|\ufffd/u.test(text) ? `<${bytes.length} bytes>` : text;
}
