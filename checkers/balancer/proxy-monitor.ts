/**
 * Checks a TCP proxy against the events at its sockets. Every input must take effect immediately, also during faults.
 * Every connection attempt, end of stream and reset must have a cause that the monitor has seen.
 */
import { addViolation, designRule } from "../design-rule.ts";
import type { HostRecords, Listeners, Moment, Monitor, Violation } from "../monitor.ts";
import type { ProxyRecord, ProxyRecords, Side } from "./proxy-record.ts";
import { VIOLATIONS_MAX } from "./violation.ts";

export type ProxyLimits = {
  readonly connectionsMax: number;
  readonly attemptsMax: number;
  readonly idleUs: number;
  readonly connectTimeoutUs?: number;
};

/**
 * One direction of a proxied connection. `excessBytes` counts the bytes read while the destination could accept none.
 */
type Flow = {
  pendingBytes: number;
  excessBytes: number;
  isPaused: boolean;
  isSinkFull: boolean;
  end: "open" | "owed" | "passed";
};

type Pair = {
  readonly flows: { readonly [side in Side]: Flow };
  readonly tried: string[];
  /** The sides (client, backend) whose sockets are open. */
  readonly open: Set<Side>;
  state: "choosing" | "connecting" | "joined";
  /**
   * True once the monitor has seen a reason to reset the connection, such as a socket error or the connection limit.
   */
  mustReset: boolean;
  activeUs: number;
  /**
   * The time of the proxy's latest attempt to connect to a backend. It is in global virtual time, because the simulated
   * network measures the connect timeout in that time, not on the host's clock.
   */
  attemptUs: number;
};

type Boot = {
  readonly pairs: Map<number, Pair>;
  backends: readonly string[];
  resetFromUs: number;
  /**
   * The connection and time of the latest socket event. The proxy must finish reacting to that event before time
   * advances.
   */
  latest: { readonly client: number; readonly timeUs: number } | null;
  /** The start and end of the host's latest pause, in global virtual time. Null if it has not been paused. */
  pause: { readonly startUs: number; readonly endUs: number } | null;
};

/** An idle connection may be reset up to this long after its idle timeout. */
const IDLE_SLACK_US = 50_000;
/** Maximum bytes that the proxy may read while their destination is full. Its buffer must not grow with the stream. */
const EXCESS_BYTES_MAX = 65_536;
const DRIFT_US = 2_000;
const OTHER = { client: "backend", backend: "client" } as const;

export class ProxyMonitor implements Monitor<ProxyRecords> {
  readonly name = "balancer-proxy";
  readonly listens: Listeners<ProxyRecords & HostRecords> = {
    "proxy.socket": (record, moment) => this.#take(record, moment),
    "proxy.backends": (backends, { host }) => {
      this.#bootOf(host).backends = backends;
    },
    "proxy.stop": (atUs, { host }) => {
      const boot = this.#bootOf(host);
      boot.resetFromUs = Math.min(boot.resetFromUs, atUs);
    },
    "proxy.connections": (count, { host }) => this.#checkCount(host, "proxy.count", `connections() is ${count}`, count),
    "proxy.drained": (_, { host }) => this.#checkCount(host, "proxy.drain", "drain has resolved", 0),
    "host.down": (host) => void this.#boots.delete(host),
    "host.paused": (host, { timeUs }) => {
      this.#bootOf(host).pause = { startUs: timeUs, endUs: timeUs };
    },
    "host.resumed": (host, { timeUs }) => {
      const boot = this.#bootOf(host);
      boot.pause = { startUs: boot.pause?.startUs ?? timeUs, endUs: timeUs };
    },
  };
  readonly violations: Violation[] = [];
  readonly #limits: ProxyLimits;
  readonly #boots: Map<string, Boot> = new Map();
  #judged = 0;

  constructor(limits: ProxyLimits) {
    this.#limits = limits;
  }

  judged(): number {
    return this.#judged;
  }

  /** Describes a connection that some proxy still has open, or returns null if there is none. */
  held(): string | null {
    for (const [host, { pairs }] of this.#boots)
      for (const client of pairs.keys()) return `${host} still holds connection ${client}`;
    return null;
  }

  finish(timeUs: number): void {
    // Skip a host whose last event is at the final instant, because the run may have ended before the proxy reacted.
    for (const [host, boot] of this.#boots) if (boot.latest?.timeUs !== timeUs) this.#demandSettled(host, boot);
  }

  #checkCount(host: string, property: string, what: string, count: number): void {
    const { size } = this.#bootOf(host).pairs;
    const message = `${what}, but the proxy has ${size} client connections`;
    if (size !== count) addViolation(this.violations, { property, host, message }, VIOLATIONS_MAX);
  }

  #take(record: ProxyRecord, { host, timeUs }: Moment): void {
    const boot = this.#bootOf(host);
    const { client } = record;
    this.#judged += 1;
    if (boot.latest?.client !== client || boot.latest.timeUs !== timeUs) this.#demandSettled(host, boot);
    boot.latest = { client, timeUs };
    const isFull = boot.pairs.size >= this.#limits.connectionsMax;
    if (record.type === "accept") boot.pairs.set(client, newPair(isFull || boot.resetFromUs < Infinity));
    const pair = boot.pairs.get(client);
    if (pair === undefined) return;
    const broken =
      record.type === "reset" ? this.#checkReset(boot, pair, record, timeUs) : this.#step(boot, pair, record, timeUs);
    if (broken !== null) this.#violate(host, client, broken);
    if (pair.open.size === 0) boot.pairs.delete(client);
  }

  /** Applies a socket event to the connection's state. Returns the rule that the event breaks, or null. */
  #step(boot: Boot, pair: Pair, record: ProxyRecord, timeUs: number): Broken | null {
    if (!("side" in record)) return this.#stepOfConnect(boot, pair, record, timeUs);
    const from = pair.flows[record.side];
    const into = pair.flows[OTHER[record.side]];
    if (record.type === "data" || record.type === "drain" || record.type === "peer-end") pair.activeUs = record.atUs;
    switch (record.type) {
      case "data":
        from.pendingBytes += record.bytes;
        if (pair.state === "joined" && !from.isSinkFull) return null;
        from.excessBytes += record.bytes;
        if (from.excessBytes > EXCESS_BYTES_MAX)
          return ["proxy.buffer", `holds ${from.excessBytes} bytes of the ${record.side}, and goes on reading`];
        return ["proxy.buffer", `read from the ${record.side} while the other side could take nothing`, designRule()];
      case "write":
        into.pendingBytes -= record.bytes;
        into.isSinkFull = record.isFull;
        return into.pendingBytes >= 0 ? null : ["proxy.forwarding", `wrote unread bytes to the ${record.side}`];
      case "keep-alive":
        return null;
      case "close":
      case "end": {
        // The peer sees the close of a connected socket as the end of the stream, so check it like an "end".
        if (record.type === "close" && !(pair.open.delete(record.side) && pair.state === "joined")) return null;
        const isEndDue = into.end !== "open" && into.pendingBytes === 0;
        into.end = "passed";
        return isEndDue ? null : ["proxy.end", `ended the stream to the ${record.side}, but its source had not ended`];
      }
      case "drain":
        into.isSinkFull = false;
        into.excessBytes = 0;
        return null;
      case "peer-end":
        from.end = "owed";
        return null;
      case "pause":
      case "resume":
        from.isPaused = record.type === "pause";
        return null;
      default:
        pair.mustReset ||= record.type === "error";
        pair.open.delete(record.side);
        return null;
    }
  }

  #stepOfConnect(boot: Boot, pair: Pair, record: ProxyRecord, timeUs: number): Broken | null {
    const tookUs = pair.state === "connecting" && boot.pause === null ? timeUs - pair.attemptUs : 0;
    if (tookUs > (this.#limits.connectTimeoutUs ?? Infinity) + IDLE_SLACK_US)
      return ["proxy.timeout", `waited ${tookUs} us for a backend; the limit is ${this.#limits.connectTimeoutUs} us`];
    if (record.type === "connect-failed") pair.state = "choosing";
    if (record.type === "connected") {
      pair.state = "joined";
      pair.open.add("backend");
      pair.activeUs = record.atUs;
    }
    if (record.type !== "connect") return null;
    const flaw = this.#flawOfAttempt(boot, pair, record.backend);
    pair.state = "connecting";
    pair.activeUs = record.atUs;
    pair.attemptUs = timeUs;
    pair.tried.push(record.backend);
    if (pair.mustReset) return ["proxy.limit", "was served beyond the limit of connections, or during a drain"];
    return flaw === null ? null : ["proxy.choice", `went to ${record.backend}, which was ${flaw}`];
  }

  #flawOfAttempt({ backends }: Boot, { state, tried }: Pair, backend: string): string | null {
    if (state !== "choosing" || tried.length >= this.#limits.attemptsMax) return "one too many";
    return tried.includes(backend) ? "tried before" : backends.includes(backend) ? null : "drained";
  }

  #checkReset(boot: Boot, pair: Pair, { atUs, ...record }: ProxyRecord, timeUs: number): Broken | null {
    const hadResetCause = pair.mustReset;
    pair.mustReset = true;
    if ("side" in record) pair.open.delete(record.side);
    if (hadResetCause || atUs >= boot.resetFromUs) return null;
    if (pair.state === "choosing" && this.#untried(boot, pair).length === 0) return null;
    const { idleUs } = this.#limits;
    const silentUs = atUs - pair.activeUs;
    if (pair.state !== "joined" || silentUs < idleUs) return ["proxy.reset", "was reset without a cause"];
    const { pause } = boot;
    if (pause === null || pause.endUs < timeUs - 2 * silentUs)
      return silentUs <= idleUs + IDLE_SLACK_US
        ? null
        : ["proxy.idle", `was kept for ${silentUs} us of silence`, designRule()];
    // The reset is premature if it comes just as a pause ends, and the silence without the pause is below the idle
    // timeout. `DRIFT_US` allows for clock drift.
    const isBlamed = pause.endUs === timeUs && silentUs - (pause.endUs - pause.startUs) < idleUs - DRIFT_US;
    return isBlamed
      ? ["proxy.own-pause", "was reset as idle before the proxy had read anything after its pause"]
      : null;
  }

  #untried({ backends }: Boot, { tried }: Pair): readonly string[] {
    return tried.length >= this.#limits.attemptsMax ? [] : backends.filter((backend) => !tried.includes(backend));
  }

  #demandSettled(host: string, boot: Boot): void {
    const client = boot.latest?.client ?? 0;
    const pair = boot.pairs.get(client);
    const broken = pair === undefined ? null : unsettled(pair);
    if (broken !== null) this.#violate(host, client, broken);
  }

  #violate(host: string, client: number, [property, what, rule]: Broken): void {
    const message = `connection ${client}: ${what}`;
    addViolation(this.violations, { property, host, message, designRule: rule }, VIOLATIONS_MAX);
  }

  #bootOf(host: string): Boot {
    const known = this.#boots.get(host);
    const boot = known ?? { pairs: new Map(), backends: [], resetFromUs: Infinity, latest: null, pause: null };
    this.#boots.set(host, boot);
    return boot;
  }
}

type Broken = readonly [property: string, what: string, designRule?: Error];

function newPair(mustReset: boolean): Pair {
  const flow = (): Flow => ({ pendingBytes: 0, excessBytes: 0, isPaused: false, isSinkFull: false, end: "open" });
  const flows = { client: flow(), backend: flow() };
  return { flows, tried: [], open: new Set<Side>(["client"]), state: "choosing", mustReset, activeUs: 0, attemptUs: 0 };
}

/** Returns the rule that the connection breaks once the proxy has finished handling an event, or null. */
function unsettled({ flows, state, mustReset }: Pair): Broken | null {
  if (mustReset) return ["proxy.reset", "failed or was refused, but a side of it was not reset", designRule()];
  if (state === "choosing") return ["proxy.choice", "was neither connected to a backend nor reset", designRule()];
  if (state === "connecting") return null;
  for (const side of ["client", "backend"] as const) {
    const { pendingBytes, end, isPaused, isSinkFull } = flows[side];
    if (pendingBytes > 0)
      return ["proxy.forwarding", `${pendingBytes} bytes of the ${side} were not passed on`, designRule()];
    if (end === "owed") return ["proxy.end", `the end of the ${side}'s stream was not passed on`, designRule()];
    if (isPaused && !isSinkFull)
      return ["proxy.forwarding", `the ${side} is not read, although there is room`, designRule()];
  }
  return null;
}
