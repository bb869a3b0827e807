/**
 * The HTTP listener of a server, with TLS, size limits, timeouts, and JSON requests and responses. See
 * docs/systems/serve.md.
 */
import * as http from "node:http";
import * as https from "node:https";
import type { AddressInfo } from "node:net";
import { portError } from "../../../runtime/real/bind.ts";
import type { Address } from "../../../sim/host.ts";
import { dispatch, HttpError, type Route } from "./routes.ts";
import { type HostNames, refuseWebPages } from "./web-pages.ts";

/**
 * The server's certificate and key, as PEM text. If `ca` is not null, clients need a certificate from that authority.
 */
export type HttpTls = { readonly cert: string; readonly key: string; readonly ca: string | null };

export type OpenServer = {
  /** The server's URL, including the port that it has bound. */
  readonly url: string;
  /**
   * Stops accepting connections. Resolves when the pending requests have completed, or after `withinMs`, when it closes
   * the remaining connections.
   */
  close(withinMs: number): Promise<void>;
};

export type HttpListener = OpenServer & {
  /**
   * Starts serving the routes. Until then, every request gets status 503. `onError` is called for unexpected errors of
   * handlers.
   */
  serve(routes: readonly Route[], onError: (error: unknown) => void): void;
};

const BODY_BYTES_MAX = 1 << 20;
const CONNECTIONS_MAX = 1_024;
/** Timeout for each of three steps: the TLS handshake, receiving a whole request, and running its handler. */
const STEP_MS = 5_000;
/**
 * Added to the handler's timeout to give the idle timeout of a connection. That timeout closes, for example, a
 * connection whose client does not read.
 */
const IDLE_MS = 10_000;

/** Opens the HTTP port of a JSON server. Rejects with StartError if the address cannot be bound. */
export async function listenHttp(address: Address, tls: HttpTls | null, names: HostNames): Promise<HttpListener> {
  let served: { readonly routes: readonly Route[]; readonly onError: (error: unknown) => void } | null = null;
  let isClosing = false;
  const { url, close } = await openServer(address, tls, STEP_MS, async (request, response) => {
    let status = 200;
    let text: string;
    try {
      refuseWebPages(request, names);
      const body = await readBody(request);
      if (served === null) throw new HttpError(503, "The server is starting.");
      text = JSON.stringify(await inTime(dispatch(served.routes, request.method!, request.url!, body)));
    } catch (error) {
      if (!(error instanceof HttpError)) served?.onError(error);
      status = error instanceof HttpError ? error.status : 500;
      text = JSON.stringify({ error: error instanceof HttpError ? error.message : "Internal error; see the log." });
    }
    if (isClosing) response.setHeader("connection", "close");
    response.statusCode = status;
    response.setHeader("content-type", "application/json").end(`${text}\n`);
  });
  return {
    url,
    serve: (routes, onError) => {
      served = { routes, onError };
    },
    close: (withinMs) => {
      isClosing = true;
      return close(withinMs);
    },
  };
}

/**
 * Opens an HTTP or HTTPS server with a connection limit and timeouts. `handlerMs` is the longest time that `handler`
 * may take to respond.
 */
export async function openServer(
  { host, port }: Address,
  tls: HttpTls | null,
  handlerMs: number,
  handler: http.RequestListener,
): Promise<OpenServer> {
  const server = createServer(tls).on("request", handler);
  server.maxConnections = CONNECTIONS_MAX;
  server.setTimeout(handlerMs + IDLE_MS);
  await new Promise<void>((resolve, reject) => {
    // Keep the error listener after the start, so that a failed `accept` does not end the process.
    server.on("error", (error) => reject(portError("TCP", host, port, error))).listen(port, host, resolve);
  });
  return {
    url: `${tls === null ? "http" : "https"}://${host}:${(server.address() as AddressInfo).port}`,
    close: (withinMs) =>
      new Promise((resolve) => {
        const done = (): void => {
          clearTimeout(timer);
          server.closeAllConnections();
          resolve();
        };
        const timer = setTimeout(done, withinMs);
        server.close(done);
      }),
  };
}

function createServer(tls: HttpTls | null): http.Server {
  const limits = { headersTimeout: STEP_MS, requestTimeout: STEP_MS, connectionsCheckingInterval: 1_000 };
  if (tls === null) return http.createServer(limits);
  const { cert, key, ca } = tls;
  const clients = ca === null ? {} : { ca, requestCert: true, rejectUnauthorized: true };
  return https.createServer({ ...limits, cert, key, ...clients, handshakeTimeout: STEP_MS });
}

/**
 * Reads a request's body, and rejects with status 413 if it exceeds `bytesMax`. The rest of such a body is still read
 * and discarded, so that the client can receive the response.
 */
export function readBytes(request: http.IncomingMessage, bytesMax: number): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let length = 0;
    request.on("data", (chunk: Buffer) => {
      length += chunk.length;
      if (length <= bytesMax) chunks.push(chunk);
      else reject(new HttpError(413, `The body is larger than ${bytesMax} bytes.`));
    });
    request.on("end", () => resolve(Buffer.concat(chunks)));
    request.on("error", () => reject(new HttpError(400, "The request is incomplete.")));
  });
}

async function readBody(request: http.IncomingMessage): Promise<unknown> {
  const bytes = await readBytes(request, BODY_BYTES_MAX);
  try {
    return bytes.length === 0 ? undefined : JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(bytes));
  } catch {
    throw new HttpError(400, "The body is not JSON in UTF-8.");
  }
}

function inTime(result: unknown): unknown {
  if (!(result instanceof Promise)) return result;
  return new Promise((resolve, reject) => {
    const late = (): void =>
      reject(new HttpError(504, "The update was not confirmed in time. It may still take effect."));
    const timer = setTimeout(late, STEP_MS);
    result.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}
