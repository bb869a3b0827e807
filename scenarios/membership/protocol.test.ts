/** The protocol monitor accepts the records of a real run, and finds the rule that each falsification breaks. */
import { beforeAll, describe, expect, it } from "vitest";
import { placeOfRule } from "../../checkers/design-rule.ts";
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
import { protocolMonitor } from "./protocol.ts";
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
    const kinds = Object.keys(protocolMonitor(options, () => 0).listens);
    listenTo(control, Object.fromEntries(kinds.map((kind) => [kind, keep(kind)])), context.nodes);
    return membership.watch!(control, context, watchOptions);
  };
  const scenario = { ...membership, watch };
  const input = { seed: "protocol", settings: { ...SETTINGS, detector }, plan: { format: 1, faults: FAULTS } };
  const { result } = await execute(scenario, resolveInput(scenario, input), {});
  expect(result.properties.filter(({ verdict }) => verdict !== "valid")).toEqual([]);
  return recording!;
}

/** The first violation, as "rule: message". */
function judge({ options, nodes }: Recording, entries: readonly Entry[], hasSlack = true): string | null {
  let clockUs = 0;
  const monitor = protocolMonitor(options, () => clockUs, { hasSlack, hasAddedObligations: hasSlack });
  const listens = monitor.listens as { [kind: string]: (record: unknown, moment: Moment) => void };
  for (const node of nodes) monitor.up(node, 1);
  for (const entry of entries) {
    clockUs = entry.clockUs;
    listens[entry.kind]!(entry.record, entry.moment);
    const [first] = monitor.violations;
    if (first === undefined) continue;
    return `${first.property}: ${first.message} (${first.designRule ? placeOfRule(first.designRule) : "obligation"})`;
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

/** What is falsified, the first record that matches, its edit, and the expected violation. */
type Case = [string, RegExp, Edit, RegExp];

const CASES: { readonly [detector: string]: Case[] } = {
  ping: [
    ["unsaved views", /"saving"/, replace(/"names":\[/, '"names":["n9",'), /^membership-view-file: .*wrong views/],
    ["an unanswered ping", sent("pong"), omit, /^membership-probes: .*did not send .*pong/],
    ["an ignored pong", /"answered"/, omit, /^membership-probes: .*ignored answer/],
    [
      "a verdict without silence",
      /^membership.down .*"ping"/,
      replace(/"sinceUs":\d+/, '"sinceUs":1'),
      /^membership-suspicion: .*without an unanswered ping/,
    ],
    ["an ignored record", /^membership.record {"host":"n1".*"about":"n3"/, omit, /^membership-gossip: /],
    [
      "an early trim",
      /^membership.record {"host":"n1".*"about":"n3"/,
      (entry) => [entry, ...replace(/}$/, ',"removed":true}')(entry)],
      /^membership-gossip: .*trimmed the record of n3 after 0 us/,
    ],
    ["a record that is not flooded", /"sent".*"ttls":\[9\]/, omit, /^membership-gossip: .*did not pass the record/],
    ["a missing digest", sent("digest"), omit, /^membership-sync: .*did not send .*(digest|summary)/],
    [
      "a wrong route",
      /"routed"/,
      replace(/"distance":\w+/, '"distance":9'),
      /^membership-routing: .*\(distance\).*\(obligation\)$/,
    ],
    [
      "a probe of a reachable node",
      /^membership.recommended/,
      (entry) => [{ ...entry, record: entry.moment.host }],
      /^membership-routing: .*not lost/,
    ],
    ["a second delivery", /"name":"delivered"/, repeat, /^membership-forwarding: .*wrong deliveries/],
    ["a missing announcement", sent("have"), omit, /^membership-repair: .*did not announce/],
    [
      "a wrong value",
      /"sent".*"type":"value"/,
      replace(/"counters":{[^}]*}/, '"counters":{"x":1}'),
      /^membership-map: .*wrong value/,
    ],
    ["a change without a cause", /^membership.kv-taken/, repeat, /^membership-map: /],
    [
      "a missing notice",
      /"notified".*"changed"/,
      omit,
      /^membership-subscriptions: .*did not notify.*\/subscriptions\.ts:\d+\)$/,
    ],
  ],
  swim: [
    ["ignored news", /"heard"/, omit, /^membership-news: .*accepted the wrong news/],
    [
      "news that is not passed on",
      /"sent".*"news":\[{/,
      replace(/"news":\[.*\]/, '"news":[]'),
      /^membership-news: .*passed wrong news/,
    ],
    ["an unanswered ping", sent("ack"), omit, /^membership-probes: .*did not send .*ack/],
    [
      "help with an answered ping",
      sent("ping-request"),
      replace(/"sequence":\d+/, '"sequence":1'),
      /^membership-suspicion: .*without an unanswered ping/,
    ],
  ],
};

describe.each(Object.keys(CASES))("with the detector %s", (detector) => {
  let recording: Recording;
  beforeAll(async () => {
    recording = await record(detector);
  }, 120_000);

  it.each([true, false])("accepts the run (with slack: %s)", (hasSlack) =>
    expect(judge(recording, recording.entries, hasSlack)).toBeNull(),
  );

  it.each(CASES[detector]!)("rejects %s", (_what, pattern, edit, violation) => {
    const { entries } = recording;
    const at = entries.findIndex(({ text }) => pattern.test(text));
    expect(at).toBeGreaterThanOrEqual(0);
    expect(judge(recording, entries.toSpliced(at, 1, ...edit(entries[at]!)))).toMatch(violation);
  });
});

it("the codec check finds a wrong size, a lost field and a byte that is not validated", () => {
  const ping = { kind: "ping", boot: 1, sequence: 2, sentUs: 3 } as const;
  expect(codecFault(pingCodec, ping, 25)).toBeNull();
  expect(codecFault({ ...pingCodec, sizeOf: () => 1 }, ping, null)).toMatch(/sizeOf/);
  expect(codecFault({ ...pingCodec, decode: () => ({ ...ping, boot: 0 }) }, ping, null)).toMatch(/changes/);
  expect(codecFault({ ...pingCodec, decode: () => ping }, ping, 25)).toMatch(/unnoticed/);
});
