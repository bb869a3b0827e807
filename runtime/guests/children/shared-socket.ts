/**
 * A TCP connection that may be open in several processes, because one has sent its handle to another. It closes when the
 * last of them closes it. The network delivers its events to one process: the latest that reads from it.
 */
import type { Connection, ConnectionHandlers } from "../../../sim/host.ts";
import type { Incarnation } from "../../../sim/kernel.ts";
import type { MachineProcess } from "../machines/process.ts";

type Holder = {
  readonly process: MachineProcess;
  handlers: ConnectionHandlers;
  isReading: boolean;
  endingCount: number;
};
type Ending = (handlers: ConnectionHandlers) => void | Promise<void>;

export class SharedSocket {
  /** The handlers to give to the network. They call those of the process that owns the connection. */
  readonly handlers: ConnectionHandlers = {
    onData: (bytes) => this.#owner.handlers.onData(bytes),
    onDrain: () => this.#owner.handlers.onDrain?.(),
    onEnd: () => this.#announce((handlers) => handlers.onEnd?.()),
    onClose: (error) => this.#announce((handlers) => handlers.onClose?.(error)),
  };
  /**
   * The connection's "end" and "close" events so far. They are repeated to every process that has the socket open and
   * reads from it.
   */
  readonly #endings: Ending[] = [];
  readonly #connection: Connection;
  readonly #holders: Set<Holder> = new Set();
  #owner!: Holder;
  /**
   * Makes another process the owner of the connection. Null until the handle is sent, and also if the connection had
   * closed by then.
   */
  #moveTo: ((owner: Incarnation) => void) | null = null;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** True if another process can still get the connection. A connection ends with the process that owns it. */
  get isOpen(): boolean {
    return this.#moveTo !== null && this.#holders.size > 0 && !this.#owner.process.hasEnded;
  }

  /** Prepares the connection for being sent to another process. */
  offer(): void {
    const { machine, incarnation } = this.#owner.process;
    this.#moveTo ??= machine.control.network.moverOf(incarnation, this.#connection.local);
  }

  /** Opens the connection in a process. `attach` gets that process's view of it, and returns the handlers. */
  hold(process: MachineProcess, attach: (connection: Connection) => ConnectionHandlers): void {
    const connection = this.#connection;
    const holder: Holder = { process, handlers: { onData: () => {} }, isReading: true, endingCount: 0 };
    this.#owner ??= holder;
    this.#holders.add(holder);
    const use = <T>(act: () => T): T => (this.#moveTo === null ? act() : this.#actAs(holder, act));
    const read = (isReading: boolean) => (): void => {
      holder.isReading = isReading;
      if (isReading) this.#repeatEndings(holder);
      use(() => (isReading || this.#otherThan(holder)?.isReading ? connection.resume() : connection.pause()));
    };
    holder.handlers = attach({
      local: connection.local,
      remote: connection.remote,
      write: (bytes) => use(() => connection.write(bytes)),
      end: () => use(() => connection.end()),
      reset: () => use(() => connection.reset()),
      setKeepAlive: (options) => use(() => connection.setKeepAlive(options)),
      pause: read(false),
      resume: read(true),
      close: () => {
        if (this.#otherThan(holder) === undefined) use(() => connection.close());
        else if (this.#owner === holder) {
          read(false)();
          this.#giveTo(this.#otherThan(holder)!);
        }
        this.#holders.delete(holder);
      },
    });
  }

  #announce(ending: Ending): void | Promise<void> {
    this.#endings.push(ending);
    this.#owner.endingCount++;
    for (const holder of this.#holders) if (holder.isReading) this.#repeatEndings(holder);
    return ending(this.#owner.handlers);
  }

  /** Sends a process that has the socket open the "end" and "close" events that it has not received yet. */
  #repeatEndings(holder: Holder): void {
    for (const ending of this.#endings.slice(holder.endingCount))
      holder.process.receive(() => void (this.#holders.has(holder) && ending(holder.handlers)));
    holder.endingCount = this.#endings.length;
  }

  /** Returns another running process that has the connection open, preferably one that is reading from it. */
  #otherThan(holder: Holder): Holder | undefined {
    const others = [...this.#holders].filter((each) => each !== holder && !each.process.hasEnded);
    return others.findLast(({ isReading }) => isReading) ?? others.at(-1);
  }

  /**
   * Makes the process of `holder` the owner of the connection while `act` runs, because the network lets only the owner
   * use a connection.
   */
  #actAs<T>(holder: Holder, act: () => T): T {
    this.#giveTo(holder);
    const result = act();
    const other = this.#otherThan(holder);
    if (!holder.isReading && other?.isReading) this.#giveTo(other);
    return result;
  }

  #giveTo(holder: Holder): void {
    if (this.#owner !== holder) this.#moveTo?.(holder.process.incarnation);
    this.#owner = holder;
  }
}
