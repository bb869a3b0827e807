/**
 * Runs Node's native HTTP/2 sessions (nghttp2) over simulated sockets, through Node's adapter for JavaScript streams.
 * runtime/engine/event-hooks.ts explains how their native immediates become part of a simulated event.
 */
import type { Socket } from "node:net";
import { eventHooks, resumeEvent } from "../../engine/event-hooks.ts";
import { current } from "../../guards/kit.ts";
import type { Boot } from "../boot.ts";
import type { Internal } from "../internals.ts";
import { asWriter, followWriters } from "./http2-callers.ts";
import { hidden, nativeResources } from "./http2-cleanup.ts";
import { osConstants } from "../platform/constants.ts";

type Callback = (this: unknown, ...args: unknown[]) => unknown;
type NativeSession = {
  ping(payload: Uint8Array, callback: Callback): boolean;
  settings(callback: Callback): boolean;
  destroy(...args: unknown[]): void;
};

/**
 * Each boot's HTTP/2 callbacks. The native binding holds only one set per process, so calls are routed through this
 * map.
 */
const callbacksOf = new WeakMap<object, readonly Callback[]>();
const routerOf = (index: number): Callback =>
  function (...args) {
    resumeEvent();
    const owner = current();
    if (owner === null) throw new Error("Real HTTP/2 does not work in a process in which a guest has used it.");
    return callbacksOf.get(owner)![index]!.apply(this, args);
  };

/**
 * Wraps a callback from native code so that it runs as part of the host's current event. Outside an event it is
 * skipped.
 */
const resuming = (callback: Callback): Callback =>
  function (...args) {
    resumeEvent();
    return current() === null ? 0 : callback.apply(this, args);
  };

/**
 * Wraps a callback that native code calls once. The reference is dropped when the boot ends, so the boot can be freed.
 */
function releasable(request: { callback?: Callback }): Callback {
  nativeResources().requests.add(request);
  return (...args) => {
    if (request.callback === undefined) return;
    resumeEvent();
    if (current() === null) return;
    nativeResources().requests.delete(request);
    request.callback(...args);
  };
}

/** Subclasses a native class so that the callbacks assigned to the named properties run as part of the host's event. */
function withResuming(Real: new () => object, names: readonly string[]): new () => object {
  const Own = class extends Real {};
  for (const name of names)
    Object.defineProperty(Own.prototype, name, {
      set(callback: Callback) {
        Object.defineProperty(this, name, { value: resuming(callback), configurable: true, writable: true });
      },
    });
  return Own;
}

/** Returns the bindings `http2` and `js_stream` for one boot, keyed by those names. */
export function makeHttp2({ host, internals }: Boot): { readonly [name: string]: Internal } {
  const real = internals.internalBinding("http2");
  let callbacks: readonly Callback[] = [];
  /**
   * Wraps a ping or settings callback to report the round trip in virtual time. Native code would use the real clock.
   */
  const timed = (callback: Callback): Callback => {
    const startUs = host.clock.monotonicUs();
    return releasable({
      callback: (isAcknowledged, _realMs, ...rest) =>
        callback(isAcknowledged, (host.clock.monotonicUs() - startUs) / 1000, ...rest),
    });
  };
  const RealSession = real["Http2Session"] as new (...args: unknown[]) => NativeSession;
  class Http2Session extends RealSession {
    constructor(...args: unknown[]) {
      super(...args);
      eventHooks().needsTurn = true;
      nativeResources().sessions.add(this);
      callbacksOf.set(current()!, callbacks);
      real["setCallbackFunctions"](...callbacks.map((_, i) => routerOf(i)));
    }

    override destroy(...args: unknown[]): void {
      nativeResources().sessions.delete(this);
      super.destroy(...args);
    }

    /** Sends a ping. The default payload is zeros, because Node would fill it with the real time. */
    override ping(payload: Uint8Array | undefined, callback: Callback): boolean {
      return super.ping(payload ?? new Uint8Array(8), timed(callback));
    }

    override settings(callback: Callback): boolean {
      return super.settings(timed(callback));
    }
  }
  const { JSStream } = internals.internalBinding("js_stream");
  return {
    http2: { ...real, Http2Session, setCallbackFunctions: (...given: Callback[]) => (callbacks = given) },
    js_stream: { JSStream: withResuming(JSStream, ["onwrite", "onshutdown", "onreadstart", "onreadstop"]) },
  };
}

/** Returns the exports of Node's internal module `id`, patched if simulated HTTP/2 needs changes to that module. */
export function adaptForHttp2(id: string, exports: Internal): object {
  if (id === "internal/js_stream_socket") return forSockets(exports as never);
  if (id === "internal/http2/core") followWriters(exports["Http2Stream"].prototype);
  if (id !== "internal/stream_base_commons") return exports;
  // Node cancels a destroyed stream's writes from a native immediate, so each write callback must rejoin the host's
  // event.
  const adapted =
    (write: Callback): Callback =>
    (...args) => {
      const { requests } = nativeResources();
      let request: Internal = {};
      const done: Callback = (...results) => {
        requests.delete(request);
        return (args.at(-1) as Callback)(...results);
      };
      request = write(...args.with(-1, resuming(done))) as Internal;
      if (request?.["async"] === true) requests.add(request);
      return request;
    };
  return {
    ...exports,
    writeGeneric: adapted(exports["writeGeneric"]),
    writevGeneric: adapted(exports["writevGeneric"]),
  };
}

const SOCKET_METHODS: readonly string[] =
  "_getpeername _getsockname ref unref getPeerCertificate getCertificate getCipher getProtocol".split(" ");
const TLS_FIELDS: readonly string[] = "encrypted alpnProtocol servername authorized authorizationError".split(" ");

/**
 * Extends Node's adapter for JavaScript streams with what an HTTP/2 session needs from a socket: its addresses, its TLS
 * details and the "connect" event.
 */
function forSockets(Adapter: new (socket: Socket) => Socket & { doWrite(...args: unknown[]): number }): object {
  return class extends Adapter {
    constructor(socket: Socket & Internal) {
      super(socket);
      Object.assign(this, { connecting: socket.connecting === true || socket["secureConnecting"] === true });
      for (const name of SOCKET_METHODS)
        if (name in socket) Object.assign(this, { [name]: (...args: unknown[]) => socket[name](...args) });
      if (socket["encrypted"])
        for (const name of TLS_FIELDS) Object.defineProperty(this, name, { get: () => socket[name] });
      socket.once(socket["encrypted"] ? "secureConnect" : "connect", () =>
        Object.assign(this, { connecting: false }).emit("connect"),
      );
    }

    /**
     * Fails with EPIPE, as TCP does, if a closing session writes during shutdown. Node's adapter would fail an
     * assertion.
     */
    override doWrite(...args: unknown[]): number {
      if (hidden(this, "kCurrentShutdownRequest")) return -osConstants.errno.EPIPE;
      return asWriter(this, args[1] as Uint8Array[], () => super.doWrite(...args));
    }
  };
}
