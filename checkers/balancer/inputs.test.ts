/** The monitors that compare a balancer with its inputs: for each rule, records that pass and records that break it. */
import { describe, expect, test } from "vitest";
import type { Monitor } from "../monitor.ts";
import { ForwardingMonitor } from "./forwarding-monitor.ts";
import { HistoryMonitor } from "./history-monitor.ts";
import { ListenerMonitor } from "./listener-monitor.ts";
import { PublisherMonitor } from "./publisher-monitor.ts";

/** A record of n1, or the time from which the following ones are observed. */
type Line = readonly [kind: string, record: object] | number;
type Row = readonly [what: string, lines: readonly Line[], violated: string | null];

const ORIGIN = { host: "n1", incarnation: 1 };
const WEB = "tcp/web.shop:80";
const B = "n2/n2:9001";
const OPTIONS = {
  connectTimeoutUs: 10_000,
  responseTimeoutUs: 20_000,
  reconcileUs: 50_000,
  pollUs: 1_000,
  pollBackoffUsMax: 16_000,
  applyUsMax: 1_000,
  names: { first: 11 * 16_777_216, count: 2 },
};

function judge(Class: new (options: never) => Monitor<unknown>, rows: readonly Row[]): void {
  test.each(rows)("%s", (_what, lines, violated) => {
    let nowUs = 0;
    const monitor = new Class({ ...OPTIONS, clockOf: () => nowUs } as never);
    const listens = monitor.listens as { [kind: string]: (record: object, moment: object) => void };
    for (const line of lines) {
      if (typeof line === "number") nowUs = line;
      else listens[line[0]]?.({ ...ORIGIN, atUs: nowUs, ...line[1] }, { ...ORIGIN, timeUs: nowUs });
    }
    expect(monitor.violations[0]?.property ?? null).toBe(violated === null ? null : `balancer.${violated}`);
  });
}

const step = (kind: string, more: object): Line => ["balancer.step", { kind, ...more }];
const poll = (more: object = {}): Line => [
  "balancer.poll",
  { isAnswered: true, map: [], installed: [], names: {}, ...more },
];
const choice = (costQ8 = 0): Line => [
  "balancer.choice",
  { connection: 1, vip: WEB, chosen: { backend: B, costQ8 }, other: null },
];
const attempt = (kind: string, tookUs = 0): Line => [
  "balancer.attempt",
  { kind, connection: 1, backend: B, waitsFor: "accept", request: 0, tookUs },
];
const write = (added: string[], removed: string[] = []): Line => ["balancer.write", { vip: WEB, added, removed }];
const SERVICE = step("add-service", { vip: WEB, backends: [`${B}*1`] });
const ROUTE = step("add-route", { endpoint: "tcp/11.0.0.1:80", vip: WEB });
const RESUMED: Line = ["host.resumed", {}];

describe("forwarding", () => {
  const packet = (kind: string, host: string, fields: object): Line => [
    kind,
    { peer: { host, port: 1 }, packet: fields },
  ];
  const sent = (host: string, fields: object): Line => packet("balancer.sent", host, fields);
  const handled = (host: string, fields: object, ...effects: Line[]): Line[] => [
    packet("balancer.received", host, fields),
    ...effects,
    ["balancer.handled", {}],
  ];
  const open = { type: "open", source: 7, protocol: "tcp", address: "11.0.0.1", port: 80 };
  const syn = sent("n2", { type: "syn", boot: 1, connection: 1, protocol: "tcp", port: 9001 });
  const synAck = { type: "syn-ack", boot: 1, connection: 1 };
  const accept = sent("c1", { type: "accept", source: 7, via: "n1/1/1" });
  const opened = [SERVICE, ROUTE, ...handled("c1", open, choice(), attempt("begin"), syn)];
  const accepted = [...opened, 5, ...handled("n2", synAck, attempt("success", 5), accept)];
  const failedLate = [...opened, 50_000, RESUMED, attempt("failure", 50_000)];
  judge(ForwardingMonitor, [
    ["a connection opens, and is dropped when idle", [...accepted, 100_005, attempt("forget")], null],
    ["an attempt fails at its timeout", [...opened, 10_000, attempt("failure", 10_000)], null],
    ["an attempt fails early", [...opened, 9_999, attempt("failure", 9_999)], "unjustified-end"],
    ["an attempt outlasts its timeout", [...opened, 11_000, poll()], "overdue"],
    ["the answer comes after the pause", [...failedLate, 50_001, ...handled("n2", synAck, accept)], null],
    ["the answer waited during the pause", [...failedLate, ...handled("n2", synAck, accept)], "own-pause"],
  ]);
});

describe("history", () => {
  const used = [SERVICE, choice(), attempt("success", 100)];
  const removed = step("remove-service", { vip: WEB });
  const forgot: Line = ["balancer.forgot", { backend: B }];
  judge(HistoryMonitor, [
    ["an unused backend is forgotten", [...used, attempt("forget"), removed, forgot], null],
    ["a backend of a service is forgotten", [...used, attempt("forget"), forgot], "forgot"],
    ["a backend with a connection is forgotten", [...used, removed, forgot], "forgot"],
    ["an unused backend is kept", [...used, attempt("forget"), removed, poll(), 51_000, poll()], "forgot"],
  ]);
});

describe("publisher", () => {
  const OWN = "n1/n1:9001";
  const spec = { task: "t", isServing: true, backend: OWN, protocol: "tcp", framework: "shop", weight: 0 };
  const task: Line = ["balancer.task", { ...spec, labels: ["/web:80", "/web:0", "web:80"] }];
  const stale = poll({ map: [{ vip: WEB, backends: [`${OWN}*1`, `${B}*1`] }] });
  const failed = poll({ isAnswered: false });
  judge(PublisherMonitor, [
    ["a weight changes on request", [task, stale, write([`${OWN}*0`], [`${OWN}*1`]), 1_000, poll()], null],
    ["a weight was not requested", [task, poll(), write([`${OWN}*1`])], "unrequested"],
    ["the backoff doubles, and ends", [failed, 2_000, failed, 6_000, poll(), 7_000, poll()], null],
    ["the backoff does not double", [failed, 1_000, failed, 2_000, failed, 3_000, poll()], "poll-interval"],
    ["a poll is late", [poll(), 4_000, poll()], "poll-interval"],
    ["a poll is late after a pause", [poll(), 4_000, RESUMED, poll()], null],
  ]);
});

describe("listener", () => {
  const map = [{ vip: WEB, backends: [`${B}*1`] }];
  const told = [write([`${B}*1`]), ["membership.kv-taken", {}]] as const;
  const whole = poll({ map, installed: map, names: { "web.shop": "11.0.0.1" } });
  const removed = step("remove-service", { vip: WEB });
  judge(ListenerMonitor, [
    [
      "an entry is installed and withdrawn",
      [...told, SERVICE, ROUTE, 1_000, whole, write([], [`${B}*1`]), removed],
      null,
    ],
    ["a backend comes without a write", [SERVICE], "unrequested"],
    ["a backend goes without a write", [...told, SERVICE, removed], "unrequested"],
    ["a route is added twice", [...told, SERVICE, ROUTE, ROUTE], "needless-step"],
    ["an entry is not installed", [...told, 1_000, poll({ map })], "tables-behind"],
    ["a route is missing", [...told, SERVICE, 1_000, whole], "tables-behind"],
    ["a name has no address", [...told, SERVICE, 1_000, poll({ map, installed: map })], "tables-behind"],
    ["a lost notice is not made up for yet", [...told, ["balancer.notice-lost", {}], 50_000, poll({ map })], null],
    [
      "a lost notice is never made up for",
      [...told, ["balancer.notice-lost", {}], 51_000, poll({ map })],
      "tables-behind",
    ],
  ]);
});
