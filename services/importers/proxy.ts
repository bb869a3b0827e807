/**
 * A reverse proxy that records the requests of a browser. The application sees only its own address (localhost and its
 * port, as in flows), and the browser sees only the proxy's. The proxy rewrites the address in URLs, headers and text
 * bodies.
 */
import { randomInt } from "node:crypto";
import { once } from "node:events";
import * as http from "node:http";
import type { AddressInfo, Socket } from "node:net";
import { type Duplex, Readable, type Transform } from "node:stream";
import { buffer } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { setTimeout as delay } from "node:timers/promises";
import { createBrotliDecompress, createUnzip } from "node:zlib";
import { UsageError } from "../../runtime/command/errors.ts";
import type { Exchange } from "./links.ts";
import type { HeaderList } from "./recorder/log.ts";
import { Omissions } from "./requests.ts";

export type ProxyOptions = {
  /**
   * The application. `writes` returns the number of messages so far that may have written to a server, such as its
   * database.
   */
  readonly target: { connect(): Promise<Socket>; readonly port: number; readonly writes?: () => number };
  readonly port?: number | undefined;
  /**
   * If true, the proxy strips the session cookies that the browser already has, because a replayed flow could not
   * obtain them.
   */
  readonly startsLoggedOut?: boolean;
  readonly onExchange?: (exchange: Exchange) => void;
};

const REQUEST_BYTES_MAX = 256 << 10;
const RESPONSE_BYTES_MAX = 8 << 20;
const TOTAL_BYTES_MAX = 256 << 20;
const HEADER_BYTES_MAX = 256 << 10;
const WORD_CHARS_MAX = 200;
const CLOSE_MS_MAX = 3_000;
const PORT_ATTEMPTS_MAX = 20;
const TEXT_TYPE = /^$|^text\/|json|[/+]xml|javascript/i;
const ASSET_TYPE = /^(?:image|font|audio|video)\/|css|event-stream/i;
const HOP_HEADER = /^(?:connection|keep-alive|expect|accept-encoding)$/;
const DECODERS = new Map<unknown, () => Transform>([
  ["gzip", createUnzip],
  ["deflate", createUnzip],
  ["br", createBrotliDecompress],
]);

export class RecordingProxy {
  /** The recorded requests and responses, in the order in which the responses began. */
  readonly exchanges: Exchange[] = [];
  readonly omissions: Omissions = new Omissions();
  readonly #options: ProxyOptions;
  readonly #server: http.Server = http.createServer({ maxHeaderSize: HEADER_BYTES_MAX });
  readonly #sockets: Set<Duplex> = new Set();
  readonly #writes: Map<http.IncomingMessage, Promise<void>> = new Map();
  readonly #scripts: Set<string> = new Set();
  #oldCookies: Set<string> | undefined;
  #port: number = 0;
  #bytes: number = 0;

  constructor(options: ProxyOptions) {
    this.#options = options;
    this.#server.on("connection", (socket) => this.#own(socket));
    this.#server.on("upgrade", (request, socket, head) =>
      this.#tunnel(request, socket, head).catch(() => socket.destroy()),
    );
    this.#server.on("request", (request, response) => {
      const done = this.#forward(request, response).catch((error: Error) => {
        if (response.headersSent) return void response.destroy();
        this.omissions.add("that got no response", `${request.method} ${request.url}`);
        response
          .writeHead(502, { "content-type": "text/plain" })
          .end(`The application did not respond: ${error.message}`);
      });
      if (request.method !== "GET") this.#writes.set(request, done);
      void done.then(() => this.#writes.delete(request));
    });
  }

  /** Starts listening, and returns the proxy's URL. Throws UsageError if the port is taken. */
  async listen(): Promise<string> {
    const { port, target } = this.#options;
    for (let attempt = 1; !this.#server.listening; attempt++) {
      // Prefer a port with as many digits as the application's. Rewriting then preserves the length of texts, which
      // some formats encode.
      const chosen = port ?? (target.port < 10_000 ? randomInt(7_000, 10_000) : 0);
      await once(this.#server.listen(chosen, "127.0.0.1"), "listening").catch(({ code }) => {
        if (port !== undefined || attempt === PORT_ATTEMPTS_MAX)
          throw new UsageError(`cannot listen on 127.0.0.1:${chosen}: ${code}. Choose another port.`);
      });
    }
    this.#port = (this.#server.address() as AddressInfo).port;
    return `http://127.0.0.1:${this.#port}`;
  }

  /** Stops the proxy, after waiting up to `CLOSE_MS_MAX` for write requests that are in progress. */
  async close(): Promise<void> {
    this.#server.close();
    await Promise.race([Promise.all(this.#writes.values()), delay(CLOSE_MS_MAX, null, { ref: false })]);
    for (const { method, url } of this.#writes.keys()) this.omissions.add("that had not finished", `${method} ${url}`);
    for (const socket of this.#sockets) socket.destroy();
  }

  async #forward(request: http.IncomingMessage, response: http.ServerResponse): Promise<void> {
    const method = request.method!;
    const target = this.#inward(request.url!);
    // Also drop conditional headers, because a 304 response would hide the page from which later requests take their
    // values.
    const isDropped = (name: string): boolean =>
      HOP_HEADER.test(name) || (method === "GET" && /^if-(?:none-match|modified-since)$/.test(name));
    const headers = Object.fromEntries(this.#headersOf(request).filter(([name]) => !isDropped(name)));
    let source: Readable = request;
    if (Number(headers["content-length"]) <= REQUEST_BYTES_MAX && !headers["content-encoding"]) {
      const whole = Buffer.from(this.#inward((await buffer(request)).toString("latin1")), "latin1");
      [source, headers["content-length"]] = [Readable.from([whole]), String(whole.length)];
    }
    const socket = this.#own(await this.#options.target.connect());
    const writes = this.#options.target.writes?.();
    const upstream = http.request({
      method,
      path: target,
      headers,
      maxHeaderSize: HEADER_BYTES_MAX,
      createConnection: () => socket,
    });
    upstream.on("socket", () => socket.resume()).on("error", () => socket.destroy());
    const chunks: Buffer[] = [];
    let size = 0;
    source.on("error", (error) => upstream.destroy(error)).pipe(upstream);
    source.on("data", (chunk: Buffer) => {
      size += chunk.length;
      if (size <= REQUEST_BYTES_MAX) chunks.push(chunk);
    });
    const [reply] = (await once(upstream, "response")) as [http.IncomingMessage];
    response.on("close", () => socket.destroy());
    for (const line of reply.headers["set-cookie"] ?? []) this.#oldCookies?.delete(line.split(";")[0]!);
    const bytes = Buffer.concat(chunks);
    const isWhole = size === bytes.length && !headers["content-encoding"];
    await this.#respond(reply, response, {
      ...{ method, target, headers: Object.entries(headers), status: reply.statusCode! },
      ...(this.#options.target.writes?.() !== writes && { hasWritten: true }),
      ...(isWhole ? { body: String(bytes), bytes } : { body: null }),
    });
  }

  async #respond(
    reply: http.IncomingMessage,
    response: http.ServerResponse,
    sent: Omit<Exchange, "response">,
  ): Promise<void> {
    const { method, target, status } = sent;
    const { "content-type": type = "", "content-encoding": encoding = "identity" } = reply.headers;
    const hasText = TEXT_TYPE.test(type) && method !== "HEAD" && ![204, 206, 304].includes(status);
    const decoder = hasText ? DECODERS.get(encoding)?.() : undefined;
    const isReadable = hasText && (decoder !== undefined || encoding === "identity");
    const kept = { headers: listOf(reply), text: "" };
    const isAsset = method === "GET" && (ASSET_TYPE.test(type) || this.#scripts.has(target));
    const isKept = !isAsset && this.#bytes < TOTAL_BYTES_MAX;
    const omit = (reason: string): void => this.omissions.add(reason, `${method} ${target}`);
    if (isKept) {
      if (/\.m?[jt]sx?(?:\?|$)/.test(target) && !sent.headers.some(([name]) => name.startsWith("x-")))
        this.#scripts.add(target);
      if (hasText && !isReadable) omit("as a source of values, because of an unknown compression");
      this.#bytes += JSON.stringify([target, sent.headers, sent.body, kept]).length;
      this.exchanges.push({ ...sent, response: kept });
      this.#options.onExchange?.(this.exchanges.at(-1)!);
    } else if (!isAsset) omit(`after the first ${TOTAL_BYTES_MAX >> 20} MiB`);
    const outward = (text: string): string => withHost(text, this.#options.target.port, `127.0.0.1:${this.#port}`);
    const dropped = isReadable ? /^(?:transfer-encoding|content-(?:length|encoding))$/ : /^transfer-encoding$/;
    const headers = kept.headers
      .filter(([name]) => !HOP_HEADER.test(name) && !dropped.test(name))
      .flatMap(([name, value]) => [
        name,
        name === "set-cookie" ? value.replace(/;\s*domain=[^;]*/i, "") : outward(value),
      ]);
    response.writeHead(status, headers).flushHeaders();
    if (!isReadable) return pipeline(reply, response);
    const utf8 = new TextDecoder();
    const keep = (chunk: Buffer): void => {
      if (!isKept || kept.text.length > RESPONSE_BYTES_MAX) return;
      kept.text += utf8.decode(chunk, { stream: true });
      this.#bytes += chunk.length;
      if (kept.text.length > RESPONSE_BYTES_MAX)
        omit(`beyond the first ${RESPONSE_BYTES_MAX >> 20} MiB of the response`);
    };
    async function* rewritten(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
      let rest = "";
      for await (const chunk of chunks) {
        keep(chunk);
        const text = rest + chunk.toString("latin1");
        // Hold back the last word until the next chunk, because it may be the first part of an address to rewrite.
        rest = /[\w.:%]*$/.exec(text.slice(-WORD_CHARS_MAX))![0];
        yield Buffer.from(outward(text.slice(0, text.length - rest.length)), "latin1");
      }
      yield Buffer.from(outward(rest), "latin1");
    }
    await (decoder ? pipeline(reply, decoder, rewritten, response) : pipeline(reply, rewritten, response));
  }

  async #tunnel(request: http.IncomingMessage, client: Duplex, head: Buffer): Promise<void> {
    this.omissions.add("for a WebSocket, whose messages are not recorded", `${request.method} ${request.url}`);
    const socket = this.#own(await this.#options.target.connect());
    const lines = this.#headersOf(request).map(([name, value]) => `${name}: ${value}\r\n`);
    socket.write(
      `${request.method} ${request.url} HTTP/1.1\r\n${lines.join("")}\r\n${head.toString("latin1")}`,
      "latin1",
    );
    await Promise.all([pipeline(client, socket), pipeline(socket, client)]);
  }

  #headersOf(request: http.IncomingMessage): HeaderList {
    const cookies = request.headers.cookie?.split(/; */) ?? [];
    this.#oldCookies ??= new Set(this.#options.startsLoggedOut ? cookies.filter((pair) => /=.{16}/.test(pair)) : []);
    const cookie = cookies.filter((pair) => !this.#oldCookies!.has(pair)).join("; ");
    return listOf(request)
      .map(([name, value]) => [name, name === "cookie" ? cookie : this.#inward(value)] as const)
      .filter(([name]) => name !== "cookie" || cookie !== "");
  }

  #inward(text: string): string {
    return withHost(text, this.#port, `localhost:${this.#options.target.port}`);
  }

  #own(socket: Socket): Socket {
    this.#sockets.add(socket);
    return socket.on("error", () => socket.destroy()).on("close", () => this.#sockets.delete(socket));
  }
}

/** Replaces each loopback address with port `port` by `host`, also where it is URL-encoded. */
function withHost(text: string, port: number, host: string): string {
  const pattern = new RegExp(`(?:localhost|127\\.0\\.0\\.1|0\\.0\\.0\\.0)(:|%3A)${port}(?!\\d)`, "gi");
  return text.replace(pattern, (_, colon: string) => host.replace(":", colon));
}

function listOf({ headers }: http.IncomingMessage): HeaderList {
  return Object.entries(headers).flatMap(([name, values = []]) => [values].flat().map((each) => [name, each] as const));
}
