/** A minimal gRPC client on node:http2. It retries nothing, and costs less than the servers that it measures. */
import * as http2 from "node:http2";
import { METHODS, type Method, type RequestOf, type ResponseOf } from "../../../systems/etcd/handler.ts";
import { make } from "../../../systems/etcd/messages.ts";
import { UNARY_PATHS } from "../../../systems/etcd/node/paths.ts";
import { decodeBytes, encodeBytes } from "../../../systems/etcd/protobuf.ts";

export const PATHS: ReadonlyMap<string, string> = new Map(
  Object.entries(UNARY_PATHS).map(([path, method]) => [method, path]),
);
export const FRAME_HEADER_BYTES = 5;

/** The reply to a gRPC call. `code` is the gRPC status, or -1 if none was received. */
export type Reply = { readonly code: number; readonly message: string; readonly body: Buffer };

/** Wraps an encoded message in a gRPC frame. `bytes` is a Latin-1 string with one character per byte. */
export function grpcFrame(bytes: string): Buffer {
  const frame = Buffer.from(`\0\0\0\0\0${bytes}`, "latin1");
  frame.writeUInt32BE(bytes.length, 1);
  return frame;
}

export class GrpcClient {
  readonly #url: string;
  readonly #options: http2.SecureClientSessionOptions;
  #session: http2.ClientHttp2Session | null = null;

  constructor(url: string, options: http2.SecureClientSessionOptions = {}) {
    this.#url = url;
    this.#options = options;
  }

  /** The HTTP/2 session. It is reconnected if the previous connection has ended. */
  get session(): http2.ClientHttp2Session {
    if (this.#session === null || this.#session.closed || this.#session.destroyed)
      this.#session = http2.connect(this.#url, this.#options).on("error", () => undefined);
    return this.#session;
  }

  open(path: string, metadata: http2.OutgoingHttpHeaders = {}): http2.ClientHttp2Stream {
    const headers = { ":method": "POST", ":path": path, "content-type": "application/grpc", te: "trailers" };
    return this.session.request({ ...headers, ...metadata }).on("error", () => undefined);
  }

  send(path: string, frame: Buffer, metadata?: http2.OutgoingHttpHeaders): Promise<Reply> {
    const stream = this.open(path, metadata);
    stream.end(frame);
    return replyOf(stream);
  }

  /** Performs a unary gRPC call and returns the decoded response. Rejects unless the status is OK. */
  async call<M extends Method>(method: M, fields: Partial<RequestOf<M>> = {}): Promise<ResponseOf<M>> {
    const [asked, answered] = METHODS[method];
    const frame = grpcFrame(encodeBytes(asked, make(asked, fields as object)));
    const { code, message, body } = await this.send(PATHS.get(method)!, frame);
    if (code !== 0) throw new Error(`${method}: ${code} ${message}`);
    return decodeBytes(answered, body.toString("latin1", FRAME_HEADER_BYTES)) as ResponseOf<M>;
  }

  close(): void {
    this.#session?.destroy();
  }
}

export function replyOf(stream: http2.ClientHttp2Stream): Promise<Reply> {
  const chunks: Buffer[] = [];
  let status: http2.IncomingHttpHeaders = {};
  const note = (headers: http2.IncomingHttpHeaders): void => {
    status = headers;
  };
  stream
    .on("response", note)
    .on("trailers", note)
    .on("data", (chunk: Buffer) => chunks.push(chunk));
  return new Promise((resolve) =>
    stream.on("close", () => {
      const message = decodeURIComponent(String(status["grpc-message"] ?? ""));
      resolve({ code: Number(status["grpc-status"] ?? -1), message, body: Buffer.concat(chunks) });
    }),
  );
}
