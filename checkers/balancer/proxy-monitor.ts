/**
 * Judges a TCP proxy by the events at its sockets: every input has its effect at once, also during faults, and every
 * connection, end and reset has a cause that the monitor has seen.
 */
import { addViolation, designRule } from "../design-rule.ts";
import type { HostRecords, Listeners, Moment, Monitor, Violation } from "../monitor.ts";
import type { ProxyRecord, ProxyRecords, Side } from "./proxy-record.ts";
import { VIOLATIONS_MAX } from "./violation.ts";

export type ProxyLimits = {
  readonly connectionsMax: number;
  readonly attemptsMax: number;
  readonly idleUs: number;
};

/** One direction, named by the side that it is read from. `excessBytes` were read since its sink became full. */
type Flow = {
  owedBytes: number;
  excessBytes: number;
  isPaused: boolean;
  isSinkFull: boolean;
  end: "open" | "owed" | "passed";
};

type Pair = {
  readonly flows: { readonly [side in Side]: Flow };
  readonly tried: string[];
  /** The sides that are connected. */
  readonly open: Set<Side>;
  state: "choosing" | "connecting" | "joined";
  /** A cause for a reset was seen. */
  isDoomed: boolean;
  activeUs: number;
};

type Boot = {
  readonly pairs: Map<number, Pair>;
  backends: readonly string[];
  resetFromUs: number;
  /** The pair of the latest record, which must be settled before time passes. */
  latest: { readonly client: number; readonly timeUs: number } | null;
  /** True time of the latest resumption, and how long that pause lasted. */
  pause: { readonly startUs: number; readonly endUs: number } | null;
};

/** How much later than `idleUs` a connection may be reset. */
const IDLE_SLACK_US = 50_000;
/** A proxy may have a buffer of its own, but not one that grows with the stream. */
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

  /** Names a connection that some proxy still holds; null if there is none. */
  held(): string | null {
    for (const [host, { pairs }] of this.#boots)
      for (const client of pairs.keys()) return `${host} still holds connection ${client}`;
    return null;
  }

  finish(timeUs: number): void {
    // A run may end between two records of one instant.
    for (const [host, boot] of this.#boots) if (boot.latest?.timeUs !== timeUs) this.#demandSettled(host, boot);
  }

  #take(record: ProxyRecord, { host, timeUs }: Moment): void {
    const boot = this.#bootOf(host);
    const { client } = record;
    this.#judged += 1;
    if (boot.latest?.client !== client || boot.latest.timeUs !== timeUs) this.#demandSettled(host, boot);
    boot.latest = { client, timeUs };
    if (record.type === "accept") boot.pairs.set(client, newPair(boot.pairs.size >= this.#limits.connectionsMax));
    const pair = boot.pairs.get(client);
    if (pair === undefined) return;
    const broken =
      record.type === "reset" ? this.#judgeReset(boot, pair, record, timeUs) : this.#step(boot, pair, record);
    if (broken !== null) this.#violate(host, client, broken);
    if (pair.open.size === 0) boot.pairs.delete(client);
  }

  /** Applies a record, and returns the rule that it breaks. */
  #step(boot: Boot, pair: Pair, record: ProxyRecord): Broken | null {
    if (!("side" in record)) return this.#stepOfConnect(boot, pair, record);
    const from = pair.flows[record.side];
    const into = pair.flows[OTHER[record.side]];
    if (record.type === "data" || record.type === "drain" || record.type === "peer-end") pair.activeUs = record.atUs;
    switch (record.type) {
      case "data":
        from.owedBytes += record.bytes;
        if (pair.state === "joined" && !from.isSinkFull) return null;
        from.excessBytes += record.bytes;
        if (from.excessBytes > EXCESS_BYTES_MAX)
          return ["proxy.buffer", `holds ${from.excessBytes} bytes of the ${record.side}, and goes on reading`];
        return ["proxy.buffer", `read from the ${record.side} while the other side could take nothing`, designRule()];
      case "write":
        into.owedBytes -= record.bytes;
        into.isSinkFull = record.isFull;
        return into.owedBytes >= 0 ? null : ["proxy.forwarding", `wrote unread bytes to the ${record.side}`];
      case "keep-alive":
        return null;
      case "close":
      case "end": {
        // To its peer, the close of an open socket looks like the end of the stream.
        if (record.type === "close" && !(pair.open.delete(record.side) && pair.state === "joined")) return null;
        const isOwed = into.end !== "open" && into.owedBytes === 0;
        into.end = "passed";
        return isOwed ? null : ["proxy.end", `ended the stream to the ${record.side}, but its source had not ended`];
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
        pair.isDoomed ||= record.type === "error";
        pair.open.delete(record.side);
        return null;
    }
  }

  #stepOfConnect(boot: Boot, pair: Pair, record: ProxyRecord): Broken | null {
    if (record.type === "connect-failed") pair.state = "choosing";
    if (record.type === "connected") {
      pair.state = "joined";
      pair.open.add("backend");
      pair.activeUs = record.atUs;
    }
    if (record.type !== "connect") return null;
    const flaw = this.#flawOfAttempt(boot, pair, record.backend);
    pair.state = "connecting";
    pair.tried.push(record.backend);
    if (pair.isDoomed) return ["proxy.limit", "was served beyond the limit of connections"];
    return flaw === null ? null : ["proxy.choice", `went to ${record.backend}, which was ${flaw}`];
  }

  #flawOfAttempt({ backends }: Boot, { state, tried }: Pair, backend: string): string | null {
    if (state !== "choosing" || tried.length >= this.#limits.attemptsMax) return "one too many";
    return tried.includes(backend) ? "tried before" : backends.includes(backend) ? null : "drained";
  }

  #judgeReset(boot: Boot, pair: Pair, { atUs, ...record }: ProxyRecord, timeUs: number): Broken | null {
    const wasDoomed = pair.isDoomed;
    pair.isDoomed = true;
    if ("side" in record) pair.open.delete(record.side);
    if (wasDoomed || atUs >= boot.resetFromUs) return null;
    if (pair.state === "choosing" && this.#untried(boot, pair).length === 0) return null;
    const { idleUs } = this.#limits;
    const silentUs = atUs - pair.activeUs;
    if (pair.state !== "joined" || silentUs < idleUs) return ["proxy.reset", "was reset without a cause"];
    const { pause } = boot;
    if (pause === null || pause.endUs < timeUs - 2 * silentUs)
      return silentUs <= idleUs + IDLE_SLACK_US
        ? null
        : ["proxy.idle", `was kept for ${silentUs} us of silence`, designRule()];
    // Without the pause, the silence would have been too short. The slack allows for the clock's drift.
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

function newPair(isDoomed: boolean): Pair {
  const flow = (): Flow => ({ owedBytes: 0, excessBytes: 0, isPaused: false, isSinkFull: false, end: "open" });
  const flows = { client: flow(), backend: flow() };
  return { flows, tried: [], open: new Set<Side>(["client"]), state: "choosing", isDoomed, activeUs: 0 };
}

/** What the proxy should have done by the end of an event. */
function unsettled({ flows, state, isDoomed }: Pair): Broken | null {
  if (isDoomed) return ["proxy.reset", "failed or was refused, but a side of it was not reset", designRule()];
  if (state === "choosing") return ["proxy.choice", "was neither connected to a backend nor reset", designRule()];
  if (state === "connecting") return null;
  for (const side of ["client", "backend"] as const) {
    const { owedBytes, end, isPaused, isSinkFull } = flows[side];
    if (owedBytes > 0)
      return ["proxy.forwarding", `${owedBytes} bytes of the ${side} were not passed on`, designRule()];
    if (end === "owed") return ["proxy.end", `the end of the ${side}'s stream was not passed on`, designRule()];
    if (isPaused && !isSinkFull)
      return ["proxy.forwarding", `the ${side} is not read, although there is room`, designRule()];
  }
  return null;
}
