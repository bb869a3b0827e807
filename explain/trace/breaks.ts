/**
 * Finds why a message never arrived, which datagrams were overtaken, and which connections replace an ended connection.
 */
import type { DropReason } from "../../sim/net/wire.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import { type DataOf, recordsOf } from "../../sim/trace-records.ts";
import type { Message } from "./messages.ts";

const DROPS: { readonly [reason in Exclude<DropReason, "crash">]: string } = {
  loss: "packet loss",
  block: "partition",
  capacity: "the link is full",
  "held-overflow": "the link is full",
  closed: "nothing listens",
  damaged: "corrupted",
  "waiting-overflow": "the receiver's queue is full",
  "no-host": "no such host",
  choice: "message fault",
  broken: "broken connection",
};
/**
 * Thresholds for recognizing a client that opens one connection per request: at least `endsMin` reconnections to a
 * peer, with at most `writesMax` writes per connection on average.
 */
const PER_REQUEST = { endsMin: 3, writesMax: 3 } as const;

/** Names a crashed receiver, because "the receiver" of a reply would read as the one that received the call. */
function dropCause(reason: DropReason, to: string): string {
  return reason === "crash" ? `${to} crashes` : DROPS[reason];
}

/**
 * Returns a function that describes why a message was not received. TCP retransmits dropped packets, so for a
 * connection it also says how the connection ended.
 */
export function lossReasons(trace: readonly TraceRecord[]): (message: Message) => string {
  const breaks = recordsOf(
    trace,
    "net.drop",
    "net.close",
    "net.end",
    "net.blackhole",
    "net.segment",
    "host.kill",
    "host.power-loss",
  );
  return ({ at, record: sent, from, to, isBegun }) => {
    if (sent.action === "net.send") {
      const { ordinal } = sent.data;
      const isOwn = (data: DataOf<"net.drop">): boolean => data.to === to && data.ordinal === ordinal && !data.segment;
      const drop = breaks.find(
        (each) => each.at > at && each.host === from && each.action === "net.drop" && isOwn(each.data),
      );
      return drop?.action === "net.drop"
        ? `never arrives: ${dropCause(drop.data.reason, to)}`
        : `is never read by ${to}`;
    }
    const { port, peerPort, position } = sent.data;
    const causes = new Set<string>();
    let isReceived = false;
    for (const { at: place, action, host, data } of breaks) {
      if (host !== from && host !== to) continue;
      const isOfConnection =
        (action === "net.close" || action === "net.end" || action === "net.blackhole") &&
        `${data.port} ${data.peerPort}` === (host === from ? `${port} ${peerPort}` : `${peerPort} ${port}`);
      if (action === "net.blackhole" && isOfConnection) causes.add("blackhole");
      // Ignore earlier records, and a sender's power loss after the data arrived: it sends no reset, so the data can
      // still be read.
      if (place < at || (isReceived && host === from && action === "host.power-loss")) continue;
      if (action === "net.segment") {
        // The data has arrived once `ack` exceeds `position`. They differ by one, because the SYN takes the first
        // sequence number.
        if (isReceived || host !== from || data.port !== port || data.fromPort !== peerPort || data.ack <= position)
          continue;
        isReceived = true;
        causes.clear();
      } else if (action === "net.drop") {
        const isOwn = host === from && data.to === to && data.fromPort === port;
        if (isOwn && !isReceived && data.reason !== "broken") causes.add(dropCause(data.reason, to));
      } else if (action === "net.end") {
        // The receiver's own close appears only as `net.end` at the sender. Stop here, because a later crash is not the
        // cause.
        if (host === from && isOfConnection && isBegun)
          return `is only partly read by ${to}, which closes its connection`;
      } else if (action !== "net.blackhole" && (action !== "net.close" || isOfConnection)) {
        const end = `its connection ${data.error === "ECONNRESET" ? "is reset" : "ends"}`;
        if (!causes.has("blackhole")) causes.add(action === "net.close" ? end : `${host} crashes`);
        break;
      }
    }
    const why = causes.size === 0 ? "" : `: ${[...causes].slice(-2).join(", then ")}`;
    if (isReceived && (isBegun || why !== ""))
      return `arrives, but is ${isBegun ? "only partly" : "never"} read by ${to}${why}`;
    if (isBegun) return `arrives only in part${why}`;
    return why === "" ? `is never read by ${to}` : `never arrives${why}`;
  };
}

/** Returns the trace indexes of the datagrams that arrived after a later datagram on the same link. */
export function overtakenAmong(messages: readonly Message[]): ReadonlySet<number> {
  const overtaken = new Set<number>();
  const firstArrivals = new Map<string, number>();
  for (const { at, from, to, record, arrivals } of messages.toReversed()) {
    if (record.action !== "net.send" || arrivals.length === 0) continue;
    if (arrivals[0]! > (firstArrivals.get(`${from} ${to}`) ?? Infinity)) overtaken.add(at);
    else firstArrivals.set(`${from} ${to}`, arrivals[0]!);
  }
  return overtaken;
}

/**
 * Finds reconnections. Maps the trace index of each such `net.open` to the time at which the same process last lost a
 * connection to that peer.
 */
export function reconnectionsIn(trace: readonly TraceRecord[]): ReadonlyMap<number, number> {
  const found = new Map<number, number>();
  type Link = { readonly open: Set<unknown>; readonly endsUs: number[]; readonly again: number[]; writes: number };
  const current = new Map<string, Link>();
  const all = new Set<Link>();
  const records = recordsOf(trace, "host.boot", "net.open", "net.write", "net.end", "net.close");
  for (const { at, action, host, timeUs, data } of records) {
    if (action === "host.boot") {
      for (const key of current.keys()) if (key.startsWith(`${host} `)) current.delete(key);
      continue;
    }
    const key = `${host} ${action === "net.write" ? data.to : data.peer}:${data.peerPort}`;
    if (action === "net.open" && !data.isAccepted) {
      const link = current.get(key) ?? { open: new Set(), endsUs: [], again: [], writes: 0 };
      all.add(current.set(key, link).get(key)!);
      link.open.add(data.port);
      if (link.endsUs.length === 0) continue;
      link.again.push(at);
      found.set(at, link.endsUs.pop()!);
    }
    const link = current.get(key);
    if (link === undefined) continue;
    if (action === "net.write") link.writes++;
    else if (action !== "net.open" && link.open.delete(data.port)) link.endsUs.push(timeUs);
  }
  for (const { again, writes } of all)
    if (again.length >= PER_REQUEST.endsMin && writes <= PER_REQUEST.writesMax * (again.length + 1))
      for (const at of again) found.delete(at);
  return found;
}
