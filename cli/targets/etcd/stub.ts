/** A client of etcd's gRPC API for the live workloads. It makes exactly one attempt for each call. */
import { type ClientHttp2Stream, constants } from "node:http2";
import type { StreamingStub } from "../../../scenarios/etcd/stub.ts";
import type { Outcome, Watch } from "../../../systems/etcd/client.ts";
import { type ErrorName, refusalOf } from "../../../systems/etcd/errors.ts";
import { METHODS, type Method, type RequestOf, type ResponseOf } from "../../../systems/etcd/handler.ts";
import { make, type Message, type MessageName } from "../../../systems/etcd/messages.ts";
import { KEEP_ALIVE_PATH, STREAM_PATHS, WATCH_PATH } from "../../../systems/etcd/node/paths.ts";
import { decodeBytes, encodeBytes } from "../../../systems/etcd/protobuf.ts";
import { STREAMS, type StreamMethod, type StreamRequest, type StreamResponse } from "../../../systems/etcd/streams.ts";
import { FRAME_HEADER_BYTES, GrpcClient, grpcFrame, PATHS, replyOf } from "./grpc-client.ts";

export type StubOptions = {
  /** The client URL of each member. */
  readonly urls: readonly string[];
  /** The index of the member that receives the calls. Streams go to each member in turn. */
  readonly home: number;
  readonly timeoutUs: number;
  /** If false, a watch's `requestProgress` sends nothing. Default: true. */
  readonly requestsProgress?: boolean;
};

/** The etcd errors after which a request may still have taken effect. */
const INDEFINITE: readonly ErrorName[] = ["timeout", "leader-changed", "not-the-leader", "no-space"];

export class GrpcStub implements StreamingStub {
  readonly #members: readonly GrpcClient[];
  readonly #options: StubOptions;
  #streams: number;

  constructor(options: StubOptions) {
    this.#members = options.urls.map((url) => new GrpcClient(url));
    this.#options = options;
    this.#streams = options.home;
  }

  /**
   * Performs one call. The outcome is `refused` only if nothing was sent, or if the member returned an error that rules
   * out any effect.
   */
  async call<M extends Method>(
    method: M,
    fields: Partial<RequestOf<M>>,
    server: number = this.#options.home,
  ): Promise<Outcome<ResponseOf<M>>> {
    const [asked, answered] = METHODS[method];
    const stream = await this.#open(server, method === "lease/keepalive" ? KEEP_ALIVE_PATH : PATHS.get(method)!);
    if (stream === null) return { kind: "refused", error: null };
    const timer = setTimeout(() => {
      // On a timeout, close the whole connection. After a partition, TCP's backoff could keep it silent for a long
      // time.
      stream.session?.destroy();
      stream.destroy();
    }, this.#options.timeoutUs / 1000);
    stream.end(frameOf(asked, fields));
    const { code, message, body } = await replyOf(stream);
    clearTimeout(timer);
    if (code === 0 && body.length >= FRAME_HEADER_BYTES) {
      const response = decodeBytes(answered, body.toString("latin1", FRAME_HEADER_BYTES)) as ResponseOf<M>;
      return { kind: "answered", response };
    }
    const error = refusalOf(message);
    return error === null || INDEFINITE.includes(error.reason) ? { kind: "unknown" } : { kind: "refused", error };
  }

  async stream<M extends StreamMethod>(
    method: M,
    request: StreamRequest<M>,
    onResponse: (response: StreamResponse<M>) => void,
    onClose: () => void,
  ): Promise<{ close(): void } | null> {
    const [asked, answered] = STREAMS[method];
    const path = Object.keys(STREAM_PATHS).find((each) => STREAM_PATHS[each] === method)!;
    const take = (bytes: string): void => onResponse(decodeBytes(answered, bytes) as StreamResponse<M>);
    const stream = await this.#subscribe(path, take, onClose);
    stream?.end(frameOf(asked, request));
    return stream && { close: () => cancel(stream) };
  }

  async watch(
    create: Partial<Message<"WatchCreateRequest">>,
    onResponse: (response: Message<"WatchResponse">) => void,
    onClose: () => void,
  ): Promise<Watch | null> {
    let watch_id = 0;
    const take = (bytes: string): void => {
      const response = decodeBytes("WatchResponse", bytes);
      if (response.created) ({ watch_id } = response);
      onResponse(response);
    };
    const stream = await this.#subscribe(WATCH_PATH, take, onClose);
    if (stream === null) return null;
    const send = (request: Partial<Message<"WatchRequest">>): void => {
      if (stream.writable) stream.write(frameOf("WatchRequest", request));
    };
    send({ create_request: make("WatchCreateRequest", create) });
    return {
      requestProgress: () => {
        if (this.#options.requestsProgress !== false) send({ progress_request: {} });
      },
      cancel: () => send({ cancel_request: { watch_id } }),
      close: () => cancel(stream),
    };
  }

  close(): void {
    for (const member of this.#members) member.close();
  }

  async #subscribe(
    path: string,
    take: (bytes: string) => void,
    onClose: () => void,
  ): Promise<ClientHttp2Stream | null> {
    const stream = await this.#open(this.#streams++ % this.#members.length, path);
    let rest = Buffer.alloc(0);
    stream?.on("close", onClose).on("data", (chunk: Buffer) => {
      rest = Buffer.concat([rest, chunk]);
      while (rest.length >= FRAME_HEADER_BYTES) {
        const end = FRAME_HEADER_BYTES + rest.readUInt32BE(1);
        if (rest.length < end) return;
        take(rest.toString("latin1", FRAME_HEADER_BYTES, end));
        rest = rest.subarray(end);
      }
    });
    return stream;
  }

  /**
   * Opens a stream to a member, waiting for the connection if necessary. Returns null if it cannot connect within the
   * timeout.
   */
  async #open(server: number, path: string): Promise<ClientHttp2Stream | null> {
    const member = this.#members[server]!; // `server` is a valid member index
    const { session } = member;
    if (session.connecting) {
      await new Promise<void>((resolve) => {
        const timer = setTimeout(end, this.#options.timeoutUs / 1000);
        function end(): void {
          clearTimeout(timer);
          session.off("connect", end).off("close", end);
          resolve();
        }
        session.on("connect", end).on("close", end);
      });
    }
    if (!session.connecting && !session.destroyed && !session.closed) return member.open(path);
    session.destroy();
    return null;
  }
}

function frameOf<N extends MessageName>(message: N, fields: object): Buffer {
  return grpcFrame(encodeBytes(message, make(message, fields)));
}

/** Cancels a gRPC stream. No response is delivered afterwards. */
function cancel(stream: ClientHttp2Stream): void {
  stream.removeAllListeners("data").close(constants.NGHTTP2_CANCEL);
  stream.resume();
}
