/** An HTTP/1.1 client on a simulated host, with one connection for each request. */
import type { Address, Connection, Host } from "../../sim/host.ts";
import { bodyOf, headOf, lengthOf } from "../../servers/http/message.ts";
import { hasOnlyErrors } from "../default-client/graphql.ts";
import type { PlainJson } from "../../checkers/history.ts";
import type { Signature } from "./flow.ts";
import type { MailValues } from "./mail.ts";

export type HttpRequest = {
  readonly method: string;
  /** The path and query, URL-encoded. */
  readonly path: string;
  /** The request headers, with names in lower case. */
  readonly headers: { readonly [name: string]: string };
  readonly body?: string;
  /** Set if `body` is binary, with one character for each byte (latin1). */
  readonly isBinary?: true;
  /** The path to which a successful response must redirect, copied from the flow's step. */
  readonly redirect?: string;
  /** How to sign the request. The sender, such as `exchange`, applies it just before sending. */
  readonly sign?: Signature;
};

/**
 * Gives access to what the application has sent out since a request: its mail, and the responses to its outside calls.
 */
export type Outgoing = { mail(): MailValues | null; calls(): PlainJson[]; untilMail(): Promise<void> };

export type ReceivedResponse = {
  readonly status: number;
  /** The response headers, with names in lower case. */
  readonly headers: readonly (readonly [name: string, value: string])[];
  readonly text: string;
  /**
   * Set if the request failed regardless of its status: a GraphQL operation returned only errors, or a form did not
   * redirect as expected.
   */
  readonly hasOnlyErrors?: true;
  /** If a form did not redirect as expected: a description of the expected and the actual response. */
  readonly refusal?: string;
  readonly outgoing?: Outgoing;
};

/**
 * A response, or an error with a null `status`. `isSent` is false if no connection was made, so that the request had no
 * effect. `isClosed` is set if the server closed the connection.
 */
export type HttpResponse =
  | ReceivedResponse
  | { readonly status: null; readonly error: string; readonly isSent: boolean; readonly isClosed?: true };

export type Pending = { readonly response: Promise<HttpResponse>; readonly abort: () => void };

/** A placeholder in requests, which is replaced by the host and port to which the request is sent. */
export const OWN_HOST = "seedbed-app.invalid";

/**
 * Headers that are dropped from a request, because they describe the connection or the encoding, which this client
 * chooses.
 */
const OWN_HEADERS = ["connection", "content-length", "transfer-encoding", "accept-encoding", "expect"];

export function sendHttp(host: Host, to: Address, request: HttpRequest, timeoutUs: number): Pending {
  const addressed = (text: string): string => text.replaceAll(OWN_HOST, `localhost:${to.port}`);
  const { method, path, body } = request;
  const content = Buffer.from(addressed(body ?? ""), request.isBinary ? "latin1" : "utf8");
  const headers = {
    host: `localhost:${to.port}`,
    ...Object.fromEntries(Object.entries(request.headers).filter(([name]) => !OWN_HEADERS.includes(name))),
    ...(method === "GET" && body === undefined ? {} : { "content-length": content.length }),
  };
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${String(value).replace(/[\r\n]/g, " ")}\r\n`);
  const bytes = Buffer.concat([Buffer.from(addressed(`${method} ${path} HTTP/1.1\r\n${lines.join("")}\r\n`)), content]);
  let fail = (_error: string): void => {};
  const response = new Promise<HttpResponse>((resolve) => {
    let open: Connection | null = null;
    let cancel = (): void => {};
    let received = Buffer.alloc(0);
    const end = (result: HttpResponse): void => {
      timer.cancel();
      if (open === null) cancel();
      else open.close();
      resolve(result);
    };
    fail = (error) => end({ status: null, error, isSent: open !== null });
    const timer = host.timers.after(timeoutUs, () => fail(`no response within ${timeoutUs / 1000} ms`));
    const onClosed = (error: string = "the connection was closed"): void =>
      end({ status: null, error, isSent: true, isClosed: true });
    const read = (hasEnded: boolean): void => {
      const parsed = parseResponse(received, method, hasEnded);
      if (typeof parsed === "string") fail(parsed);
      else if (parsed !== undefined) end(checked(request, parsed));
      else if (hasEnded) onClosed();
    };
    const handlers = {
      onData: (data: Uint8Array) => {
        received = Buffer.concat([received, data]);
        read(false);
      },
      onEnd: () => read(true),
      onClose: (error: { readonly code: string } | null) =>
        open !== null && (error === null || error.code === "ECONNRESET")
          ? onClosed(error?.code)
          : fail(error?.code ?? "the connection was closed"),
    };
    const onStart = (given: () => void): void => {
      cancel = given;
    };
    host.net
      .connect(to, () => handlers, { onStart })
      .then(
        (connection) => {
          open = connection;
          connection.write(bytes);
        },
        ({ code }: { readonly code: string }) => fail(code),
      );
  });
  return { response, abort: () => fail("the client gave up") };
}

/**
 * Returns the response, marked with `hasOnlyErrors` if it is a failure despite its status: a GraphQL error or a wrong
 * redirect.
 */
export function checked({ path, body, redirect }: HttpRequest, response: ReceivedResponse): ReceivedResponse {
  if (hasOnlyErrors(path, body, response.text)) return { ...response, hasOnlyErrors: true };
  if (redirect === undefined || response.status >= 400) return response;
  const found = redirectOf(response, path)?.split("?")[0];
  const wanted = redirect.split("/");
  // A `*` does not match a login or "new" page. For example, "/users/*" must not accept "/users/sign_in".
  const shape = found
    ?.split("/")
    .map((part, i) => (wanted[i] === "*" && !/^(?:|new|(?:log|sign)[_-]?in)$/i.test(part) ? "*" : part));
  if (shape?.join("/") === redirect) return response;
  const refusal = `expected a redirect to ${redirect}, found ${found ? `one to ${found}` : `status ${response.status}`}`;
  return { ...response, hasOnlyErrors: true, refusal };
}

/**
 * Returns the path and query to which a response redirects, by Location or by a header for scripts such as HX-Redirect.
 */
export function redirectOf({ headers }: Pick<ReceivedResponse, "headers">, path: string): string | undefined {
  const target = headers.find(([name]) => /^(?!content-|x-accel-)(?:.*-)?(?:location|redirect)$/.test(name))?.[1];
  if (target === undefined || !URL.canParse(target, `http://localhost${path}`)) return undefined;
  const { pathname, search } = new URL(target, `http://localhost${path}`);
  return (pathname + search).split(";")[0];
}

/**
 * Parses an HTTP response. Returns undefined while it is incomplete, and an error message if it is malformed.
 * `hasEnded` means that no more bytes will follow.
 */
export function parseResponse(bytes: Buffer, method: string, hasEnded: boolean): ReceivedResponse | string | undefined {
  const head = headOf(bytes);
  if (head === undefined) return undefined;
  const { first, headers, end } = head;
  const status = Number(/^HTTP\/1\.[01] (\d{3})\b/.exec(first)?.[1]);
  if (Number.isNaN(status)) return "the response is not HTTP";
  if (status < 200 && status !== 101) return parseResponse(bytes.subarray(end), method, hasEnded);
  if (method === "HEAD" || [101, 204, 304].includes(status)) return { status, headers, text: "" };
  if (lengthOf(head) === undefined)
    return hasEnded ? { status, headers, text: bytes.toString("utf8", end) } : undefined;
  try {
    const body = bodyOf(bytes, head);
    return body && { status, headers, text: body.bytes.toString() };
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    return "the response has an invalid length";
  }
}
