/** A client that sends single protocol messages, and describes each reply in one line. */
import { concatenate } from "../../kit/bytes.ts";
import { type Message, MessageReader } from "./input.ts";
import { Output } from "./output.ts";

type Value = string | null | Uint8Array;

export function message(type: string, write: (output: Output) => unknown = () => {}): Uint8Array {
  const output = new Output().begin(type || "?");
  write(output);
  output.end();
  return output.take().subarray(type === "" ? 1 : 0);
}

function list<T>(output: Output, items: readonly T[], write: (item: T) => unknown): void {
  output.i16(items.length);
  for (const item of items) write(item);
}

export const startup = (parameters: object = {}, version = 3 << 16): Uint8Array =>
  message("", (output) => {
    output.i32(version);
    for (const text of [...Object.entries({ user: "postgres", ...parameters }).flat(), ""]) output.text(text);
  });
export const cancelRequest = (id: number, secret: number): Uint8Array =>
  message("", (output) => output.i32(80_877_102).i32(id).i32(secret));
export const query = (sql: string): Uint8Array => message("Q", (output) => output.text(sql));
export const parse = (name: string, sql: string, oids: readonly number[] = []): Uint8Array =>
  message("P", (output) => list(output.text(name).text(sql), oids, (oid) => output.i32(oid)));
export const describe = (kind: string, name: string): Uint8Array =>
  message("D", (output) => output.letter(kind).text(name));
export const close = (kind: string, name: string): Uint8Array =>
  message("C", (output) => output.letter(kind).text(name));
export const execute = (portal = "", rowsMax = 0): Uint8Array =>
  message("E", (output) => output.text(portal).i32(rowsMax));
export const sync = (): Uint8Array => message("S");

/** An array is a binary value. */
export const bind = (portal: string, name: string, values: readonly Value[] = [], formats: number[] = []): Uint8Array =>
  message("B", (output) => {
    list(output.text(portal).text(name), values, (value) => output.i16(Number(value instanceof Uint8Array)));
    list(output, values, (value) => {
      const bytes = typeof value === "string" ? new TextEncoder().encode(value) : value;
      output.i32(bytes?.length ?? -1);
      for (const byte of bytes ?? []) output.letter(String.fromCharCode(byte));
    });
    list(output, formats, (format) => output.i16(format));
  });

/** Parse, Bind and Execute of the unnamed statement. */
export const run = (sql: string, values: readonly Value[] = []): Uint8Array =>
  concatenate([parse("", sql), bind("", "", values), execute()]);

const shown = (bytes: Uint8Array | null): string =>
  bytes === null ? "null" : Array.from(bytes, (b) => (b >= 32 && b < 127 ? String.fromCharCode(b) : `<${b}>`)).join("");

function report(reply: Message): string {
  const fields = new Map<string, string>();
  for (let field = reply.letter(); field !== "\0"; field = reply.letter()) fields.set(field, reply.text());
  return `${fields.get("V")} ${fields.get("C")}`;
}

/** Without the table's OID, which differs between servers. */
function column(reply: Message): string {
  const [name, , attribute] = [reply.text(), reply.i32(), reply.u16()];
  return [name, attribute, reply.i32(), reply.u16(), reply.i32(), reply.u16()].join(":");
}

const DETAILS: { readonly [type: string]: (reply: Message) => string } = {
  C: (reply) => reply.text(),
  D: (reply) => reply.list(() => shown(reply.value())).join(),
  E: report,
  K: (reply) => `${reply.i32()} ${reply.i32()}`,
  N: report,
  S: (reply) => `${reply.text()}=${reply.text()}`,
  T: (reply) => reply.list(() => column(reply)).join(),
  t: (reply) => reply.list(() => reply.i32()).join(),
};

export class RawClient {
  readonly #write: (bytes: Uint8Array) => unknown;
  readonly #reader = new MessageReader();
  #wake = (): void => {};
  #isClosed = false;

  constructor(write: (bytes: Uint8Array) => unknown) {
    this.#write = write;
  }

  /** Null means that the server has closed the connection. */
  receive(bytes: Uint8Array | null): void {
    if (bytes === null) this.#isClosed = true;
    else this.#reader.push(bytes);
    this.#wake();
  }

  /** Sends messages at once, and returns the replies up to the last ReadyForQuery that they ask for, or "closed". */
  async ask(...messages: readonly Uint8Array[]): Promise<string[]> {
    if (messages.length > 0) this.#write(concatenate(messages));
    const replies: string[] = [];
    const asking = messages.filter(([type]) => "QS".includes(String.fromCharCode(type!)));
    for (let left = Math.max(1, asking.length); left > 0; ) {
      const reply = this.#reader.take(true, Infinity);
      if (reply === null && this.#isClosed) return [...replies, "closed"];
      if (reply === null) await new Promise<void>((resolve) => (this.#wake = resolve));
      else replies.push(`${reply.type} ${DETAILS[reply.type]?.(reply) ?? shown(reply.rest())}`.trim());
      if (reply?.type === "Z") left -= 1;
    }
    return replies;
  }
}
