/**
 * The client port for Seedbed's own wire protocol. Each frame on a connection is a request for the handler or for a
 * watch stream.
 *
 * It publishes the observations "etcd.asked", "etcd.answered", "etcd.watching" and "etcd.connection"
 * (checkers/etcd/record.ts).
 */
import type { EtcdAskedRecord, EtcdRecords } from "../../checkers/etcd/record.ts";
import type { Connection, ConnectionHandlers, Host } from "../../sim/host.ts";
import { DecodeError } from "../kit/decode-error.ts";
import { StreamFrames, streamFrame } from "../kit/frame.ts";
import { EtcdError } from "./errors.ts";
import { isMethod, METHODS, type RequestHandler } from "./handler.ts";
import type { Message, MessageName } from "./messages.ts";
import { decode, decodeBytes, encode, encodeBytes } from "./protobuf.ts";
import { isStreamMethod, STREAMS } from "./streams.ts";
import type { OpenWatches, WatchStreams } from "./watch-streams.ts";

export type PortInit = {
  readonly host: Host;
  readonly handler: RequestHandler;
  readonly streams: WatchStreams;
  /** The next ids for a connection and for a call, which identify them in observations. A member's ports share them. */
  readonly counts: { connections: number; calls: number };
};

type WireRequest = Message<"WireRequest">;

/**
 * A decoded request with the functions that respond to it. `answer` returns false if the connection's send buffer is
 * full.
 */
type Call<Q extends MessageName, A extends MessageName> = {
  readonly request: Message<Q>;
  readonly answer: (response: Message<A>) => boolean;
  readonly refuse: (error: unknown) => void;
};

type Caller = {
  /** Identifies the connection and its client in observations. */
  readonly name: { readonly connection: number; readonly client: string };
  readonly connection: Connection;
  readonly watches: Map<number, OpenWatches>;
  /** The callbacks that resume response streams once the connection has drained. */
  readonly stalled: (() => void)[];
  isOpen: boolean;
};

export class ClientPort {
  readonly #init: PortInit;

  constructor(init: PortInit) {
    this.#init = init;
  }

  accept(connection: Connection): ConnectionHandlers {
    const frames = new StreamFrames();
    const name = { connection: this.#init.counts.connections++, client: connection.remote.host };
    const caller: Caller = { name, connection, watches: new Map(), stalled: [], isOpen: true };
    return {
      onData: (bytes) => {
        try {
          for (const payload of frames.push(bytes)) this.#take(caller, decode("WireRequest", payload));
        } catch (error) {
          if (!(error instanceof DecodeError)) throw error;
          this.#init.host.mark("etcd.damaged-request");
          this.#observeConnection(caller, "malformed");
          connection.reset();
        }
      },
      onDrain: () => {
        this.#observeConnection(caller, "drained");
        for (const stream of caller.watches.values()) stream.resume();
        for (const resume of caller.stalled.splice(0)) resume();
      },
      onEnd: () => connection.end(),
      onClose: () => {
        this.#observeConnection(caller, "closed");
        caller.isOpen = false;
        for (const stream of caller.watches.values()) stream.close();
        for (const resume of caller.stalled.splice(0)) resume();
      },
    };
  }

  /** Dispatches one request. Throws DecodeError if it is malformed or names an unknown method. */
  #take(caller: Caller, wire: WireRequest): void {
    const { id, method, body, session } = wire;
    const { handler } = this.#init;
    if (method === "watch") this.#watch(caller, id, decodeBytes("WatchRequest", body));
    else if (isMethod(method)) {
      const { request, answer, refuse } = this.#accept(caller, wire, METHODS[method]);
      handler
        .handle(method, request, session, () => caller.isOpen)
        .then(answer)
        .catch(refuse);
    } else if (isStreamMethod(method)) {
      const { request, answer, refuse } = this.#accept(caller, wire, STREAMS[method]);
      const send = async (response: Parameters<typeof answer>[0]): Promise<void> => {
        if (!answer(response) && caller.isOpen) await new Promise<void>((resume) => caller.stalled.push(resume));
      };
      handler.stream(method, request, { isOpen: () => caller.isOpen, send }).catch(refuse);
    } else throw new DecodeError(0, `there is no method ${JSON.stringify(method)}.`);
  }

  #accept<Q extends MessageName, A extends MessageName>(
    caller: Caller,
    { id, method, body }: WireRequest,
    [asked, answered]: readonly [Q, A],
  ): Call<Q, A> {
    const { host, handler } = this.#init;
    const request = decodeBytes(asked, body);
    const call = this.#init.counts.calls++;
    host.observe("etcd.asked", (): EtcdAskedRecord => ({ call, ...caller.name, method, request, bytes: body.length }));
    return {
      request,
      answer: (response) => {
        host.observe("etcd.answered", () => ({ call, response, isRelayed: handler.isRelayed?.(response) === true }));
        return reply(caller, { id, body: encodeBytes(answered, response) });
      },
      refuse: (error) => {
        if (!(error instanceof EtcdError)) throw error;
        const { message } = error;
        host.observe("etcd.answered", () => ({ call, error: message, isRelayed: handler.isRelayed?.(error) === true }));
        reply(caller, { id, error: message });
      },
    };
  }

  #watch(caller: Caller, id: number, request: Message<"WatchRequest">): void {
    this.#init.host.observe("etcd.watching", () => ({ connection: caller.name.connection, stream: id, request }));
    const stream = caller.watches.get(id) ?? this.#openWatches(caller, id);
    stream.request(request);
  }

  #openWatches(caller: Caller, id: number): OpenWatches {
    const { host, streams, handler } = this.#init;
    const stream = streams.open((fields) => {
      const response = { ...fields, header: handler.headerOf(fields.header) };
      const takesMore = reply(caller, { id, body: encodeBytes("WatchResponse", response) });
      host.observe("etcd.watching", () => ({ connection: caller.name.connection, stream: id, response, takesMore }));
      return takesMore;
    });
    caller.watches.set(id, stream);
    return stream;
  }

  #observeConnection({ name }: Caller, change: EtcdRecords["etcd.connection"]["change"]): void {
    this.#init.host.observe("etcd.connection", () => ({ ...name, change }));
  }
}

function reply({ connection }: Caller, fields: Partial<Message<"WireResponse">>): boolean {
  const { id = 0, error = "", body = "" } = fields;
  return connection.write(streamFrame(encode("WireResponse", { id, error, body, leader: 0 })));
}
