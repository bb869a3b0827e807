/** etcd's gRPC services on a member. The store's codec reads and writes the messages, so no .proto file is needed. */
import type * as Grpc from "@grpc/grpc-js";
import { EtcdError } from "../errors.ts";
import { METHODS, type Method, type RequestOf } from "../handler.ts";
import type { Message, MessageName } from "../messages.ts";
import type { RunningMember } from "../open/member.ts";
import { decodeBytes, encodeBytes } from "../protobuf.ts";
import { STREAMS, type StreamMethod, type StreamRequest } from "../streams.ts";
import { BackupSealer } from "./backup-file.ts";
import type { Metrics } from "./metrics.ts";
import { AUTH_PATHS, AUTH_STATUS_PATH, KEEP_ALIVE_PATH, STREAM_PATHS, UNARY_PATHS, WATCH_PATH } from "./paths.ts";

type Status = { readonly code: number; readonly details: string };
type Responses = Grpc.ServerWritableStream<unknown, Buffer> | Grpc.ServerDuplexStream<unknown, Buffer>;

const NO_LEADER: Status = { code: 14, details: "etcdserver: no leader" };
const NO_ACCOUNTS: Status = { code: 12, details: "seedbed: this server has no user accounts; use client certificates" };
/** The status for `Authenticate`. etcd's clients continue without a token when they receive it. */
const NO_AUTH: Status = { code: 9, details: "etcdserver: authentication is not enabled" };
const INTERNAL = 13;
/** Maximum number of pending lease renewals on one stream. At the limit, the server stops reading that stream. */
const RENEWALS_MAX = 1_024;

export class Services {
  readonly #member: RunningMember;
  readonly #metrics: Metrics;
  readonly #onBug: (error: unknown) => void;
  /**
   * The streams whose clients require a leader (the `hasleader` metadata), and prefer an error to waiting without one.
   */
  readonly #needLeader: Set<Responses> = new Set();

  constructor(member: RunningMember, metrics: Metrics, onBug: (error: unknown) => void) {
    this.#member = member;
    this.#metrics = metrics;
    this.#onBug = onBug;
  }

  registerAt(server: Grpc.Server): void {
    const add = (path: string, asked: MessageName, kind: string, handler: Grpc.UntypedHandleCall): void =>
      register(server, path, asked, kind, handler);
    for (const [path, method] of Object.entries(UNARY_PATHS))
      add(path, METHODS[method][0], "unary", this.#unary(path, method));
    for (const [path, method] of Object.entries(STREAM_PATHS))
      add(path, STREAMS[method][0], "serverStream", (call: Grpc.ServerWritableStream<unknown, Buffer>) =>
        this.#stream(method, call),
      );
    add(WATCH_PATH, "WatchRequest", "bidi", (call: Responses) => this.#watch(call));
    add(KEEP_ALIVE_PATH, "LeaseKeepAliveRequest", "bidi", (call: Grpc.ServerDuplexStream<unknown, Buffer>) =>
      this.#keepAlive(call),
    );
    // Decode these requests as StatusRequest, which has no fields and so accepts any well-formed message.
    for (const path of AUTH_PATHS)
      add(path, "StatusRequest", "unary", (_call: unknown, respond: Grpc.sendUnaryData<Buffer>) =>
        respond(path.endsWith("/Authenticate") ? NO_AUTH : NO_ACCOUNTS),
      );
    add(AUTH_STATUS_PATH, "StatusRequest", "unary", (_call: unknown, respond: Grpc.sendUnaryData<Buffer>) => {
      // A response with only a header has the same encoding as an AuthStatusResponse with `enabled: false`.
      respond(null, bufferOf("CompactionResponse", { header: this.#member.gateway.headerOf(null) }));
    });
  }

  /** Fails the streams whose clients require a leader. Called when the member has had no leader for a while. */
  endLeaderlessStreams(): void {
    for (const call of this.#needLeader) call.emit("error", NO_LEADER);
    this.#needLeader.clear();
  }

  #unary(path: string, method: Method): Grpc.handleUnaryCall<RequestOf<Method>, Buffer> {
    const [, answered] = METHODS[method];
    const finish = this.#metrics.callsOf(path);
    return async (call, respond) => {
      const startedMs = this.#metrics.begin();
      let status = this.#lacksLeader(call) ? NO_LEADER : null;
      let response: Buffer | null = null;
      try {
        if (status === null)
          response = bufferOf(
            answered,
            await this.#member.gateway.handle(method, call.request, null, () => !call.cancelled),
          );
      } catch (error) {
        status = this.#statusOf(error);
      }
      finish(startedMs, status?.code ?? 0);
      respond(status, response);
    };
  }

  #stream(method: StreamMethod, call: Grpc.ServerWritableStream<unknown, Buffer>): void {
    if (!this.#admit(call)) return;
    const [, answered] = STREAMS[method];
    const sealer = new BackupSealer();
    const send = (response: Message<typeof answered>): Promise<void> => {
      const { blob, remaining_bytes } = response as Partial<Message<"SnapshotResponse">>;
      const sealed = blob === undefined ? {} : { blob: sealer.pass(blob, remaining_bytes === 0) };
      return write(call, bufferOf(answered, { ...response, ...sealed }));
    };
    this.#member.gateway
      .stream(method, call.request as StreamRequest<StreamMethod>, { send, isOpen: () => isOpen(call) })
      .then(
        () => call.end(),
        (error: unknown) => call.emit("error", this.#statusOf(error)),
      );
  }

  /** Serves a watch stream. As in etcd, the watches continue after the client has finished sending. */
  #watch(call: Responses): void {
    if (!this.#admit(call)) return;
    const requests = call as Grpc.ServerDuplexStream<Message<"WatchRequest">, Buffer>;
    const { gateway, server } = this.#member;
    const watches = server.streams.open((fields) => {
      const response = { ...fields, header: gateway.headerOf(fields.header) };
      if (isOpen(call) && call.write(bufferOf("WatchResponse", response))) return true;
      requests.pause();
      return false;
    });
    requests.on("data", (request: Message<"WatchRequest">) => watches.request(request));
    requests.on("drain", () => {
      requests.resume();
      watches.resume();
    });
    requests.on("close", () => watches.close());
  }

  /** Serves a stream of lease renewals. They run concurrently, but their responses are sent in order. */
  #keepAlive(call: Grpc.ServerDuplexStream<unknown, Buffer>): void {
    if (!this.#admit(call)) return;
    let answered = Promise.resolve();
    let pending = 0;
    call.on("data", (request: Message<"LeaseKeepAliveRequest">) => {
      if (++pending === RENEWALS_MAX) call.pause();
      const renewal = this.#member.gateway.handle("lease/keepalive", request).catch((error) => this.#statusOf(error));
      answered = answered.then(async () => {
        const outcome = await renewal;
        if (!("code" in outcome)) await write(call, bufferOf("LeaseKeepAliveResponse", outcome));
        else if (isOpen(call)) call.emit("error", outcome);
        if (pending-- === RENEWALS_MAX) call.resume();
      });
    });
    call.on("end", () => answered.then(() => call.end()));
  }

  #lacksLeader(call: { readonly metadata: Grpc.Metadata }): boolean {
    return this.#member.node.leader === 0 && needsLeader(call);
  }

  #admit(call: Responses): boolean {
    if (this.#lacksLeader(call)) return !call.emit("error", NO_LEADER);
    if (needsLeader(call)) this.#needLeader.add(call);
    call.once("close", () => this.#needLeader.delete(call));
    return true;
  }

  #statusOf(error: unknown): Status {
    if (error instanceof EtcdError) return { code: error.code, details: error.message };
    this.#onBug(error);
    return { code: INTERNAL, details: "seedbed: internal error; see the server's log" };
  }
}

/** Registers a gRPC method. `handler` receives decoded requests, and responds with encoded buffers. */
export function register(
  server: Grpc.Server,
  path: string,
  asked: MessageName,
  kind: string,
  handler: Grpc.UntypedHandleCall,
): void {
  const read = (bytes: Buffer): unknown => decodeBytes(asked, bytes.toString("latin1"));
  server.register(path, handler, (bytes: Buffer) => bytes, read, kind);
}

function needsLeader({ metadata }: { readonly metadata: Grpc.Metadata }): boolean {
  return metadata.get("hasleader")[0] === "true";
}

function bufferOf<N extends MessageName>(message: N, record: Message<N>): Buffer {
  return Buffer.from(encodeBytes(message, record), "latin1");
}

function isOpen(call: Responses): boolean {
  return !call.cancelled && call.writable;
}

/** Writes a response to a stream. Resolves when the next one may be written, or when the call has ended. */
function write(call: Responses, bytes: Buffer): Promise<void> {
  if (!isOpen(call) || call.write(bytes)) return Promise.resolve();
  return new Promise((resolve) => {
    const resume = (): void => {
      call.off("drain", resume).off("close", resume);
      resolve();
    };
    call.on("drain", resume).on("close", resume);
  });
}
