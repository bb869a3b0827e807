/**
 * A cluster whose nodes leave, are forgotten, change their tags and return under new names. It is a part of the
 * scenario `membership`, and with a directory on each node a part of `balancer`.
 */
import { PublishedMonitor } from "../../checkers/membership/published.ts";
import { TurnoverMonitor } from "../../checkers/membership/turnover.ts";
import type { Violation } from "../../checkers/monitor.ts";
import type { Sentences } from "../../run/definition/sentences.ts";
import type { Goal } from "../../run/goals/goal.ts";
import { watchMonitors } from "../../run/monitors.ts";
import {
  type Client,
  type PlannedOperation,
  type Scenario,
  type ScenarioContext,
  scenario,
} from "../../run/scenario.ts";
import type { Host } from "../../sim/host.ts";
import type { Random } from "../../sim/random.ts";
import { jsonCodec } from "../../systems/kit/json-codec.ts";
import { SWIM_DEFAULTS } from "../../systems/membership/detector/options.ts";
import type { MembershipOptions } from "../../systems/membership/options.ts";
import { productionOptions } from "../../systems/membership/production.ts";
import { CORE_DISK_POINTS, feature, withOtherProgram } from "../features.ts";
import { CLIENT_PORT, CONTACT, EARLY_LEAVER, LEAVES_MAX, type Request, startNode } from "./turnover-node.ts";

const SETTINGS = {
  hasTinyViews: feature(333_000, "a node has at most two neighbours"),
  hasSmallViews: feature(500_000, "without hasTinyViews: at most three instead of seven"),
  hasShortDay: feature(500_000, "names expire after 4 s instead of a day"),
  hasSmallMessages: feature(250_000, "a gossip message has one or two records instead of 25"),
  hasPlainContact: feature(250_000, "the contact runs no directory"),
} as const;

type Context = ScenarioContext<typeof SETTINGS>;

const SHORT_DAY_US = 4_000_000;
const TRIM_EVERY_US = 250_000;
/**
 * The time allowed for convergence after healing: several sweeps of the probe over all dead names, plus the shortened
 * expiry time of records.
 */
const HEAL_US = 40_000_000;
const MARKS = ["turnover.leaving", "gm.epoch-lost"];
/**
 * The relative frequencies of the client operations. Each run replaces a random subset of them by `list`, which only
 * checks that the node responds. Otherwise frequent changes would repair the stale state that a bug leaves, and hide
 * the bug.
 */
const WEIGHTS = { leave: 1, withdraw: 1, forget: 3, tag: 5, listen: 2, register: 4 };

/** Returns `main` with the feature `hasTurnover`, whose runs execute the turnover scenario instead. */
export function withTurnover(main: Scenario, { hasDirectory }: { readonly hasDirectory: boolean }): Scenario {
  const about = "nodes leave, are forgotten, change tags and return under new names, with the settings turnover.*";
  const sizes = { nodes: [5, 3, 4, 6], clients: [2], chaosUs: [6_000_000], healing: ["all"] };
  const setting = feature(hasDirectory ? 400_000 : 300_000, about, sizes);
  const sentences = async (): Promise<Sentences> => ({
    ...(await main.sentences?.()),
    ...(await import("./turnover-sentences.ts")).turnoverSentences(),
  });
  const other = turnover(hasDirectory);
  return withOtherProgram({ ...main, sentences }, { name: "hasTurnover", setting, prefix: "turnover", other });
}

/** Returns the goal of a run with turnover and one of its features. It takes the runs with these numbers. */
export function turnoverGoal(what: string, feature: string, fromRuns: readonly number[]): Goal {
  const settings = { hasTurnover: [true], [`turnover.${feature}`]: [true], hasFaults: [true] };
  return { what, importance: "guarantee", settings, fromRuns };
}

function turnover(hasDirectory: boolean): Scenario {
  return scenario({
    name: "turnover",
    title: "nodes leave, are forgotten and are replaced",
    settings: SETTINGS,
    node: (name, context) => (host) =>
      startNode(host, optionsOf(context), hasDirectory && !(name === "n1" && context.settings.hasPlainContact)),
    client,
    operations,
    livenessOperations: (process, { nodes }) => nodes.map((node) => ({ process, afterUs: 0, f: "list", value: node })),
    faults: {
      kinds: [
        ...(["partition", "loss", "delay", "duplicate", "reorder", "hold", "kill", "power-loss", "pause"] as const),
        ...(["stop", "wipe", "clock-step", "clock-backward", "disk-stall", "disk-full"] as const),
      ],
      intensityPerMille: 1_500,
      points: { disk: CORE_DISK_POINTS, message: ["envelope"], mark: MARKS },
      // Declare a timeout for faults to outlast, long enough for SWIM to declare a node dead, so that a live node can
      // be forgotten.
      timing: () => ({ timeoutsUs: [1_500_000] }),
      episodes: () => ({ recovery: { mark: MARKS }, damage: ["wipe"], lateCopiesUs: 1_000_000 }),
    },
    watch: (control, context, options) => {
      const { trimAfterUs: dayUs, recordsPerMessageMax } = optionsOf(context).gm;
      const times = { dayUs, lateUs: 2 * TRIM_EVERY_US, calmUs: 8 * TRIM_EVERY_US };
      const cluster = new TurnoverMonitor({ ...times, contact: CONTACT, recordsPerMessageMax });
      const published = new PublishedMonitor();
      const fault = (): Violation | null =>
        cluster.pending(context.nodes, control.nowUs) ?? published.pending(control.nowUs);
      const pending = (): string | null => fault()?.message ?? null;
      return {
        monitors: watchMonitors(control, context.nodes, options, [cluster, published]).monitors,
        silently: [{ name: "members-converge", withinUs: HEAL_US, pending, mismatch: () => fault() ?? {} }],
      };
    },
    checks: [],
  });
}

/** Returns membership's production options, with shorter intervals and timeouts. */
function optionsOf({ settings }: Context): MembershipOptions {
  const { overlay, gm, probe, kv, ...rest } = productionOptions([CONTACT]);
  const activeViewMax = settings.hasTinyViews ? 2 : settings.hasSmallViews ? 3 : 7;
  const messages = settings.hasSmallMessages && { recordsPerMessageMax: settings.hasSmallViews ? 1 : 2 };
  const day = settings.hasShortDay && { trimAfterUs: SHORT_DAY_US, trimEveryUs: TRIM_EVERY_US, refreshUs: 1_000_000 };
  const swim = { ...SWIM_DEFAULTS, startUs: 200_000, directUs: 220_000, indirectUs: 220_000, suspectUs: 500_000 };
  return {
    ...rest,
    // If the contact node has disk damage while it is the only member, no peer can repair its data. Let it start
    // without the damaged data, instead of refusing to start.
    skipsDamage: true,
    overlay: { ...overlay, activeViewMax, joinUs: 200_000, saveUs: 300_000 },
    detector: { kind: "swim", swim },
    gm: { ...gm, ...day, ...messages, resyncUs: 500_000, digestUs: 200_000 },
    probe: { ...probe, probeUsMin: 200_000, sweepUs: 2_000_000 },
    kv: { ...kv, entropyEveryUs: 1_000_000, purgeUs: 1_000_000 },
  };
}

function operations(random: Random, { nodes, clients }: Context): PlannedOperation[] {
  const functions = Object.entries(WEIGHTS).flatMap(([f, weight]) =>
    Array<string>(weight).fill(random.chance(650_000) ? f : "list"),
  );
  const leaves = new Map([[EARLY_LEAVER, LEAVES_MAX]]);
  return Array.from({ length: 160 }, (_, i) => {
    const afterUs = random.logarithmic(1_000, 600_000);
    const drawn = random.pick(functions);
    const node = random.pick(nodes);
    if (drawn === "leave") leaves.set(node, (leaves.get(node) ?? 0) + 1);
    const f = drawn === "leave" && leaves.get(node)! > LEAVES_MAX ? "list" : drawn;
    return { process: i % clients.length, afterUs, f, value: node };
  });
}

function client(host: Host): Client {
  let id = 0;
  let onReply = (_reply: Request): void => {};
  const socket = host.net.open<Request>({ port: 0, codec: jsonCodec(), onMessage: (reply) => onReply(reply) });
  return {
    invoke: ({ f, value }) =>
      new Promise((resolve) => {
        const timer = host.timers.after(150_000, () => resolve({ type: "info", error: "timeout" }));
        onReply = (reply) => {
          if (reply.id !== id) return;
          timer.cancel();
          resolve({ type: "ok" });
        };
        socket.send({ host: value as string, port: CLIENT_PORT }, { type: f, id: ++id });
      }),
  };
}
