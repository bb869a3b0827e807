/**
 * Scenarios of the load balancer on top of membership: one with every kind of fault, and one with grey failures
 * (backends and links that are slow but alive).
 */
import type { Sentences } from "../../run/definition/sentences.ts";
import { countMax } from "../../checkers/balancer/load.ts";
import type { HistoryEvent, PlainJson } from "../../checkers/history.ts";
import type { Verdict } from "../../checkers/verdict.ts";
import { FAULT_KINDS, type FaultKind, UNDETECTABLE_KINDS } from "../../nemesis/kinds/registry.ts";
import { balancerClient, balancerNode, type ConnectionResult, sureWeb, type TaskValue } from "./nodes.ts";
import { BALANCER_SETTINGS } from "./settings.ts";
import { BALANCER_STATES, BALANCER_TARGETS, DEAD_US_MAX, watchBalancer } from "./watch.ts";
import { balancerFinal, balancerLiveness, balancerOperations, slowNode } from "./workload.ts";
import { invalidVerdict, validVerdict } from "../../run/checks.ts";
import { type RunData, type Scenario, scenario } from "../../run/scenario.ts";
import { extended } from "../../run/scenario-extension.ts";
import type { Goal } from "../../run/goals/goal.ts";
import { TURNS_MAX } from "../../systems/balancer/sweeper.ts";
import { listed } from "./index.ts";
import { balancerTcp } from "./tcp.ts";
import { CORE_DISK_POINTS, feature, lastingChains, withOtherProgram, withStorms } from "../features.ts";
import { low, lowering } from "../knobs.ts";
import { turnoverGoal, withTurnover } from "../membership/turnover.ts";
import { withOldClocks } from "../untidy.ts";
import { floorsOf } from "../floors.ts";
import { core } from "../listed.ts";

/**
 * How long clients wait before their final requests. It exceeds the longest time to rejoin the overlay plus two rounds
 * of anti-entropy.
 */
const REST_US = 3_500_000;

const TRANSFERS = ["kv-page", "kv-answer", "kv-entry"];

/** The cluster sizes for the optional features. A slow backend needs enough other backends to take over its share. */
const SIZES = { nodes: [3, 4, 5, 6], clients: [2, 3, 4] };

const GREY_KINDS: readonly FaultKind[] = [
  ...(["partition", "loss", "delay", "hold", "slow-link", "reorder", "duplicate"] as const),
  ...(["pause", "disk-slow", "disk-stall"] as const),
];

const withAllFeatures = withOtherProgram(
  balancerScenario({ ...listed("balancer"), kinds: FAULT_KINDS, isGrey: false }),
  {
    name: "isProxy",
    setting: feature(250_000, "runs balancer-tcp, with the settings tcp.*", SIZES),
    prefix: "tcp",
    other: balancerTcp,
  },
);

const KNOBS = { sweeperTurnsMax: low(TURNS_MAX, [0, 1], "turns that a node waits to remove stale backends") };

const OWN_PROGRAM = { hasTurnover: [false], isProxy: [false] };
const GOALS: readonly Goal[] = [
  turnoverGoal("backends of names that expire", "hasShortDay", [0, 4]),
  {
    what: "a full table of connections, and names without an address",
    settings: { ...OWN_PROGRAM, connectionsMax: [48], addresses: [4], hasOddInput: [true] },
    reachedBy: "balancer.connections-full",
  },
  { what: "a backend that stays slow", settings: { ...OWN_PROGRAM, hasSlowBackend: [true] } },
];

export const balancer: Scenario = scenario(
  extended(withStorms(withOldClocks(withTurnover(withAllFeatures, { hasDirectory: true }))), [
    lowering(KNOBS, "more nodes than turns to remove stale backends"),
    { goals: GOALS },
  ]),
);

export const balancerGrey: Scenario = balancerScenario({ ...listed("balancer-grey"), kinds: GREY_KINDS, isGrey: true });

function balancerScenario(variant: {
  readonly name: string;
  readonly title: string;
  readonly kinds: readonly FaultKind[];
  readonly isGrey: boolean;
}): Scenario {
  const isGrey = (settings: { readonly [name: string]: unknown }): boolean =>
    variant.isGrey || settings["hasSlowBackend"] === true;
  const hasSlowBackend = feature(200_000, "the faults of balancer-grey, and a task that stays slow after healing", {
    ...SIZES,
    latencyUs: [],
  });
  return scenario({
    name: variant.name,
    title: variant.title,
    ...core(variant.name),
    checksLeaks: { files: 1, sockets: 8, timers: 16 },
    settings: { ...BALANCER_SETTINGS, ...(!variant.isGrey && { hasSlowBackend }) },
    node: balancerNode,
    client: balancerClient,
    operations: balancerOperations,
    livenessOperations: (process, context) => balancerLiveness(process, context, isGrey(context.settings)),
    finalOperations: (context) => balancerFinal(context, { restUs: REST_US, isGrey: isGrey(context.settings) }),
    faults: {
      kinds: variant.kinds,
      variant: (settings) => (isGrey(settings) ? { kinds: GREY_KINDS } : {}),
      lastingHarmMax: ({ nodes }) => Math.floor((nodes - 1) / 2),
      // No node needs a quarantine after undetectable disk damage: its publisher rewrites any of its entries that the
      // disk loses or corrupts.
      selfQuarantined: UNDETECTABLE_KINDS,
      intensityPerMille: 1_500,
      coldStarts: {},
      points: {
        disk: CORE_DISK_POINTS,
        message: ["syn", "syn-ack", "ask", "answer", "fin"],
        mark: ["balancer.attempt-overdue"],
        state: BALANCER_STATES,
      },
      episodes: (settings) => ({
        ...lastingChains(settings, TRANSFERS, { boundUs: DEAD_US_MAX }),
        recovery: { state: BALANCER_STATES, message: ["kv-entry", "syn-ack", "answer"] },
        transfers: TRANSFERS,
        lateCopiesUs: 1_000_000,
      }),
    },
    targets: BALANCER_TARGETS,
    sentences: async (): Promise<Sentences> => (await import("./sentences.ts")).balancerSentences(),
    watch: watchBalancer,
    checks: [
      { name: "service-before-name", check: ({ history }) => serviceBeforeName(history) },
      { name: "connection-keeps-backend", check: ({ history }) => keepsBackend(history) },
      {
        name: "slow-gets-little",
        check: (run) =>
          isGrey(run.settings) ? slowGetsLittle(run) : validVerdict("slow-gets-little", run.history.length),
      },
    ],
    floors: floorsOf(40),
  });
}

/** Checks that a client that resolves a service name never gets an address without a service. */
function serviceBeforeName(history: readonly HistoryEvent[]): Verdict {
  const bad = history.find(({ type, error }) => type === "fail" && String(error ?? "").includes("no-service"));
  if (bad === undefined) return validVerdict("service-before-name", history.length);
  const line = `process ${bad.process} asked for ${bad.key} and was led to an address without a service (index ${bad.index}).`;
  return invalidVerdict("service-before-name", history.length, [line]);
}

/**
 * Checks that all responses on one balancer connection come from the same task, or for UDP from the same address,
 * whatever task runs there. Over TCP, a client's connection must also remain one connection of one boot of its
 * balancer. Over UDP it need not: the first packet after a reboot of the balancer, or after a reset or idle timeout
 * that the client did not notice, creates a new connection.
 */
export function keepsBackend(history: readonly HistoryEvent[]): Verdict {
  const backends = new Map<string, string>();
  const invalid = (line: string): Verdict => invalidVerdict("connection-keeps-backend", history.length, [line]);
  for (const { type, f, key, process, result, index } of history) {
    if (type !== "ok" || (f !== "request" && f !== "verify")) continue;
    const isConnected = key?.startsWith("tcp/") === true;
    for (const { accepted, answers } of result as unknown as readonly ConnectionResult[]) {
      for (const { server, via } of answers) {
        const place = isConnected ? server : server.slice(server.indexOf("@"));
        const before = backends.get(via) ?? place;
        backends.set(via, place);
        if (before !== place)
          return invalid(
            `process ${process} got answers from ${before} and ${place} on connection ${via} to ${key} (index ${index}).`,
          );
        if (isConnected && via !== accepted)
          return invalid(
            `process ${process} opened connection ${accepted} to ${key} and got an answer on ${via} (index ${index}).`,
          );
      }
    }
  }
  return validVerdict("connection-keeps-backend", history.length);
}

/**
 * Checks that a web task that is an order of magnitude slower than the others serves at most half of its fair share of
 * requests, with a statistical margin.
 */
function slowGetsLittle(run: RunData<typeof BALANCER_SETTINGS>): Verdict {
  const { history, nodes, settings } = run;
  const slow = slowNode(run);
  const command = history.findLast(({ f, type, value }) => f === "task" && type === "ok" && isSlow(value, slow));
  if (command === undefined) return validVerdict("slow-gets-little", history.length);
  let answers = 0;
  let ofSlow = 0;
  for (const { index, type, f, key, result } of history) {
    if (index < command.index || type !== "ok" || f !== "request" || key !== sureWeb(settings)) continue;
    for (const { server } of (result as unknown as readonly ConnectionResult[]).flatMap((made) => made.answers)) {
      answers += 1;
      if (server.startsWith("web.") && server.endsWith(`@${slow}`)) ofSlow += 1;
    }
  }
  const most = countMax(Math.ceil(answers / (2 * nodes.length)));
  if (ofSlow <= most) return validVerdict("slow-gets-little", history.length);
  const line = `the slow task of ${slow} answered ${ofSlow} of ${answers} requests at ${nodes.length} nodes; half a share is ${most} at most.`;
  return invalidVerdict("slow-gets-little", history.length, [line]);
}

function isSlow(value: PlainJson, node: string): boolean {
  const task = value as unknown as TaskValue;
  return task.node === node && task.task === "web" && task.command.action === "slow";
}
