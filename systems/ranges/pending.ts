/** A request in progress in a router: its body, its state between attempts, and its result. */
import type { Bytes } from "../kit/byte-string.ts";
import { DecodeError } from "../kit/decode-error.ts";
import type { Descriptor } from "./descriptor.ts";
import { type ClockOffsetError, MAY_TAKE_EFFECT, RangesError } from "./errors.ts";
import { KEY, serviceSpan, WHOLE_KEY } from "./keys.ts";
import { checkInteger } from "./options.ts";
import { type Body, LocalBody, unpack } from "./body.ts";
import { CONTROL, CONTROL_BYTES_MAX } from "./protocols.ts";
import { MESSAGE_BYTES_MAX, type Protocol, type Routed } from "./service.ts";
import type { Reply, RequestMessage } from "./wire.ts";

export type Pending = {
  readonly request: Omit<RequestMessage<Body>, "to" | "range" | "revision">;
  readonly deadlineUs: number;
  /**
   * The node that the current attempt was sent to, or null between attempts. A redirect is accepted only from that
   * node, but a response from any node at any time.
   */
  asked: string | null;
  /**
   * For each node tried, the descriptor that the request named. A response omits the descriptor if that is still
   * current.
   */
  readonly known: Map<string, Descriptor>;
  isSent: boolean;
  reply: Reply<Body> | null;
  /** Set if the response's timestamp proves that the client's clock is too far behind. */
  clockError: ClockOffsetError | null;
  wake: (() => void) | null;
};

export function bodyOf<Request>(
  protocol: Protocol<Request, unknown>,
  key: Bytes,
  request: Request,
  timeoutUs: number,
): Body {
  const isControl = protocol.prefix === CONTROL.prefix;
  const bytesMax = isControl ? CONTROL_BYTES_MAX : MESSAGE_BYTES_MAX;
  try {
    checkInteger("timeoutUs", timeoutUs, 1);
    (isControl ? WHOLE_KEY : KEY).size(key);
    const body = new LocalBody(protocol.request, request);
    if (body.length > bytesMax) throw new RangeError(`It has ${body.length} bytes; the limit is ${bytesMax}.`);
    return body;
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    throw new RangesError("invalid", `The request is invalid. ${error.message}`);
  }
}

export function resultOf<Response>(
  protocol: Omit<Protocol<unknown, Response>, "request">,
  { reply, known, isSent }: Pending,
  isClosed: boolean,
): Routed<Response> {
  if (reply?.kind === "refusal") throw new RangesError(reply.code, reply.reason);
  const descriptor = reply?.kind === "response" ? (reply.descriptor ?? known.get(reply.to)) : undefined;
  if (reply?.kind !== "response" || descriptor === undefined) {
    const silence = isSent ? "The range has not answered in time." : "No node has answered in time.";
    const cause = isClosed ? "The client is closed." : silence;
    throw isSent ? new RangesError("ambiguous", cause + MAY_TAKE_EFFECT) : new RangesError("unavailable", cause);
  }
  const bounds = protocol.prefix === CONTROL.prefix ? descriptor : serviceSpan(protocol.prefix, descriptor);
  try {
    return { response: unpack(protocol.response, reply.body), range: descriptor.id, bounds };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new RangesError("ambiguous", `The response is malformed: ${error.message}`);
  }
}
