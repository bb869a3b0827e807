/** Disconnects clients that hold memory without progress: a request that never ends, or a response that is not read. */
import type * as Grpc from "@grpc/grpc-js";

export type StallOptions = {
  readonly stallMsMax: number;
  /** Closes the connection of the client at `peer`, which is "address:port". */
  readonly disconnect: (peer: string, reason: string) => void;
};

/**
 * Minimum size of a response that counts towards a connection's unsent bytes. The limit on streams bounds smaller ones.
 */
const LARGE_BYTES = 65_536;
/** Limit on the unsent bytes of large responses on one connection. A single response may exceed it. */
const UNSENT_BYTES_MAX = 134_217_728;

/** Returns a gRPC interceptor that disconnects stalled clients. Responses must already be encoded as buffers. */
export function stallInterceptor(grpc: typeof Grpc, { stallMsMax, disconnect }: StallOptions): Grpc.ServerInterceptor {
  /**
   * The calls that are waiting for their client, oldest first, each with the value of `sweeps` when it began to wait.
   */
  const waiting = new Map<Grpc.ServerInterceptingCallInterface, number>();
  const unsent = new Map<string, number>();
  const sweepsMax = 4;
  let sweeps = 0;
  setInterval(() => {
    sweeps += 1;
    for (const [call, since] of waiting) {
      if (sweeps - since <= sweepsMax) break;
      waiting.delete(call);
      disconnect(call.getPeer(), "It has stalled within a request or a response.");
    }
  }, stallMsMax / sweepsMax).unref();

  /**
   * Adds to a peer's unsent bytes, and disconnects it if it was already over the limit. Returns a function that
   * subtracts them.
   */
  const charge = (peer: string, bytes: number): (() => void) => {
    const before = unsent.get(peer) ?? 0;
    if (before > UNSENT_BYTES_MAX) disconnect(peer, "It asks for more than it reads.");
    unsent.set(peer, before + bytes);
    return () => {
      const left = unsent.get(peer)! - bytes;
      if (left === 0) unsent.delete(peer);
      else unsent.set(peer, left);
    };
  };

  class WatchedCall extends grpc.ServerInterceptingCall {
    readonly #call: Grpc.ServerInterceptingCallInterface;
    #refund: (() => void) | null = null;
    #isOver = false;

    constructor(call: Grpc.ServerInterceptingCallInterface) {
      super(call);
      this.#call = call;
    }

    override start(listener: Parameters<Grpc.ServerInterceptingCall["start"]>[0]): void {
      this.#call.start({
        onReceiveMetadata: (metadata) => listener.onReceiveMetadata(metadata),
        onReceiveMessage: (message) => listener.onReceiveMessage(message),
        onReceiveHalfClose: () => {
          if (this.#refund === null) waiting.delete(this.#call);
          listener.onReceiveHalfClose();
        },
        // gRPC also calls this after a successful call has sent its status.
        onCancel: () => {
          this.#isOver = true;
          this.#release();
          listener.onCancel();
        },
      });
    }

    override sendMessage(message: Buffer, callback: () => void): void {
      if (this.#isOver) return;
      waiting.set(this.#call, sweeps);
      this.#refund = message.length < LARGE_BYTES ? nothing : charge(this.#call.getPeer(), message.length);
      this.#call.sendMessage(message, () => {
        this.#release();
        callback();
      });
    }

    #release(): void {
      waiting.delete(this.#call);
      this.#refund?.();
      this.#refund = null;
    }
  }

  return ({ requestStream }, call) => {
    if (!requestStream) waiting.set(call, sweeps);
    return new WatchedCall(call);
  };
}

function nothing(): void {}
