/** A minimal implementation of HTTP/1.1 for the scenario's clients, functions and socket observer. Bodies are ASCII. */
import type { HttpRequest, HttpResponse } from "../../checkers/gateway/record.ts";
import { bodyOf, headOf } from "../../servers/http/message.ts";
import type { Address, Connection, Host } from "../../sim/host.ts";
import { arrayOfBytes } from "../../systems/kit/byte-string.ts";

type Headers = HttpRequest["headers"];
type Message = { readonly start: readonly string[]; readonly headers: Headers; readonly body: string };
type Reader = (bytes: Uint8Array) => void;

function readMessages(onMessage: (message: Message) => void): Reader {
  let pending = Buffer.alloc(0);
  return (bytes) => {
    pending = Buffer.concat([pending, bytes]);
    for (let head = headOf(pending); head !== undefined; head = headOf(pending)) {
      const headers = Object.fromEntries(head.headers);
      const body = bodyOf(pending, head);
      if (body === undefined) return;
      pending = pending.subarray(body.end);
      onMessage({ start: head.first.split(" "), headers, body: body.bytes.toString("latin1") });
    }
  };
}

export function readRequests(onRequest: (request: HttpRequest) => void): Reader {
  return readMessages(({ start, headers, body }) => onRequest({ method: start[0]!, path: start[1]!, headers, body }));
}

export function readResponses(onResponse: (response: HttpResponse) => void): Reader {
  return readMessages(({ start, headers, body }) => onResponse({ status: Number(start[1]), headers, body }));
}

export function encode(start: string, headers: Headers, body: string): Uint8Array {
  const lines = Object.entries({ ...headers, "content-length": body.length }).map(([name, text]) => `${name}: ${text}`);
  return arrayOfBytes([start, ...lines, "", body].join("\r\n"));
}

/** Sends requests to one server, one at a time, over a persistent connection. It never retries a request. */
export class HttpClient {
  readonly #host: Host;
  readonly #to: Address;
  #connection: Connection | null = null;
  #settle: (response: HttpResponse | null) => void = () => {};

  constructor(host: Host, to: Address) {
    this.#host = host;
    this.#to = to;
  }

  /**
   * Sends a request and returns the response. Returns "unsent" if it could not connect, and "unanswered" if the server
   * may have received the request but no response arrived.
   */
  async send(request: HttpRequest, timeoutUs: number): Promise<HttpResponse | "unsent" | "unanswered"> {
    const connection = this.#connection ?? (await this.#connect(timeoutUs));
    if (connection === null) return "unsent";
    this.#connection = connection;
    const timer = this.#host.timers.after(timeoutUs, () => this.#drop(connection));
    const response = await new Promise<HttpResponse | null>((resolve) => {
      this.#settle = resolve;
      const { method, path, headers, body } = request;
      connection.write(encode(`${method} ${path} HTTP/1.1`, { host: this.#to.host, ...headers }, body));
    });
    timer.cancel();
    if (response?.headers["connection"] === "close") this.#drop(connection);
    return response ?? "unanswered";
  }

  #connect(timeoutUs: number): Promise<Connection | null> {
    const connected = this.#host.net.connect(
      this.#to,
      (connection) => ({
        onData: readResponses((response) => this.#settle(response)),
        onEnd: () => this.#drop(connection),
        onClose: () => this.#drop(connection),
      }),
      { timeoutUs },
    );
    return connected.catch(() => null);
  }

  #drop(connection: Connection): void {
    connection.close();
    if (this.#connection !== connection) return;
    this.#connection = null;
    this.#settle(null);
  }
}
