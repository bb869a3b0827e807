import { expect, test } from "vitest";
import { ProxyMonitor } from "./proxy-monitor.ts";

/** Events are separated by ";". A step is "type [side|backend] [bytes] [full]"; "@n" sets the time; "#n" the client. */
function judge(script: string): string[] {
  const monitor = new ProxyMonitor({ connectionsMax: 1, attemptsMax: 2, idleUs: 100_000, connectTimeoutUs: 100_000 });
  const moment = { host: "n1", incarnation: 1, isQuarantined: false, timeUs: 0 };
  monitor.listens["proxy.backends"]!(["a", "b", "c"], moment);
  let client = 1;
  for (const event of script.split(";")) {
    moment.timeUs += 1;
    for (const step of event.split(",")) {
      const [type, side, bytes, full] = step.trim().split(" ");
      if (type.startsWith("@")) moment.timeUs = Number(type.slice(1));
      else if (type.startsWith("#")) client = Number(type.slice(1));
      else if (type.startsWith("host.")) monitor.listens[type]("n1", moment);
      else if (type.startsWith("proxy.")) monitor.listens[type](Number(side), moment);
      else {
        const fields = side === undefined ? {} : type === "connect" ? { backend: side } : { side };
        const record = { type, ...fields, bytes: Number(bytes), isFull: !!full, client, atUs: moment.timeUs };
        monitor.listens["proxy.socket"]!(record as never, moment);
      }
    }
  }
  monitor.finish(moment.timeUs + 1);
  return [...new Set(monitor.violations.map(({ property }) => property!))];
}

const JOINED = "accept, pause client, connect a; connected, resume client";
const FULL = `${JOINED}; data client 5, write backend 5 full, pause client`;
const RESET = "reset client, reset backend";

test.each([
  `${FULL}; drain backend, resume client; peer-end client, end backend; peer-end backend, end client; closed client`,
  "accept, connect a; connect-failed, connect b; connect-failed, reset client",
  `${JOINED}; error backend, ${RESET}`,
  `${JOINED}, keep-alive client; peer-end client, end backend; peer-end backend, close client, close backend; #2, accept, connect a`,
  `${JOINED}; @110000, ${RESET}`,
  `${JOINED}; host.paused; @500000, host.resumed; @510000, ${RESET}`,
  `${JOINED}; #2, accept, reset client`,
  `${JOINED}; proxy.connections 1; proxy.stop 0; ${RESET}; proxy.drained`,
])("accepts %s", (script) => expect(judge(script)).toEqual([]));

test.each([
  ["proxy.buffer", `${FULL}; data client 1, write backend 1 full`],
  ["proxy.forwarding", `${JOINED}; data client 5, write backend 4`],
  ["proxy.forwarding", `${JOINED}; write client 4`],
  ["proxy.forwarding", `${FULL}; drain backend`],
  ["proxy.end", `${JOINED}; peer-end client`],
  ["proxy.end", `${JOINED}; end client`],
  ["proxy.end", `${JOINED}; error backend, close client`],
  ["proxy.reset", `${JOINED}; error backend`],
  ["proxy.reset", `${JOINED}; @99000, ${RESET}`],
  ["proxy.reset", "accept, connect a; connect-failed, reset client"],
  ["proxy.choice", "accept, connect d"],
  ["proxy.choice", "accept, connect a; connect-failed, connect a"],
  ["proxy.choice", "accept, connect a; connect-failed"],
  ["proxy.limit", `${JOINED}; #2, accept, connect b, reset client`],
  ["proxy.limit", "proxy.stop 0; accept, connect a, reset client"],
  ["proxy.count", `${JOINED}; proxy.connections 0`],
  ["proxy.drain", `${JOINED}; proxy.stop 0; proxy.drained`],
  ["proxy.timeout", "accept, connect a; @200000, connect-failed"],
  ["proxy.idle", `${JOINED}; @200000, ${RESET}`],
  ["proxy.own-pause", `${JOINED}; host.paused; @500000, host.resumed, ${RESET}`],
])("%s rejects %s", (property, script) => expect(judge(script)).toEqual([property]));
