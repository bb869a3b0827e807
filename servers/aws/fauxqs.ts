/**
 * Runs the package fauxqs, an emulator of S3, as a guest that survives restarts of its host: fauxqs keeps its
 * data in memory, and AWS loses no data in an outage. The one connection to fauxqs is in memory too, so faults do not
 * affect it and traces do not show it.
 */
import { fileURLToPath } from "node:url";
import { runAs } from "../../runtime/guards/guards.ts";
import { awsServer } from "../../runtime/guests/emulators.ts";
import { firstBasesOf } from "../../runtime/guests/project/own-programs.ts";
import { type GuestProgram, programOf } from "../../runtime/guests/project/program.ts";
import { bootGuest } from "../../runtime/guests/realm.ts";
import { requirePackages } from "../../runtime/packages/packages.ts";
import type { Connection, ConnectionHandlers, Host, Net, Timer } from "../../sim/host.ts";
import { Messages, NO_BODY, type Request, type Response, refuse, requestBytes } from "./wire.ts";

type Pending = { readonly callback: () => void; timer?: Timer };

/** The longest delay of a timer that fauxqs may set. Longer timers never fire, as they only close idle connections. */
const TIMER_US_MAX = 10_000;

/**
 * Returns the guest program that runs fauxqs. Throws UsageError, with the install command, if the package is missing.
 */
export function fauxqsProgram(): GuestProgram {
  const entry = fileURLToPath(awsServer);
  runAs(null, () => requirePackages("aws()", ["fauxqs"], firstBasesOf(entry)));
  return programOf(entry);
}

export class Fauxqs {
  /** The host's current boot. */
  #host: Host;
  readonly #timers: Set<Pending> = new Set();
  readonly #responses: Messages = new Messages();
  readonly #connected: Promise<ConnectionHandlers>;
  /** Settles when the most recently queued task has finished. */
  #last: Promise<unknown> = Promise.resolve();
  #onBytes: () => void = () => {};

  /** Starts fauxqs. Construct this object at the first boot of the host. */
  constructor(host: Host, program: GuestProgram) {
    this.#host = host;
    const { promise, resolve } = resolvers<ConnectionHandlers>();
    this.#connected = promise;
    const listen: Net["listen"] = (port, accept) => {
      this.#after(0, () => resolve(accept(this.#connection(port))));
      return { address: { host: host.name, port }, close: () => {} };
    };
    const timers = { ...host.timers, after: (us: number, callback: () => void) => this.#after(us, callback) };
    const lasting = Object.create(host, { net: { value: { ...host.net, listen } }, timers: { value: timers } });
    bootGuest(lasting, program, {}, "client");
  }

  /**
   * Moves the pending timers to a new boot of the host, where they fire at once. Call it at every boot after the first.
   */
  resume(host: Host): void {
    this.#host = host;
    for (const pending of this.#timers) this.#arm(pending, 0);
  }

  /**
   * Runs `task` after all earlier tasks have finished. Only a task may send requests to fauxqs, and a task must await
   * nothing else.
   */
  enqueue<T>(task: () => Promise<T>): Promise<T> {
    const result = this.#last.then(task);
    this.#last = result.catch(() => {});
    return result;
  }

  async ask(method: string, target: string, content: Partial<Request> = {}): Promise<Response> {
    const server = await this.#connected;
    // Drop the request's signature, so that fauxqs keeps all data in one region.
    const { authorization: _, ...headers } = content.headers ?? {};
    const bytes = requestBytes({ method, target, headers: { ...headers, host: "aws" }, body: content.body ?? NO_BODY });
    const { promise, resolve } = resolvers<Response>();
    this.#onBytes = () => {
      const message = this.#responses.next(method === "HEAD");
      if (message !== undefined) resolve({ ...message, status: Number(message.first[1]) });
    };
    this.#after(0, () => void server.onData(bytes));
    const response = await promise;
    if (response.status >= 500) refuse(`${method} ${target}, on which fauxqs fails: ${response.body}`);
    return response;
  }

  #after(delayUs: number, callback: () => void): Timer {
    const pending: Pending = { callback };
    if (delayUs <= TIMER_US_MAX) this.#arm(pending, delayUs);
    return { cancel: () => void (this.#timers.delete(pending) && pending.timer!.cancel()) };
  }

  #arm(pending: Pending, delayUs: number): void {
    this.#timers.add(pending);
    pending.timer = this.#host.timers.after(delayUs, () => {
      this.#timers.delete(pending);
      pending.callback();
    });
  }

  #connection(port: number): Connection {
    const local = { host: this.#host.name, port };
    const ignore = (): void => {};
    const write = (bytes: Uint8Array): boolean => {
      this.#responses.add(bytes);
      this.#onBytes();
      return true;
    };
    const controls = { end: ignore, reset: ignore, close: ignore, pause: ignore, resume: ignore, setKeepAlive: ignore };
    return { local, remote: { ...local, port: port + 1 }, write, ...controls };
  }
}

function resolvers<T>(): { readonly promise: Promise<T>; readonly resolve: (value: T) => void } {
  let resolve: (value: T) => void = () => {};
  const promise = new Promise<T>((given) => {
    resolve = given;
  });
  return { promise, resolve };
}
