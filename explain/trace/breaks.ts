/** Why a message never arrived, and which connections replace one that ended. */
import type { DropReason } from "../../sim/net/wire.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import type { Message } from "./messages.ts";

const DROPS: { readonly [reason in DropReason]: string } = {
  loss: "packet loss",
  block: "partition",
  capacity: "the link is full",
  "held-overflow": "the link is full",
  closed: "nothing listens",
  damaged: "corrupted",
  "waiting-overflow": "the receiver's queue is full",
  crash: "the receiver crashes",
  "no-host": "no such host",
  choice: "message fault",
  broken: "broken connection",
};
const CRASH = /^host\.(kill|power-loss)$/;
/** A host that ends more connections with a peer, and writes little on each, opens one for each request. */
const PER_REQUEST = { endsMin: 3, writesMax: 3 } as const;

/** Returns the function that words the reason. A connection resends what is dropped, so there it also names its end. */
export function lossReasons(trace: readonly TraceRecord[]): (message: Message) => string {
  const breaks = trace.flatMap((record, at) =>
    /^net\.(drop|close|blackhole|segment)$/.test(record.action) || CRASH.test(record.action) ? { ...record, at } : [],
  );
  return ({ at, from, to }) => {
    const { action, data: sent } = trace[at]!;
    const isStream = action === "net.write";
    const causes = new Set<string>();
    let isReceived = false;
    for (const { at: place, action, host, data = {} } of breaks) {
      if (host !== from && host !== to) continue;
      const [own, other] = host === from ? ["port", "peerPort"] : ["peerPort", "port"];
      const isOfConnection = isStream && data[own] === sent!["port"] && data[other] === sent!["peerPort"];
      if (action === "net.blackhole" && isOfConnection) causes.add("blackhole");
      if (place < at) continue;
      if (action === "net.segment") {
        // The first sequence number is that of the SYN.
        const isOwn = host === from && data["port"] === sent!["port"] && data["fromPort"] === sent!["peerPort"];
        if (isStream && isOwn && !isReceived && Number(data["ack"]) > Number(sent!["position"])) {
          isReceived = true;
          causes.clear();
        }
      } else if (action === "net.drop") {
        const isOwn = isStream ? data["fromPort"] === sent!["port"] : data["ordinal"] === sent!["ordinal"];
        if (host !== from || data["to"] !== to || "segment" in data !== isStream || !isOwn || isReceived) continue;
        if (data["reason"] !== "broken") causes.add(DROPS[data["reason"] as DropReason]);
        if (!isStream) break;
      } else if (isStream && (CRASH.test(action) || (action === "net.close" && isOfConnection))) {
        const how = data["error"] === "ECONNRESET" ? "is reset" : "ends";
        if (!causes.has("blackhole")) causes.add(CRASH.test(action) ? `${host} crashes` : `its connection ${how}`);
        break;
      }
    }
    const why = [...causes].slice(-2).join(", then ");
    if (why === "") return `is never read by ${to}`;
    return isReceived ? `arrives, but is never read by ${to}: ${why}` : `never arrives: ${why}`;
  };
}

/** By the index of a `net.open`, when the same process last lost a connection to that peer. */
export function reconnectionsIn(trace: readonly TraceRecord[]): ReadonlyMap<number, number> {
  const found = new Map<number, number>();
  type Link = { readonly open: Set<unknown>; readonly endsUs: number[]; readonly again: number[]; writes: number };
  const [current, all] = [new Map<string, Link>(), new Set<Link>()];
  for (const [at, { action, host, timeUs, data = {} }] of trace.entries()) {
    if (action === "host.boot") for (const key of current.keys()) if (key.startsWith(`${host} `)) current.delete(key);
    const key = `${host} ${data["peer"] ?? data["to"]}:${data["peerPort"]}`;
    if (action === "net.open" && data["isAccepted"] !== true) {
      const link = current.get(key) ?? { open: new Set(), endsUs: [], again: [], writes: 0 };
      all.add(current.set(key, link).get(key)!);
      link.open.add(data["port"]);
      if (link.endsUs.length === 0) continue;
      link.again.push(at);
      found.set(at, link.endsUs.pop()!);
    }
    const link = current.get(key);
    if (link === undefined) continue;
    if (action === "net.write") link.writes++;
    if (/^net\.(end|close)$/.test(action) && link.open.delete(data["port"])) link.endsUs.push(timeUs);
  }
  for (const { again, writes } of all)
    if (again.length >= PER_REQUEST.endsMin && writes <= PER_REQUEST.writesMax * (again.length + 1))
      for (const at of again) found.delete(at);
  return found;
}
