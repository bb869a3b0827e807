/**
 * Records the requests that Node's HTTP servers receive, including those from supertest, and the requests of
 * `fastify.inject`, which bypass the server.
 */
import { subscribe } from "node:diagnostics_channel";
import type { IncomingMessage, ServerResponse } from "node:http";
import { BodyCopy, type HeaderList, type Log } from "./log.ts";

type Started = { readonly request: IncomingMessage; readonly response: ServerResponse };
type FastifyHook = (request: { raw: IncomingMessage }, reply: { raw: ServerResponse }, done: () => void) => void;
type Initialized = { readonly fastify: { addHook(name: string, hook: FastifyHook): void } };

export function recordServers(log: Log): void {
  const seen = new WeakSet<IncomingMessage>();
  const watch = ({ request, response }: Started): void => {
    if (!seen.has(request)) record(request, response, log);
    seen.add(request);
  };
  subscribe("http.server.request.start", (message) => watch(message as Started));
  subscribe("fastify.initialization", (message) =>
    (message as Initialized).fastify.addHook("onRequest", (request, reply, done) => {
      watch({ request: request.raw, response: reply.raw });
      done();
    }),
  );
}

/**
 * Logs one exchange when its response ends. Bodies are copied by patching `push` and `write`, because a "data" listener
 * would take the data away from the application.
 */
function record(request: IncomingMessage, response: ServerResponse, log: Log): void {
  // Read the method and URL now, because routers and middleware rewrite them.
  const { method = "GET", url: target = "/" } = request;
  const headers = listOf(request.headers);
  const received = new BodyCopy();
  const sent = new BodyCopy();
  const { push } = request;
  const { write, end } = response;
  let isEnded = false;
  request.push = function (this: IncomingMessage, chunk, encoding) {
    received.add(chunk, encoding);
    return push.call(this, chunk, encoding);
  };
  response.write = function (this: ServerResponse, ...args: unknown[]) {
    if (!isEnded) sent.add(args[0], args[1]);
    return Reflect.apply(write, this, args);
  };
  response.end = function (this: ServerResponse, ...args: unknown[]) {
    if (isEnded) return Reflect.apply(end, this, args);
    isEnded = true;
    sent.add(args[0], args[1]);
    const result = Reflect.apply(end, this, args);
    log({
      kind: "incoming",
      method,
      target,
      request: { headers, body: received.encoded },
      status: response.statusCode,
      response: { headers: sentHeaders(response), body: sent.encoded },
    });
    return result;
  };
}

/**
 * Returns the headers that a response sent. Parses the raw `_header`, because `getHeaders` omits headers that were
 * passed only to `writeHead`. HTTP/2 has no `_header`, and falls back on `getHeaders`.
 */
function sentHeaders(response: ServerResponse): HeaderList {
  const head: unknown = Reflect.get(response, "_header");
  if (typeof head !== "string") return listOf(response.getHeaders());
  return [...head.matchAll(/\r\n([^:\r]+): ([^\r]*)/g)].map(([, name, value]) => [name!.toLowerCase(), value!]);
}

function listOf(headers: { readonly [name: string]: unknown }): HeaderList {
  return Object.entries(headers).flatMap(([name, values]) =>
    [values ?? []].flat().map((value) => [name.toLowerCase(), String(value)] as const),
  );
}
