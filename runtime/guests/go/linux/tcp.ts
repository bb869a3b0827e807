/** TCP sockets with the calls and the errors of Linux, over the sockets that `simnet` also uses. */
import { type Host, type Listener, type Net, NetError } from "../../../../sim/host.ts";
import { isLoopback, isOwnAddress, isWildcard } from "../../addresses.ts";
import { ANY_PORT_COUNT, ANY_PORT_FIRST, Socket, type Waits } from "../sockets.ts";
import { ERRNO, errnoOf } from "./abi.ts";
import { type Endpoint, OPTION, route, type SocketOptions, sourceFor, type Transport, UNBOUND } from "./endpoints.ts";
import { lengthOf, type Span } from "./memory.ts";
import { Readiness, type Task } from "./task.ts";

type Accept = Parameters<Net["listen"]>[1];

/** A Socket takes a whole write or nothing, so a large one is split, and meets backpressure. */
const WRITE_BYTES_MAX = 65_536;
/** The calls that wait are counted by the kernel. */
const AT_ONCE: Waits = { expect: () => (wake) => wake?.() };
const KEEP_ALIVE_OPTIONS: readonly number[] = [
  OPTION.keepAlive,
  OPTION.keepIdle,
  OPTION.keepInterval,
  OPTION.keepCount,
];

/** The listening ports of one boot. Servers often listen twice on a port: on loopback, and on their own address. */
export class TcpPorts {
  readonly #host: Host;
  readonly #ports = new Map<number, { readonly listener: Listener; readonly accepts: Map<string, Accept> }>();
  #count = 0;

  constructor(host: Host) {
    this.#host = host;
  }

  free(): number {
    const port = ANY_PORT_FIRST + (this.#count++ % ANY_PORT_COUNT);
    return this.#ports.has(port) && this.#ports.size < ANY_PORT_COUNT ? this.free() : port;
  }

  isTaken({ name, port }: Endpoint): boolean {
    const others = [...(this.#ports.get(port)?.accepts.keys() ?? [])];
    const covers = (wide: string, ip: string): boolean => wide === "::" || (wide === "0.0.0.0" && ip !== "::1");
    return others.some((other) => other === name || covers(other, name) || covers(name, other));
  }

  /** The host as a Socket sees it that listens on this address. */
  hostAt(name: string): Host {
    const listen: Net["listen"] = (port, accept, options) => {
      if (this.isTaken({ name, port })) throw new NetError("EADDRINUSE", `port ${port} is taken`);
      const accepts = this.#ports.get(port)?.accepts ?? new Map<string, Accept>();
      const choose: Accept = (connection) => {
        const isLocal = connection.remote.host === this.#host.name;
        const all = [...accepts];
        return (all.find(([ip]) => isLoopback(ip) === isLocal && ip !== "::1") ?? all[0]!)[1](connection);
      };
      const listener = this.#ports.get(port)?.listener ?? this.#host.net.listen(port, choose, options);
      this.#ports.set(port, { listener, accepts: accepts.set(name, accept) });
      const close = (): void => {
        if (accepts.delete(name) && accepts.size === 0 && this.#ports.delete(port)) listener.close();
      };
      return { address: listener.address, close };
    };
    return { ...this.#host, net: { ...this.#host.net, listen } };
  }
}

export class TcpSocket implements Transport {
  readonly readiness: Readiness;
  readonly #task: Task;
  readonly #ports: TcpPorts;
  readonly #options: SocketOptions;
  readonly #socket: Socket;
  #state: "new" | "listening" | "connected";
  #bound = UNBOUND;
  #dialed: Endpoint | null = null;
  /** Linux reports an error once. After that a read finds the end, and a write a broken pipe. */
  #hasReported = false;
  #isDialing = false;
  #isReadShut = false;
  #resetsOnClose = false;

  constructor(task: Task, ports: TcpPorts, options: SocketOptions, accepted?: Socket) {
    this.#task = task;
    this.#ports = ports;
    this.#options = options;
    const socket = accepted ?? new Socket(AT_ONCE, null);
    this.#socket = socket;
    this.#state = accepted === undefined ? "new" : "connected";
    this.readiness = new Readiness(
      () => this.#isReadShut || socket.canRead(),
      () => socket.canWrite(),
    );
    socket.wake = () => {
      if (this.#isDialing) this.#applyKeepAlive();
      this.#isDialing = false;
      this.readiness.changed();
    };
  }

  local(): Endpoint {
    if (this.#socket.connection === null) return this.#bound;
    const { ip, port } = this.#socket.local;
    if (this.#dialed !== null) return { name: sourceFor(this.#task, this.#dialed.name), port };
    return { name: isWildcard(this.#bound.name) ? ip : this.#bound.name, port };
  }

  peer(): Endpoint | null {
    if (this.#socket.connection === null) return null;
    const { ip, port } = this.#socket.remote;
    if (this.#dialed !== null) return isWildcard(this.#dialed.name) ? { name: ip, port } : this.#dialed;
    return { name: isLoopback(ip) ? sourceFor(this.#task, this.#bound.name) : ip, port };
  }

  bind({ name, port }: Endpoint): number {
    if (this.#bound !== UNBOUND || this.#state !== "new") return ERRNO.EINVAL;
    if (!isOwnAddress(name, this.#task.host.name)) return ERRNO.EADDRNOTAVAIL;
    if (this.#ports.isTaken({ name: this.#reachedAt(name), port })) {
      const isShared = Boolean(this.#options.get(OPTION.reusePort));
      return isShared ? this.#task.decline("a second listener with SO_REUSEPORT", ERRNO.EADDRINUSE) : ERRNO.EADDRINUSE;
    }
    this.#bound = { name, port };
    return 0;
  }

  listen(): number {
    if (this.#state !== "new") return this.#state === "listening" ? 0 : ERRNO.EINVAL;
    const [name, port] = [this.#reachedAt(this.#bound.name), this.#bound.port || this.#ports.free()];
    const result = this.#socket.listen(this.#ports.hostAt(name), name, port);
    if (typeof result === "string") return errnoOf(result);
    this.#bound = { name: this.#bound.name, port };
    this.#state = "listening";
    return 0;
  }

  accept(options: SocketOptions): Transport | number {
    if (this.#state !== "listening") return ERRNO.EINVAL;
    const result = this.#socket.accept();
    if (typeof result === "string") return errnoOf(result);
    const accepted = new TcpSocket(this.#task, this.#ports, options, result);
    accepted.#bound = this.#bound;
    accepted.#applyKeepAlive();
    return accepted;
  }

  connect(to: Endpoint): number {
    if (this.#state !== "new") return ERRNO.EISCONN;
    if (this.#bound.port !== 0)
      return this.#task.refuse("made the system call connect from a port of its own choice, which is not simulated");
    const host = route(this.#task, to.name);
    if (host === null) return ERRNO.ENETUNREACH;
    [this.#state, this.#dialed, this.#isDialing] = ["connected", to, true];
    this.#socket.dial(this.#task.host, { host, port: to.port }).connected();
    return ERRNO.EINPROGRESS;
  }

  takeError(): number {
    const { error } = this.#socket;
    return error === null || error === "EPIPE" ? 0 : this.#once(error, 0);
  }

  receive(into: readonly Span[]): number {
    if (this.#state !== "connected") return ERRNO.ENOTCONN;
    const result = this.#socket.read(lengthOf(into));
    if (typeof result !== "string") return this.#task.memory.scatter(into, result);
    if (result === "EAGAIN") return this.#isReadShut ? 0 : ERRNO.EAGAIN;
    return result === "EOF" ? 0 : this.#once(result, 0);
  }

  send(bytes: Uint8Array): number {
    if (this.#state !== "connected") return ERRNO.EPIPE;
    if (!this.#socket.canWrite()) return ERRNO.EAGAIN;
    const part = bytes.length > WRITE_BYTES_MAX ? bytes.slice(0, WRITE_BYTES_MAX) : bytes;
    const result = this.#socket.write(part);
    return result === true ? part.length : result === "EPIPE" ? ERRNO.EPIPE : this.#once(result, ERRNO.EPIPE);
  }

  shutdown({ reading, writing }: { readonly reading: boolean; readonly writing: boolean }): number {
    if (this.#socket.connection === null) return ERRNO.ENOTCONN;
    this.#isReadShut ||= reading;
    const result = !writing || this.#socket.closeWrite();
    this.readiness.changed();
    return result === true ? 0 : errnoOf(result);
  }

  configure(option: number, address: number): number {
    const { memory } = this.#task;
    if (option === OPTION.linger) this.#resetsOnClose = memory.int32(address) !== 0 && memory.int32(address + 4) === 0;
    if (KEEP_ALIVE_OPTIONS.includes(option)) this.#applyKeepAlive();
    return 0;
  }

  close(): number {
    if (this.#resetsOnClose) this.#socket.connection?.reset();
    this.#socket.close();
    return 0;
  }

  /** No other host has an address of IPv6. */
  #reachedAt(name: string): string {
    return name === "::" && this.#options.get(OPTION.ipv6Only) ? "::1" : name;
  }

  #once(code: string, afterwards: number): number {
    if (this.#hasReported) return afterwards;
    this.#hasReported = true;
    return errnoOf(code);
  }

  #applyKeepAlive(): void {
    const [isOn, idle = 0, interval = 0, probesMax = 0] = KEEP_ALIVE_OPTIONS.map((key) => this.#options.get(key));
    const options = { idleUs: idle * 1_000_000, intervalUs: interval * 1_000_000, probesMax };
    this.#socket.connection?.setKeepAlive(isOn ? options : null);
  }
}
