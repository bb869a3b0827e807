/** The protocol monitor accepts the records of a real run, and finds the obligation that each falsification breaks. */
import { beforeAll, describe, expect, it } from "vitest";
import type { BoundaryRecord, Datagram } from "../../checkers/membership/protocol/boundary.ts";
import { ProtocolMonitor } from "../../checkers/membership/protocol/monitor.ts";
import type { Moment } from "../../checkers/monitor.ts";
import { execute } from "../../run/execute.ts";
import { listenTo } from "../../run/monitors.ts";
import { resolveInput } from "../../run/resolve.ts";
import type { Scenario } from "../../run/scenario.ts";
import type { MembershipOptions } from "../../systems/membership/options.ts";
import { pingCodec } from "../../systems/membership/detector/ping.ts";
import { optionsOf } from "./base.ts";
import { codecFault } from "./codec-check.ts";
import { membership } from "./membership.ts";
import type { MembershipContext } from "./settings.ts";

type Entry = {
  readonly kind: string;
  readonly record: unknown;
  readonly moment: Moment;
  readonly clockUs: number;
  readonly text: string;
};
type Recording = { readonly options: MembershipOptions; readonly nodes: readonly string[]; readonly entries: Entry[] };

const SETTINGS = {
  nodes: 4,
  clients: 2,
  chaosUs: 5_000_000,
  isForgetful: true,
  isTight: false,
  hasFaults: true,
  healing: "all",
  roundUs: 100_000,
  pace: 20,
  activeViewMax: 3,
};
const FAULTS = [
  { kind: "kill", hosts: ["n2"], atUs: 1_500_000, forUs: 3_500_000 },
  { kind: "loss", perMillion: 150_000, atUs: 1_000_000, forUs: 2_000_000 },
  { kind: "pause", hosts: ["n3"], atUs: 4_000_000, forUs: 600_000 },
];

async function record(detector: string): Promise<Recording> {
  let recording: Recording | undefined;
  const watch: Scenario["watch"] = (control, context, watchOptions) => {
    const options = optionsOf(context as MembershipContext);
    const entries: Entry[] = [];
    recording = { options, nodes: context.nodes, entries };
    const keep = (kind: string) => (record: unknown, moment: Moment) => {
      const clockUs = control.host(moment.host).clock.monotonicUs(control.nowUs);
      entries.push({ kind, record, moment, clockUs, text: `${kind} ${JSON.stringify(record)}` });
    };
    const kinds = Object.keys(new ProtocolMonitor(options, () => 0).listens);
    listenTo(control, Object.fromEntries(kinds.map((kind) => [kind, keep(kind)])), context.nodes);
    return membership.watch!(control, context, watchOptions);
  };
  const scenario = { ...membership, watch };
  const input = { seed: "protocol", settings: { ...SETTINGS, detector }, plan: { format: 1, faults: FAULTS } };
  const { result } = await execute(scenario, resolveInput(scenario, input), {});
  expect(result.properties.filter(({ verdict }) => verdict !== "valid")).toEqual([]);
  return recording!;
}

/** Returns the first violation, as "property: message". Faults count as ended from the start, as none hits a disk. */
function judge({ options, nodes }: Recording, entries: readonly Entry[]): string | null {
  let clockUs = 0;
  const monitor = new ProtocolMonitor(options, () => clockUs);
  const listens = monitor.listens as { [kind: string]: (record: unknown, moment: Moment) => void };
  for (const node of nodes) monitor.up(node, 1);
  monitor.healed();
  for (const entry of entries) {
    clockUs = entry.clockUs;
    listens[entry.kind]!(entry.record, entry.moment);
    const [first] = monitor.violations;
    if (first !== undefined) return `${first.property}: ${first.message}`;
  }
  return null;
}

type Edit = (entry: Entry) => Entry[];
const omit: Edit = () => [];
const repeat: Edit = (entry) => [entry, entry];
const replace =
  (pattern: RegExp, text: string): Edit =>
  (entry) => [{ ...entry, record: JSON.parse(JSON.stringify(entry.record).replace(pattern, text)) }];
const sent = (type: string): RegExp => new RegExp(`"sent".*"(kind|type)":"${type}"`);

/** What is falsified, the records that it applies to, their edit, and the expected violation. */
type Case = [string, RegExp, Edit, RegExp];

/** The cases for every failure detector. */
const COMMON_CASES: Case[] = [
  ["an ignored record", /^membership.record {"host":"n1".*"about":"n3"/, omit, /gossip: n1 ignored the newer record/],
  ["a wrong distance", /"routed"/, replace(/"distance":\w+/, '"distance":9'), /routing: .*\(distance\)/],
  ["a wrong reach", /^membership.reach/, replace(/"reachable":\[/, '$&"n9",'), /routing: .*wrong reachable nodes/],
  [
    "a wrong change of reach",
    /"reachChanged"/,
    replace(/"added":\[.*?\]/, '"added":["n9"]'),
    /routing: .*wrong change/,
  ],
  ["a wrong list of keys", /"listed"/, replace(/"keys":\[/, '$&"x",'), /subscriptions: .*wrong keys/],
  ["a notice without a subscription", /"name":"subscribed"/, omit, /subscriptions: .*after it had left/],
  [
    "an ignored context",
    /"received".*"update"/,
    replace(/"context":null/, '"context":{"x":1}'),
    /map: .*had to refuse/,
  ],
];

const CASES: { readonly [detector: string]: Case[] } = {
  ping: [
    ["views that are never saved", /"step":"saved"/, omit, /saved-views: .*did not save its neighbour/],
    [
      "a verdict without silence",
      /^membership.down .*"ping"/,
      replace(/"sinceUs":\d+/, '"sinceUs":1'),
      /suspicion: .*without an unanswered ping/,
    ],
    ["records that are never compared", sent("(summary|digest)"), omit, /gossip: .*did not compare its records/],
    ["a wrong path", /"routed"/, replace(/"path":\[/, '$&"n9",'), /routing: .*\(path\)/],
    [
      "a partial tree",
      /"routed"/,
      replace(/("tree":{"node":"\w+","children":).*(},"unreachable")/, "$1[]$2"),
      /\(tree\)/,
    ],
    ["wrong children", /"routed"/, replace(/"children":\[(?=[^{]*"tree")/, '"children":["n9"],"x":['), /\(children\)/],
    ["packets that are never announced", /"name":"(sent|received)".*"have"/, omit, /announcements: .*did not announce/],
    [
      "an announced packet that is never requested",
      /"received".*"have"/,
      replace(/"number":\d+/, '"number":99999'),
      /announcements: .*did not ask for the announced packet/,
    ],
    [
      "a wrong value",
      /"sent".*"type":"value"/,
      replace(/"counters":{[^}]*}/, '"counters":{"x":1}'),
      /map: .*wrong value/,
    ],
    ["a request that is performed twice", /"received".*"update"/, repeat, /map: .*that it had performed/],
    ["requests that are never answered", sent("value"), omit, /map: .*did not answer the request/],
    [
      "a refusal of a performed request",
      sent("value"),
      replace(/"type":"value"/, '"type":"refused","error":"overflow"'),
      /map: .*as overflow, but had changed/,
    ],
    [
      "a refusal without overload",
      sent("refused"),
      replace(/"error":"[^"]*"/, '"error":"overflow"'),
      /map: .*as overflow without a reason/,
    ],
    ["changes that never become durable", /^membership.kv /, omit, /map: .*did not make its changes durable/],
    [
      "a value that is never merged",
      /"name":"delivered".*"entry"/,
      replace(/"key":"/, "$&other "),
      /map: .*did not merge the value of other /,
    ],
    ["changes that are never reported", /"notified".*"changed"/, omit, /subscriptions: .*did not notify subscriber/],
    ["a needless notice", /"notified".*"changed"/, repeat, /subscriptions: .*which has not changed/],
  ],
  swim: [["a suspicion without silence", sent("ping"), omit, /suspicion: .*suspected n. without an unanswered ping/]],
};

function edited({ entries }: Recording, pattern: RegExp, edit: Edit): Entry[] {
  expect(entries.some(({ text }) => pattern.test(text))).toBe(true);
  return entries.flatMap((entry) => (pattern.test(entry.text) ? edit(entry) : entry));
}

describe.each(Object.keys(CASES))("with the detector %s", (detector) => {
  let recording: Recording;
  beforeAll(async () => {
    recording = await record(detector);
  }, 120_000);

  it("accepts the run", () => expect(judge(recording, recording.entries)).toBeNull());

  it("accepts the run with every message sent twice", () =>
    expect(judge(recording, edited(recording, /"name":"sent"/, repeat))).toBeNull());

  it("ignores messages and events of unknown types", () => {
    const withUnknown: Edit = (entry) => {
      const { name, data } = (entry.record as BoundaryRecord).event as { name: string; data: Datagram };
      const message = { kind: "unknown", type: "unknown", command: "unknown" };
      const events = [{ name, data: { ...data, message } }, { name: "unknown" }];
      const all = name === "received" ? [...events, { name: "handled" }] : events;
      return [...all.map((event) => ({ ...entry, record: { event } })), entry];
    };
    expect(judge(recording, edited(recording, /"name":"(sent|received)"/, withUnknown))).toBeNull();
  });

  it.each([...COMMON_CASES, ...CASES[detector]!])("rejects %s", (_what, pattern, edit, violation) => {
    const entries = edited(recording, pattern, edit);
    expect(judge(recording, entries)).toMatch(violation);
  });
});

it("the codec check finds a wrong size, a lost field and a byte that is not validated", () => {
  const ping = { kind: "ping", boot: 1, sequence: 2, sentUs: 3 } as const;
  expect(codecFault(pingCodec, ping, 25)).toBeNull();
  expect(codecFault({ ...pingCodec, sizeOf: () => 1 }, ping, null)).toMatch(/sizeOf/);
  expect(codecFault({ ...pingCodec, decode: () => ({ ...ping, boot: 0 }) }, ping, null)).toMatch(/changes/);
  expect(codecFault({ ...pingCodec, decode: () => ping }, ping, 25)).toMatch(/unnoticed/);
});
