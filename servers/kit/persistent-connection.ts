/** A persistent connection to a server, for one request at a time. It reconnects after the server has closed it. */
import type { Address, Connection, Host } from "../../sim/host.ts";
import { StoreError } from "../store.ts";

/**
 * Parses a reply. It receives all bytes that have arrived since the request, and returns undefined while the reply is
 * incomplete.
 */
export type Parse<T> = (received: Buffer) => T | undefined;

const ANSWER_US_MAX = 60_000_000;

export class PersistentConnection {
  readonly #host: Host;
  readonly #to: Address;
  readonly #greet: () => Promise<unknown>;
  #connection: Connection | null = null;
  #onData: (bytes: Uint8Array) => void = () => {};
  #onLost: () => void = () => {};

  /** `greet` is called after each connect, and may send requests through this object to log in. */
  constructor(host: Host, to: Address, greet: () => Promise<unknown> = async () => {}) {
    this.#host = host;
    this.#to = to;
    this.#greet = greet;
  }

  async ask<T>(request: Uint8Array, parse: Parse<T>): Promise<T> {
    const connection = this.#connection ?? (await this.#open());
    return new Promise((resolve, reject) => {
      let received = Buffer.alloc(0);
      this.#onLost = () => {
        timer.cancel();
        this.close();
        reject(new StoreError(`${this.#to.host} did not answer Seedbed's own query`));
      };
      const timer = this.#host.timers.after(ANSWER_US_MAX, this.#onLost);
      this.#onData = (bytes) => {
        received = Buffer.concat([received, bytes]);
        const result = parse(received);
        if (result === undefined) return;
        timer.cancel();
        this.#onData = () => {};
        resolve(result);
      };
      connection.write(request);
    });
  }

  close(): void {
    this.#connection?.close();
    this.#connection = null;
  }

  async #open(): Promise<Connection> {
    const lost = (): void => {
      this.close();
      this.#onLost();
    };
    const handlers = { onData: (bytes: Uint8Array) => this.#onData(bytes), onEnd: lost, onClose: lost };
    const connection = await this.#host.net
      .connect(this.#to, () => handlers)
      .catch(({ code }) => {
        throw new StoreError(`${this.#to.host} cannot be reached: ${code}`);
      });
    this.#connection = connection;
    await this.#greet();
    return connection;
  }
}
