/**
 * A client of a group of CRDT stores. It sends each request to the store that the caller names, and ensures that an
 * update is executed at most once.
 *
 * Each request names the boot of the store for which it is meant. If another boot receives it, that boot replies
 * "moved". The network may have duplicated the request and delivered one copy to the earlier boot, so the client then
 * retries a read, but not an update.
 *
 * Each reply names the command whose result it carries. A reply with the result of another command is a bug in the
 * store, and violates ANSWER_PROPERTY.
 */
import type { DatagramSocket, Host, PlainData } from "../../sim/host.ts";
import { compareText } from "../kit/text.ts";
import { openLarge } from "../kit/large-datagrams.ts";
import type { StoreCall } from "./kind.ts";
import { nameOfCommand, storeCodec, type StoreMessage, type StoreReply, type StoreRequest } from "./protocol.ts";

export type StoreClientOptions = {
  readonly stores: readonly string[];
  readonly storePort: number;
  readonly clientPort: number;
  /** How long the client waits for the reply to a request before it gives up. */
  readonly timeoutUs: number;
};

export type StoreAnswer =
  | { readonly kind: "answer"; readonly reply: StoreReply }
  /** The request did not take effect, and never will. */
  | { readonly kind: "refused"; readonly error: string }
  /** The request timed out. If it was an update, it may have taken effect. */
  | { readonly kind: "silence" }
  /** The store has restarted since its last reply to this client. The earlier boot may have executed the update. */
  | { readonly kind: "moved" };

/** The property that is violated when a client receives the result of a request other than the one that it sent. */
export const ANSWER_PROPERTY = "crdt-answer-of-own-command";

/** The kind of observation that the client publishes, with the request's id, each time it sends a request. */
export const REQUEST_KIND = "crdt-request";

type RequestBody = Omit<StoreRequest, "request" | "boot" | "client">;

export class StoreClient {
  readonly #host: Host;
  readonly #options: StoreClientOptions;
  readonly #socket: DatagramSocket<StoreMessage>;
  /** The boot number in each store's most recent reply. */
  readonly #boots: Map<string, number> = new Map();
  readonly #waiting: Map<number, (reply: StoreReply | null) => void> = new Map();
  /** The client's id, "host#boot", which differs for each of its boots. */
  readonly #name: string;
  #request = 0;

  constructor(host: Host, options: StoreClientOptions) {
    this.#host = host;
    this.#options = options;
    this.#name = `${host.name}#${host.boot.incarnation}`;
    this.#socket = openLarge(host, {
      port: options.clientPort,
      codec: storeCodec,
      onMessage: (message) => this.#take(message as StoreReply),
    });
  }

  update(store: string, call: StoreCall, copies: number): Promise<StoreAnswer> {
    return this.#ask(store, { type: "update", call, copies });
  }

  read(store: string): Promise<StoreAnswer> {
    return this.#ask(store, { type: "read" });
  }

  /**
   * Polls the stores every `pauseUs`. Resolves to true once they all report the same updates in one poll, or to false
   * after the timeout.
   */
  async agree(pauseUs: number, stores: readonly string[] = this.#options.stores): Promise<boolean> {
    const endUs = this.#host.clock.monotonicUs() + this.#options.timeoutUs;
    while (this.#host.clock.monotonicUs() < endUs) {
      const answers = await Promise.all(stores.map((store) => this.#ask(store, { type: "held" })));
      const states = answers.map((answer) => (answer.kind === "answer" ? textOf(answer.reply) : null));
      if (states.every((state) => state !== null && state === states[0])) return true;
      await this.#host.timers.sleep(pauseUs);
    }
    return false;
  }

  #take(reply: StoreReply): void {
    // Ignore a reply to an earlier boot of this client, which used the same request numbers.
    if (reply.client !== this.#name) return;
    const settle = this.#waiting.get(reply.request);
    if (settle === undefined) return;
    const asked = nameOfCommand({ client: this.#name, request: reply.request });
    this.#host.always(reply.command === asked, ANSWER_PROPERTY, () => ({ asked, given: reply.command }));
    settle(reply);
  }

  async #ask(store: string, body: RequestBody): Promise<StoreAnswer> {
    const endUs = this.#host.clock.monotonicUs() + this.#options.timeoutUs;
    for (;;) {
      const leftUs = endUs - this.#host.clock.monotonicUs();
      if (leftUs <= 0) return { kind: "refused", error: "the store boots again and again" };
      const reply = await this.#send(store, { ...body, boot: this.#boots.get(store) ?? 1 }, leftUs);
      if (reply === null) return { kind: "silence" };
      this.#boots.set(store, reply.boot);
      if (reply.type === "refused") return { kind: "refused", error: reply.error ?? "refused" };
      if (reply.type !== "moved") return { kind: "answer", reply };
      if (body.type === "update") return { kind: "moved" };
    }
  }

  #send(store: string, body: RequestBody & Pick<StoreRequest, "boot">, timeoutUs: number): Promise<StoreReply | null> {
    return new Promise((resolve) => {
      const number = ++this.#request;
      const timer = this.#host.timers.after(timeoutUs, () => settle(null));
      const settle = (reply: StoreReply | null): void => {
        this.#waiting.delete(number);
        timer.cancel();
        resolve(reply);
      };
      this.#waiting.set(number, settle);
      this.#host.observe(REQUEST_KIND, () => nameOfCommand({ client: this.#name, request: number }));
      this.#socket.send(
        { host: store, port: this.#options.storePort },
        { ...body, client: this.#name, request: number },
      );
    });
  }
}

function textOf({ held }: StoreReply): string {
  const sorted = Object.entries((held ?? {}) as { readonly [actor: string]: PlainData }).sort((a, b) =>
    compareText(a[0], b[0]),
  );
  return JSON.stringify(sorted);
}
