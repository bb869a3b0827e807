/** A client's connection to a member. `ask` waits for the response to one request at a time. */
import type { Address, Connection, Host } from "../../sim/host.ts";
import { StreamFrames, streamFrame } from "../kit/frame.ts";
import type { Message } from "./messages.ts";
import { decode, encode } from "./protobuf.ts";

export type WireResponse = Message<"WireResponse">;

type LinkHost = Pick<Host, "timers"> & { readonly net: Pick<Host["net"], "connect"> };

export class Link {
  readonly #host: LinkHost;
  #connection: Connection | null = null;
  #waiting: { readonly id: number; readonly answer: (response: WireResponse | null) => void } | null = null;
  isClosed = false;
  onPush: (response: WireResponse) => void = () => undefined;
  onClose: () => void = () => undefined;

  private constructor(host: LinkHost) {
    this.#host = host;
  }

  static async open(host: LinkHost, to: Address, timeoutUs: number): Promise<Link | null> {
    const link = new Link(host);
    // Frames have no size limit, because the response to a range request may be as large as the whole store.
    const frames = new StreamFrames(Number.POSITIVE_INFINITY);
    try {
      link.#connection = await host.net.connect(
        to,
        () => ({
          onData: (bytes) => {
            for (const payload of frames.push(bytes)) link.#take(decode("WireResponse", payload));
          },
          onEnd: () => link.close(),
          onClose: () => link.close(),
        }),
        { timeoutUs },
      );
      return link;
    } catch {
      return null;
    }
  }

  /**
   * Sends a request and resolves with its response. If the connection fails or the timeout passes, it closes the
   * connection and resolves with null.
   */
  ask(request: Message<"WireRequest">, timeoutUs: number): Promise<WireResponse | null> {
    return new Promise((answer) => {
      const timer = this.#host.timers.after(timeoutUs, () => this.close());
      this.#waiting = {
        id: request.id,
        answer: (response) => {
          timer.cancel();
          answer(response);
        },
      };
      this.send(request);
    });
  }

  send(request: Message<"WireRequest">): void {
    this.#connection?.write(streamFrame(encode("WireRequest", request)));
  }

  #take(response: WireResponse): void {
    if (response.id !== this.#waiting?.id) {
      this.onPush(response);
      return;
    }
    const { answer } = this.#waiting;
    this.#waiting = null;
    answer(response);
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.#connection?.reset();
    this.#waiting?.answer(null);
    this.#waiting = null;
    this.onClose();
  }
}
