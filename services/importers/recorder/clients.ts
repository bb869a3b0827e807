/** Records the calls that a process makes to public host names, through node:http, node:https and fetch. */
import { ClientRequest, type IncomingMessage } from "node:http";
import { isOutsideName } from "../../outside/call.ts";
import { BodyCopy, type HeaderList, type Log, type Message } from "./log.ts";

type Method = (this: ClientRequest, ...args: unknown[]) => unknown;

export function recordClients(log: Log): void {
  recordRequests(log);
  if (typeof globalThis.fetch === "function") recordFetch(log);
}

/**
 * Patches `ClientRequest` to log outside calls, copying the bodies as they pass. Of the request headers only
 * Content-Type is kept, because the others may hold credentials.
 */
function recordRequests(log: Log): void {
  const prototype = ClientRequest.prototype as unknown as { [name: string]: Method };
  const bodies = new WeakMap<ClientRequest, BodyCopy>();
  const hostOf = (request: ClientRequest): string => nameOf(String(request.getHeader("host") ?? request.host));
  const before = (name: string, act: Method): void => {
    const parent = Object.getPrototypeOf(prototype) as typeof prototype;
    prototype[name] = function (...args) {
      act.apply(this, args);
      return Reflect.apply(parent[name]!, this, args);
    };
  };
  for (const name of ["write", "end"])
    before(name, function (chunk, encoding) {
      if (this.writableEnded || !isOutsideName(hostOf(this))) return;
      if (!bodies.has(this)) bodies.set(this, new BodyCopy());
      bodies.get(this)!.add(chunk, encoding);
    });
  before("emit", function (event, given) {
    const sent = bodies.get(this);
    if (event !== "response" || sent === undefined) return;
    const response = given as IncomingMessage;
    const { push } = response;
    const received = new BodyCopy();
    const { method, path } = this;
    const target = hostOf(this) + path;
    const headers = typeOf(this.getHeader("content-type"));
    response.push = function (this: IncomingMessage, chunk, encoding) {
      received.add(chunk, encoding);
      if (chunk === null) {
        const own = Object.entries(response.headers).map(([name, value]) => [name, String(value)] as const);
        const request = { headers, body: sent.encoded };
        log({
          kind: "outgoing",
          method,
          target,
          request,
          status: response.statusCode!,
          response: { headers: own, body: received.encoded },
        });
      }
      return push.call(this, chunk, encoding);
    };
  });
}

function recordFetch(log: Log): void {
  const real = globalThis.fetch;
  globalThis.fetch = function fetch(input, init) {
    const url = input instanceof Request ? input.url : String(input);
    if (!URL.canParse(url) || !isOutsideName(new URL(url).hostname)) return real(input, init);
    const { hostname, pathname, search } = new URL(url);
    const sent = sentBy(input, init).catch(() => null);
    return real(input, init).then((response) => {
      // Drop Content-Encoding, because fetch has already decompressed the body.
      const headers = [...response.headers].filter(([name]) => name !== "content-encoding");
      const record = async (copy: Response): Promise<void> => {
        const { method, request } = (await sent)!;
        const body = await bodyOf(copy);
        log({
          kind: "outgoing",
          method,
          target: hostname + pathname + search,
          request,
          status: copy.status,
          response: { headers, body },
        });
      };
      // A body that fails or never ends is not recorded.
      record(response.clone()).catch(() => {});
      return response;
    });
  };
}

/**
 * Returns the method, content type and body of a fetch call. Of the bodies in `init`, only strings and forms are
 * copied, because a stream can be read only once.
 */
async function sentBy(
  input: unknown,
  init: RequestInit = {},
): Promise<{ readonly method: string; readonly request: Message }> {
  const { method, headers, body } = init;
  const isPlain = typeof body === "string" || body instanceof URLSearchParams;
  const given = { ...(method && { method }), ...(headers && { headers }), ...(isPlain && { body }) };
  const copy = new Request(input instanceof Request ? input.clone() : String(input), given);
  return {
    method: copy.method,
    request: { headers: typeOf(copy.headers.get("content-type")), body: await bodyOf(copy) },
  };
}

async function bodyOf(message: Request | Response): Promise<string | null> {
  const copy = new BodyCopy();
  copy.add(new Uint8Array(await message.arrayBuffer()));
  return copy.encoded;
}

function typeOf(type: unknown): HeaderList {
  return type === undefined || type === null ? [] : [["content-type", String(type)]];
}

function nameOf(host: string): string {
  return host.toLowerCase().replace(/:\d+$/, "");
}
