/**
 * The states and events of the WHATWG standard, over Node's WebSocket, which speaks the protocol. Node's own differ
 * between its versions: 20 never closes a failed attempt, and reports an error from within `close`.
 */
import { eventHooks } from "../../engine/event-hooks.ts";
import type { Boot } from "../boot.ts";
import type { Internal } from "../internals.ts";

const STATES = { CONNECTING: 0, OPEN: 1, CLOSING: 2, CLOSED: 3 };
const { CONNECTING, OPEN, CLOSING, CLOSED } = STATES;
const ABNORMAL = { code: 1006, reason: "", wasClean: false };

/** `undici` is the boot's own copy. Relative URLs are resolved against `base`. */
export function makeWebSocket(boot: Boot, undici: Internal, base: string): Internal {
  const tasks = makeTasks(boot);
  class WebSocket extends EventTarget {
    readonly #inner: Internal;
    #state = CONNECTING;
    #hasOpened = false;
    #binaryType = "blob";
    /** What was sent too late stays in `bufferedAmount`. */
    #unsentBytes = 0;

    constructor(url: string, protocols: unknown = []) {
      super();
      tasks.hold();
      const inner = new undici["WebSocket"](URL.canParse(url, base) ? new URL(url, base) : url, protocols);
      this.#inner = Object.assign(inner, { binaryType: "arraybuffer" });
      inner.onopen = () => tasks.run(() => this.#open());
      inner.onmessage = ({ data }: MessageEvent) => tasks.run(() => this.#receive(data));
      // Only a violation of the protocol has a reason. Newer versions also report a lost connection here.
      inner.onerror = ({ error }: Internal) => tasks.run(() => this.#end(ABNORMAL, Boolean(error?.["message"])));
      inner.onclose = (event: typeof ABNORMAL) => tasks.run(() => this.#end(event));
    }

    get readyState(): number {
      // The server's closing handshake comes after the messages that still wait.
      return this.#state === OPEN && this.#inner["readyState"] !== OPEN && tasks.isIdle() ? CLOSING : this.#state;
    }

    get bufferedAmount(): number {
      return this.#inner["bufferedAmount"] + this.#unsentBytes;
    }

    get binaryType(): string {
      return this.#binaryType;
    }

    set binaryType(type: string) {
      if (type === "blob" || type === "arraybuffer") this.#binaryType = type;
    }

    send(data: Internal): void {
      if (this.#state === CONNECTING) throw new DOMException("Still in CONNECTING state.", "InvalidStateError");
      if (this.#inner["readyState"] === OPEN) this.#inner["send"](data);
      else
        this.#unsentBytes += data instanceof Blob ? data.size : (data?.["byteLength"] ?? Buffer.byteLength(`${data}`));
    }

    close(code?: number, reason?: string): void {
      const isConnecting = this.#state === CONNECTING;
      tasks.hold();
      // It checks the arguments. A reason needs a code.
      this.#inner["close"](code ?? (reason ? 1000 : undefined), reason);
      if (this.#state !== CLOSED) this.#state = CLOSING;
      if (isConnecting) tasks.run(() => this.#end(ABNORMAL));
    }

    #open(): void {
      if (this.#state !== CONNECTING) return;
      this.#state = OPEN;
      this.#hasOpened = true;
      this.dispatchEvent(new Event("open"));
    }

    #receive(received: string | ArrayBuffer): void {
      if (this.#state !== OPEN) return;
      const data = typeof received === "string" || this.#binaryType !== "blob" ? received : new Blob([received]);
      this.dispatchEvent(new undici["MessageEvent"]("message", { data, origin: new URL(this.#inner["url"]).origin }));
    }

    #end({ code, reason, wasClean }: typeof ABNORMAL, isViolation = false): void {
      if (this.#state === CLOSED) return;
      this.#state = CLOSED;
      // An open connection that is lost only closes.
      const hasFailed = isViolation || !this.#hasOpened || !boot.followsLinux;
      if (code === ABNORMAL.code && hasFailed) this.dispatchEvent(new Event("error"));
      this.dispatchEvent(new undici["CloseEvent"]("close", { code, reason, wasClean }));
    }

    static {
      for (const name of ["url", "protocol", "extensions"]) {
        const get = function (this: WebSocket): string {
          return this.#inner[name];
        };
        Object.defineProperty(WebSocket.prototype, name, { configurable: true, enumerable: true, get });
      }
    }
  }
  defineHandlers(WebSocket.prototype, ["open", "message", "error", "close"]);
  Object.defineProperty(WebSocket.prototype, Symbol.toStringTag, { configurable: true, value: "WebSocket" });
  Object.assign(WebSocket.prototype, STATES);
  return Object.assign(WebSocket, STATES);
}

/** Defines `onopen` and the like. A handler keeps the place among the listeners at which it was first set. */
export function defineHandlers(owner: object, types: readonly string[]): void {
  for (const type of types) {
    const handlers = new WeakMap<object, Internal | null>();
    Object.defineProperty(owner, `on${type}`, {
      configurable: true,
      enumerable: true,
      get() {
        return handlers.get(this) ?? null;
      },
      set(handler) {
        if (!handlers.has(this))
          this.addEventListener(type, (event: Event) => handlers.get(this)?.["call"](this, event));
        handlers.set(this, typeof handler === "function" ? handler : null);
      },
    });
  }
}

type Tasks = {
  /** Runs a task at once if it is the first of the host's event, and otherwise in an event of its own. */
  run(task: () => void): void;
  /** No further task runs in this event of the host. */
  hold(): void;
  isIdle(): boolean;
};

/** Promises settle between two tasks, so a program that awaits each message misses none. */
function makeTasks({ soon }: Boot): Tasks {
  const waiting: (() => void)[] = [];
  let isBusy = false;
  eventHooks().afterEvent.push(() => (isBusy = false));
  const next = (): void => {
    isBusy = true;
    waiting.shift()!(); // each task has one call
  };
  return {
    run: (task) => (waiting.push(task) > 1 || isBusy ? soon(next) : next()),
    hold: () => (isBusy = true),
    isIdle: () => waiting.length === 0,
  };
}
