/** The port for clients: frames on connections, each a request for the handler or for a stream of watches. */
import type { Connection, ConnectionHandlers, Host } from "../../sim/host.ts";
import { DecodeError } from "../kit/decode-error.ts";
import { StreamFrames, streamFrame } from "../kit/frame.ts";
import type { Work } from "./engine.ts";
import { EtcdError } from "./errors.ts";
import { type Handler, isMethod, METHODS, type Method } from "./handler.ts";
import type { Message } from "./messages.ts";
import type { Mvcc } from "./mvcc.ts";
import { decode, decodeBytes, encode, encodeBytes } from "./protobuf.ts";
import { isStreamMethod, STREAMS, type StreamMethod } from "./streams.ts";
import { type WatchOptions, WatchStream } from "./watch.ts";
import type { WorkQueue } from "./work-queue.ts";

export type PortInit = {
  readonly host: Host;
  readonly handler: Handler;
  readonly mvcc: Mvcc;
  readonly queue: WorkQueue;
  readonly watching: WatchOptions;
  /** The place of the host that leads; 0: not known. */
  readonly leader: () => number;
};

type WireRequest = Message<"WireRequest">;

type Caller = {
  readonly connection: Connection;
  readonly watches: Map<number, WatchStream>;
  /** Streams that wait until the connection takes more. */
  readonly stalled: (() => void)[];
  isOpen: boolean;
};

export class ClientPort {
  readonly #init: PortInit;
  readonly #streams: Set<WatchStream> = new Set();
  #isSettleQueued = false;

  constructor(init: PortInit) {
    this.#init = init;
  }

  /** Sends watchers what they have not seen. To be called after each change, and now and then. */
  settle(): void {
    if (this.#isSettleQueued || this.#streams.size === 0) return;
    this.#isSettleQueued = true;
    void this.#init.queue.run(this.#settle());
  }

  *#settle(): Work<void> {
    this.#isSettleQueued = false;
    for (const stream of this.#streams) yield* stream.settle();
  }

  notifyProgress(): void {
    for (const stream of this.#streams) void this.#init.queue.run(stream.notifyProgress());
  }

  accept(connection: Connection): ConnectionHandlers {
    const frames = new StreamFrames();
    const caller: Caller = { connection, watches: new Map(), stalled: [], isOpen: true };
    return {
      onData: (bytes) => {
        try {
          for (const payload of frames.push(bytes)) this.#take(caller, decode("WireRequest", payload));
        } catch (error) {
          if (!(error instanceof DecodeError)) throw error;
          this.#init.host.mark("etcd.damaged-request");
          connection.reset();
        }
      },
      onDrain: () => {
        for (const stream of caller.watches.values()) void this.#init.queue.run(stream.resume());
        for (const resume of caller.stalled.splice(0)) resume();
      },
      onEnd: () => connection.end(),
      onClose: () => {
        caller.isOpen = false;
        for (const stream of caller.watches.values()) this.#streams.delete(stream);
        for (const resume of caller.stalled.splice(0)) resume();
      },
    };
  }

  /** Throws DecodeError. */
  #take(caller: Caller, request: WireRequest): void {
    const { id, method, body } = request;
    const refuse = (error: unknown): void => {
      if (!(error instanceof EtcdError)) throw error;
      reply(caller, { id, error: error.message, leader: this.#init.leader() });
    };
    if (method === "watch") {
      const stream = caller.watches.get(id) ?? this.#openWatches(caller, id);
      void this.#init.queue.run(stream.request(decodeBytes("WatchRequest", body)));
    } else if (isMethod(method)) this.#answer(caller, method, request).catch(refuse);
    else if (isStreamMethod(method)) this.#stream(caller, method, request).catch(refuse);
    else throw new DecodeError(0, `there is no method ${JSON.stringify(method)}.`);
  }

  #openWatches(caller: Caller, id: number): WatchStream {
    const { mvcc, watching, handler } = this.#init;
    const stream = new WatchStream(mvcc, watching, (response) => {
      const header = handler.headerOf(response.header);
      return reply(caller, { id, body: encodeBytes("WatchResponse", { ...response, header }) });
    });
    caller.watches.set(id, stream);
    this.#streams.add(stream);
    return stream;
  }

  #answer(caller: Caller, method: Method, { id, body, session }: WireRequest): Promise<unknown> {
    const [asked, answered] = METHODS[method];
    return this.#init.handler
      .handle(method, decodeBytes(asked, body), session, () => caller.isOpen)
      .then((response) => reply(caller, { id, body: encodeBytes(answered, response) }));
  }

  #stream(caller: Caller, method: StreamMethod, { id, body }: WireRequest): Promise<void> {
    const [asked, answered] = STREAMS[method];
    return this.#init.handler.stream(method, decodeBytes(asked, body), {
      isOpen: () => caller.isOpen,
      send: async (response) => {
        const takesMore = reply(caller, { id, body: encodeBytes(answered, response) });
        if (!takesMore && caller.isOpen) await new Promise<void>((resume) => caller.stalled.push(resume));
      },
    });
  }
}

function reply({ connection }: Caller, fields: Partial<Message<"WireResponse">>): boolean {
  const { id = 0, error = "", body = "", leader = 0 } = fields;
  return connection.write(streamFrame(encode("WireResponse", { id, error, body, leader })));
}
