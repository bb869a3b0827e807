/**
 * Reads responses of etcd's JSON gateway. Errors have two formats: that of grpc-gateway 1 (etcd 3.4 and 3.5), and the
 * gRPC status of grpc-gateway 2 (from etcd 3.6), which has no field `error`.
 */
import type { Json } from "../../systems/etcd/json.ts";
import type { Answer } from "./step.ts";

type Status = { readonly code?: number; readonly grpc_code?: number; readonly message?: string };
type Body = Status & { readonly error?: string | Status; readonly result?: Json };

const HTTP_OK = 200;

/**
 * Reads a whole body, or one line of a stream. A stream wraps each message in `result`, and an error in `error`, which
 * may come after the status 200 was sent. Throws for a body that is neither a message nor a gRPC status.
 */
export function gatewayAnswer(httpStatus: number, text: string): Answer {
  const unreadable = (): Error =>
    new Error(`etcd's gateway responded with HTTP status ${httpStatus} and ${JSON.stringify(text.slice(0, 80))}.`);
  let body: Body;
  try {
    body = JSON.parse(text) as Body;
  } catch {
    throw unreadable();
  }
  if (httpStatus === HTTP_OK && body.error === undefined) return { ok: body.result ?? (body as Json) };
  const status = typeof body.error === "object" ? body.error : body;
  const code = status.grpc_code ?? status.code;
  if (code === undefined) throw unreadable();
  return { refused: { code, message: status.message ?? "" } };
}
