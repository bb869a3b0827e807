/**
 * A minimal Postgres client for the SQL workloads. It is cheaper to simulate than `pg` as a guest, and needs no
 * package.
 */
import type { Host, Connection as Socket } from "../../sim/host.ts";
import { arrayOfBytes, bytesOfArray } from "../../systems/kit/byte-string.ts";
import { type Connection, EMPTY, LOST, type Parameter, PORT, type Reply, type Row } from "./driver.ts";

const PROTOCOL_3 = 196_608;
const CANCEL_REQUEST = 80_877_102;

const int16 = (n: number): string => String.fromCharCode((n >> 8) & 255, n & 255);
const int32 = (n: number): string => int16(n >> 16) + int16(n);
const int32At = (text: string, at: number): number =>
  (text.charCodeAt(at) << 24) |
  (text.charCodeAt(at + 1) << 16) |
  (text.charCodeAt(at + 2) << 8) |
  text.charCodeAt(at + 3);
const message = (type: string, body: string): string => type + int32(body.length + 4) + body;

export class PlainConnection implements Connection {
  readonly #host: Host;
  readonly #server: string;
  readonly #started: Promise<Reply>;
  /** Maps the SQL text of each prepared statement to the statement's name. */
  readonly #names = new Map<string, string>();
  #socket: Socket | null = null;
  #isClosed = false;
  #cancelKey = "";
  #input = "";
  #text = "";
  #columns: string[] = [];
  #rows: Row[] = [];
  #reply: Reply = EMPTY;
  #settle: (reply: Reply) => void = () => {};

  constructor(host: Host, server: string) {
    this.#host = host;
    this.#server = server;
    const close = (): void => this.close();
    const handlers = { onData: (bytes: Uint8Array) => this.#receive(bytes), onEnd: close, onClose: close };
    const start = (socket: Socket): Promise<Reply> => {
      this.#socket = socket;
      return this.#send(message("", `${int32(PROTOCOL_3)}user\0postgres\0\0`));
    };
    this.#started = host.net.connect({ host: server, port: PORT }, () => handlers).then(start, () => LOST);
  }

  async query(text: string, values: readonly Parameter[]): Promise<Reply> {
    const started = await this.#started;
    if (started.code !== null) return started;
    if (values.length === 0) return this.#send(message("Q", `${text}\0`));
    this.#text = text;
    const name = this.#names.get(text) ?? `s${this.#names.size}`;
    const parse = this.#names.has(text) ? "" : message("P", `${name}\0${text}\0${int16(0)}`);
    const bound = values.map((value) => int32(`${value}`.length) + value).join("");
    const bind = message("B", `\0${name}\0${int16(0)}${int16(values.length)}${bound}${int16(0)}`);
    return this.#send(parse + bind + message("D", "P\0") + message("E", `\0${int32(0)}`) + message("S", ""));
  }

  cancel(): void {
    const request = (socket: Socket): void => {
      socket.write(arrayOfBytes(message("", int32(CANCEL_REQUEST) + this.#cancelKey)));
      socket.end();
    };
    this.#host.net.connect({ host: this.#server, port: PORT }, () => ({ onData: () => {} })).then(request, () => {});
  }

  close(): void {
    this.#isClosed = true;
    this.#socket?.close();
    this.#settle(this.#reply.code === null ? LOST : this.#reply);
  }

  #send(bytes: string): Promise<Reply> {
    return new Promise((resolve) => {
      this.#settle = resolve;
      if (this.#isClosed) this.close();
      else this.#socket!.write(arrayOfBytes(bytes));
    });
  }

  #receive(bytes: Uint8Array): void {
    this.#input += bytesOfArray(bytes);
    while (this.#input.length >= 5 && this.#input.length > int32At(this.#input, 1)) {
      const end = 1 + int32At(this.#input, 1);
      this.#take(this.#input[0]!, this.#input.slice(5, end));
      this.#input = this.#input.slice(end);
    }
  }

  #take(type: string, body: string): void {
    if (type === "K") this.#cancelKey = body;
    if (type === "1") this.#names.set(this.#text, `s${this.#names.size}`);
    if (type === "T") this.#columns = columnsOf(body);
    if (type === "D") this.#rows.push(rowOf(body, this.#columns));
    if (type === "C") {
      const words = body.slice(0, -1).split(" ");
      this.#reply = { ...EMPTY, rows: this.#rows.splice(0), command: words[0]!, count: Number(words.at(-1)) || 0 };
    }
    if (type === "E") {
      const fields = new Map(body.split("\0").map((field) => [field[0], field.slice(1)]));
      this.#reply = { ...EMPTY, code: fields.get("C") ?? "", message: fields.get("M") ?? "" };
    }
    if (type !== "Z") return;
    this.#settle(this.#reply);
    this.#reply = EMPTY;
    this.#rows = [];
  }
}

function columnsOf(body: string): string[] {
  const columns: string[] = [];
  // In a RowDescription message, each column name is followed by a NUL and 18 bytes of metadata, which are skipped.
  for (let at = 2; at < body.length; at = body.indexOf("\0", at) + 19)
    columns.push(body.slice(at, body.indexOf("\0", at)));
  return columns;
}

function rowOf(body: string, columns: readonly string[]): Row {
  const row: { [column: string]: string | null } = {};
  let at = 2;
  for (const column of columns) {
    const length = int32At(body, at);
    at += 4 + Math.max(0, length);
    row[column] = length < 0 ? null : body.slice(at - length, at);
  }
  return row;
}
