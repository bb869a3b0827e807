/**
 * Breaks established connections for the faults `reset`, `clean-close` and `blackhole`, and counts how connections
 * ended. docs/simulation/faults.md describes these faults. Loopback connections are neither broken nor counted.
 */
import type { ActiveFault, Kernel } from "../kernel.ts";
import type { Endpoint } from "./endpoint.ts";
import type { Flow } from "./link.ts";
import { isSameMachine } from "./net-host.ts";
import type { Segment } from "./segment.ts";

export type BreakOptions = {
  readonly how: "reset" | "clean-close" | "blackhole";
  /**
   * Returns true if the fault may affect connections between these two hosts. It is tried with both orders of the
   * arguments.
   */
  readonly isBetween: (host: string, peer: string) => boolean;
  /**
   * If set, the fault waits for data sent to ("request") or by ("reply") the end that accepted a connection, and drops
   * that data.
   */
  readonly loses?: "request" | "reply" | undefined;
  /**
   * If set, the fault affects one connection. This is its index, modulo the number of connections, in the order of
   * opening.
   */
  readonly pick?: number | undefined;
  /**
   * If set, the fault affects only the connection with this number, provided that it is open and passes `isBetween`.
   */
  readonly connection?: number | undefined;
  /**
   * If true, new connections between hosts that pass `isBetween` are refused until the fault ends. "clean-close"
   * accepts them, and closes them before their first byte.
   */
  readonly refuses?: boolean | undefined;
  /** For "clean-close": the share of the packet chosen by `loses` that still arrives, in thousandths. Default: 0. */
  readonly keepsPerMille?: number | undefined;
  /**
   * For "blackhole": if true, data is acknowledged and discarded, even after the fault ends, until one side closes the
   * connection.
   */
  readonly isSilent?: boolean | undefined;
  readonly fault: ActiveFault;
};

type Established = {
  /** The connection's number. Connections are numbered from 1 in each run. */
  readonly number: number;
  readonly ends: readonly [connecting: Endpoint, accepting: Endpoint];
  isBroken: boolean;
  blackhole: Break | null;
  /** The "clean-close" fault that has ended the connection. No later segment reaches either end. */
  closedBy?: ActiveFault;
};

type Break = BreakOptions & {
  /**
   * The only connection that the fault may affect, as selected by the option `connection`. Undefined if there is no
   * such restriction.
   */
  readonly only: Established | undefined;
  readonly hit: Established[];
  isOver: boolean;
};

/** Says that a segment of a broken connection is dropped. If `isRefused`, the sender gets a reset in response. */
export type Interception = { readonly fault: ActiveFault; readonly isRefused: boolean };

export class Breaks {
  openedCount = 0;
  brokenCount = 0;
  readonly #kernel: Kernel;
  /**
   * Maps the flow of either direction to its connection. The flow is the key because a segment can outlive both
   * endpoints.
   */
  readonly #byFlow: WeakMap<Flow, Established> = new WeakMap();
  /** The connections that neither end has closed, in the order of opening. */
  readonly #open: Set<Established> = new Set();
  /** The faults that are waiting for a connection to carry data. */
  readonly #waiting: Set<Break> = new Set();
  readonly #refusing: Set<Break> = new Set();

  constructor(kernel: Kernel) {
    this.#kernel = kernel;
  }

  opened(connecting: Endpoint, accepting: Endpoint): void {
    if (isSameMachine(connecting.start.host, accepting.start.host)) return;
    const ends = [connecting, accepting] as const;
    const connection: Established = { number: ++this.openedCount, ends, isBroken: false, blackhole: null };
    for (const end of ends) this.#byFlow.set(end.start.flow, connection);
    this.#open.add(connection);
    const closing = this.#refuser("clean-close", connecting.start.host.name, accepting.start.host.name);
    if (closing !== undefined) this.#hit(closing, connection);
  }

  closed(end: Endpoint): void {
    const connection = this.#byFlow.get(end.start.flow);
    if (connection === undefined) return;
    this.#open.delete(connection);
    if (end.closeError?.code === "ETIMEDOUT" && end.process !== null) this.#countBroken(connection);
  }

  /**
   * Counts a connection as broken if both its ends are in use. Call it when the process at `end` crashes, before its
   * connections are closed.
   */
  crashing(end: Endpoint): void {
    const connection = this.#byFlow.get(end.start.flow);
    if (connection?.ends.every(isInUse) === true) this.#countBroken(connection);
  }

  /** True if a process still uses this end of a connection that a `blackhole` fault has affected. */
  isSilenced(end: Endpoint): boolean {
    return isInUse(end) && Boolean(end.silencedBy ?? this.#byFlow.get(end.start.flow)?.blackhole);
  }

  numberOf(end: Endpoint): number | undefined {
    return this.#byFlow.get(end.start.flow)?.number;
  }

  /** Starts a fault, and returns the function that ends it. */
  start(options: BreakOptions): () => void {
    const only = this.#candidates(options).find(({ number }) => number === options.connection);
    const fault: Break = { ...options, only, hit: [], isOver: false };
    if (options.loses === undefined) this.#hitIdle(fault, options.pick);
    if (fault.hit.length === 0) this.#waiting.add(fault);
    if (options.refuses) this.#refusing.add(fault);
    return () => {
      this.#refusing.delete(fault);
      if (this.#waiting.delete(fault)) this.#hitIdle(fault, options.pick ?? 0);
      fault.isOver = true;
      if (options.isSilent || options.how === "clean-close") return;
      // Reset the ends that use keep-alive. They would detect the dead connection eventually, but the default interval
      // of two hours is longer than any run.
      for (const end of fault.hit.flatMap(({ ends }) => ends)) {
        if (!end.hasKeepAlive) continue;
        this.#kernel.effect(fault.fault);
        this.#trace("net.reset", end);
        end.receiveReset();
      }
    };
  }

  /** Whether a fault refuses a new connection between these hosts. */
  refuses(host: string, peer: string): boolean {
    const refuser = this.#refuser("reset", host, peer);
    if (refuser !== undefined) this.#kernel.effect(refuser.fault);
    return refuser !== undefined;
  }

  /** Returns the active fault of this kind that has `refuses` and applies to new connections between these hosts. */
  #refuser(how: Break["how"], host: string, peer: string): Break | undefined {
    if (host === peer) return undefined;
    for (const fault of this.#refusing)
      if (fault.how === how && (fault.isBetween(host, peer) || fault.isBetween(peer, host))) return fault;
    return undefined;
  }

  /**
   * Checks an arriving segment against the connection faults. Returns how the segment is dropped, or null if it may be
   * delivered.
   */
  intercept(flow: Flow, segment: Segment): Interception | null {
    const connection = this.#byFlow.get(flow);
    if (connection === undefined) return null;
    if (connection.closedBy !== undefined) return { fault: connection.closedBy, isRefused: false };
    if (segment.kind === "data" && this.#waiting.size > 0) {
      const data = flow === connection.ends[0].start.flow ? "request" : "reply";
      for (const fault of this.#waiting) {
        if ((fault.loses ?? data) !== data || (fault.only ?? connection) !== connection) continue;
        if (!this.#canHit(fault, connection)) continue;
        this.#waiting.delete(fault);
        const receiver = connection.ends[data === "request" ? 1 : 0];
        const keptLength = Math.floor((segment.bytes!.length * (fault.keepsPerMille ?? 0)) / 1_000);
        if (keptLength > 0 && segment.seq === receiver.ack) receiver.receiveClose(segment.bytes!.slice(0, keptLength));
        this.#hit(fault, connection);
        return { fault: fault.fault, isRefused: false };
      }
    }
    const { blackhole } = connection;
    return blackhole === null ? null : { fault: blackhole.fault, isRefused: blackhole.isOver };
  }

  #canHit({ isBetween }: BreakOptions, { ends, blackhole, closedBy }: Established): boolean {
    const host = ends[0].start.host.name;
    const peer = ends[0].start.peer.name;
    if (closedBy !== undefined) return false;
    if (blackhole !== null || !ends.some(isInUse) || ends.some((end) => end.closeError !== undefined)) return false;
    return isBetween(host, peer) || isBetween(peer, host);
  }

  #candidates(options: BreakOptions): Established[] {
    return [...this.#open].filter((connection) => this.#canHit(options, connection));
  }

  /**
   * Applies the fault to the matching connections immediately, without waiting for data. With `pick`, it affects only
   * one of them.
   */
  #hitIdle(fault: Break, pick: number | undefined): void {
    const all = this.#candidates(fault).filter((connection) => (fault.only ?? connection) === connection);
    for (const [i, connection] of all.entries()) {
      if (pick === undefined || i === pick % all.length) this.#hit(fault, connection);
    }
  }

  #hit(fault: Break, connection: Established): void {
    if (fault.how !== "blackhole") this.#kernel.effect(fault.fault);
    this.#trace(`net.${fault.how}`, connection.ends[0]);
    this.#kernel.note(connection.number);
    this.#countBroken(connection);
    fault.hit.push(connection);
    if (fault.isSilent) for (const end of connection.ends) end.silencedBy = fault.fault;
    else if (fault.how === "blackhole") connection.blackhole = fault;
    else if (fault.how === "reset") for (const end of connection.ends) end.receiveReset();
    else {
      connection.closedBy = fault.fault;
      for (const end of connection.ends) end.receiveClose(null);
    }
  }

  #trace(action: string, { start }: Endpoint): void {
    const { host, peer, localPort, remotePort } = start;
    this.#kernel.trace(action, host.name, { port: localPort, peer: peer.name, peerPort: remotePort });
  }

  #countBroken(connection: Established): void {
    if (!connection.isBroken) this.brokenCount++;
    connection.isBroken = true;
  }
}

function isInUse(end: Endpoint): boolean {
  return end.process !== null && end.closeError === undefined;
}
