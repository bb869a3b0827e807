/** Makes unary calls to etcd's gRPC API over node:http2. Each call has its own connection, and is never retried. */
import * as http2 from "node:http2";
import { METHODS, type Method, type RequestOf, type ResponseOf } from "../../etcd/handler.ts";
import { make } from "../../etcd/messages.ts";
import { UNARY_PATHS } from "../../etcd/node/paths.ts";
import { decodeBytes, encodeBytes } from "../../etcd/protobuf.ts";
import { DecodeError } from "../../kit/decode-error.ts";

export const CALL_MS_MAX = 3_000;
const FRAME_HEADER_BYTES = 5;

/** Calls one gRPC method. Returns the response, or null if the call fails or times out. */
export async function call<M extends Method>(
  url: string,
  method: M,
  fields: Partial<RequestOf<M>> = {},
): Promise<ResponseOf<M> | null> {
  const [asked, answered] = METHODS[method];
  const request = encodeBytes(asked, make(asked, fields as object));
  const frame = Buffer.from("\0".repeat(FRAME_HEADER_BYTES) + request, "latin1");
  frame.writeUInt32BE(request.length, 1);
  const body = await exchange(url, Object.keys(UNARY_PATHS).find((path) => UNARY_PATHS[path] === method)!, frame);
  try {
    return body === null ? null : (decodeBytes(answered, body.toString("latin1", FRAME_HEADER_BYTES)) as ResponseOf<M>);
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}

function exchange(url: string, path: string, frame: Buffer): Promise<Buffer | null> {
  return new Promise((resolve) => {
    const end = (body: Buffer | null): void => {
      clearTimeout(timer);
      session.destroy();
      resolve(body);
    };
    const timer = setTimeout(end, CALL_MS_MAX, null);
    const session = http2.connect(url).on("error", () => end(null));
    const chunks: Buffer[] = [];
    let isOk = false;
    session
      .request({ ":method": "POST", ":path": path, "content-type": "application/grpc", te: "trailers" })
      .on("error", () => undefined)
      .on("data", (chunk: Buffer) => chunks.push(chunk))
      .on("trailers", (trailers) => {
        isOk = trailers["grpc-status"] === "0";
      })
      .on("close", () => end(isOk ? Buffer.concat(chunks) : null))
      .end(frame);
  });
}
