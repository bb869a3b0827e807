/** Unix stream sockets. They connect goroutines of one program. Binding to a path creates a file on the disk. */
import type { Node } from "../../../../sim/disk/names.ts";
import { ERRNO, OPEN, WORKING_DIRECTORY } from "./abi.ts";
import type { Endpoint, Receiving, Transport } from "./endpoints.ts";
import type { Span } from "./memory.ts";
import { openFile } from "./path-calls.ts";
import { Pipe } from "./pipes.ts";
import { socketNodes } from "./status.ts";
import { Readiness } from "./task.ts";
import type { Volume } from "./volume.ts";

/** The bound Unix sockets of one boot, keyed by their file on the disk or by their abstract name. */
export type UnixNames = Map<Node | string, UnixSocket>;

const UNNAMED: Endpoint = { name: "@", port: 0 };
const BACKLOG_MAX = 4096;

export class UnixSocket implements Transport {
  readonly readiness: Readiness = new Readiness(
    () => this.#link?.incoming.canRead() ?? (this.#backlog?.length ?? 0) > 0,
    () => this.#link?.outgoing.canWrite() ?? false,
  );
  readonly #volume: Volume;
  readonly #names: UnixNames;
  readonly #isStream: boolean;
  #local = UNNAMED;
  #key: Node | string | null = null;
  #backlog: UnixSocket[] | null = null;
  #link: { readonly incoming: Pipe; readonly outgoing: Pipe; readonly peer: UnixSocket } | null = null;

  /**
   * If `isStream` is false, the socket cannot bind and every connect fails, as for a syslog or systemd client with no
   * server.
   */
  constructor(volume: Volume, names: UnixNames, isStream = true) {
    this.#volume = volume;
    this.#names = names;
    this.#isStream = isStream;
  }

  /** Creates a second socket that is connected to this one, and returns it. */
  pair(): UnixSocket {
    const peer = new UnixSocket(this.#volume, this.#names);
    const incoming = new Pipe(this.#volume.task);
    const outgoing = new Pipe(this.#volume.task);
    for (const pipe of [incoming, outgoing]) pipe.watchers.push(this.readiness, peer.readiness);
    this.#link = { incoming, outgoing, peer };
    peer.#link = { incoming: outgoing, outgoing: incoming, peer: this };
    return peer;
  }

  local(): Endpoint {
    return this.#local;
  }

  peer(): Endpoint | null {
    return this.#link?.peer.local() ?? null;
  }

  bind(to: Endpoint): number {
    const volume = this.#volume;
    // An empty name requests an automatic address, which a client binds so that a server could reply. Nothing is needed
    // here.
    if (to.name === "") return 0;
    if (!this.#isStream) return volume.task.refuse("made the system call bind for a Unix socket that is not a stream");
    if (this.#key !== null) return ERRNO.EINVAL;
    const take = (key: Node | string): number => {
      [this.#key, this.#local] = [key, to];
      this.#names.set(key, this);
      return 0;
    };
    if (to.name.startsWith("@")) return this.#names.has(to.name) ? ERRNO.EADDRINUSE : take(to.name);
    const place = volume.place(WORKING_DIRECTORY, to.name);
    return volume.atPlaces("open", [place], (files) => {
      if (volume.nodeAt(place.path) !== null) return ERRNO.EADDRINUSE;
      const { node, handle } = openFile(volume, files, place.path, OPEN.create);
      volume.operate(files, "close", handle);
      socketNodes.add(node);
      return take(node);
    });
  }

  listen(): number {
    if (this.#key === null || this.#link !== null) return ERRNO.EINVAL;
    this.#backlog ??= [];
    return 0;
  }

  accept(): Transport | number {
    return this.#backlog === null ? ERRNO.EINVAL : (this.#backlog.shift() ?? ERRNO.EAGAIN);
  }

  connect({ name }: Endpoint): number {
    if (this.#link !== null) return ERRNO.EISCONN;
    const key = name.startsWith("@") ? name : this.#volume.nodeAt(this.#volume.place(WORKING_DIRECTORY, name).path);
    if (key === null) return ERRNO.ENOENT;
    const listener = this.#names.get(key);
    if (listener === undefined || listener.#backlog === null || !this.#isStream) return ERRNO.ECONNREFUSED;
    if (listener.#backlog.length >= BACKLOG_MAX) return ERRNO.EAGAIN;
    const accepted = this.pair();
    accepted.#local = listener.#local;
    listener.#backlog.push(accepted);
    listener.readiness.changed();
    return 0;
  }

  receive(into: readonly Span[], how?: Receiving): number {
    return this.#link?.incoming.read(into, how?.isPeeking) ?? ERRNO.ENOTCONN;
  }

  send(bytes: Uint8Array, to: Endpoint | null): number {
    if (to !== null && !this.#isStream) return this.connect(to);
    return this.#link?.outgoing.write(bytes) ?? ERRNO.ENOTCONN;
  }

  shutdown({ reading, writing }: { readonly reading: boolean; readonly writing: boolean }): number {
    if (reading) this.#link?.incoming.close("hasReader");
    if (writing) this.#link?.outgoing.close("hasWriter");
    return 0;
  }

  close(): number {
    if (this.#key !== null) this.#names.delete(this.#key);
    for (const waiting of this.#backlog ?? []) waiting.close();
    return this.shutdown({ reading: true, writing: true });
  }
}
