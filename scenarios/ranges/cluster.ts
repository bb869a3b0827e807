/**
 * Builds a scenario for the range store, with the nodes, operator, faults and monitors that all `ranges*` and `txn*`
 * scenarios share.
 */
import { FAULT_KINDS, type FaultKind } from "../../nemesis/kinds/registry.ts";
import {
  type Check,
  type Client,
  type Outcome,
  type PlannedOperation,
  type Scenario,
  type Specification,
  scenario,
  type Watch,
  type WatchOptions,
} from "../../run/scenario.ts";
import type { NoSettings, SettingsSpec } from "../../run/settings.ts";
import type { Control } from "../../sim/control.ts";
import type { Host, Program } from "../../sim/host.ts";
import { Random } from "../../sim/random.ts";
import { type Bytes, compareBytes } from "../../systems/kit/byte-string.ts";
import { RangesError } from "../../systems/ranges/errors.ts";
import { openRouter, startRangeNode } from "../../systems/ranges/index.ts";
import type { AnyService, Router } from "../../systems/ranges/service.ts";
import { floorsOf } from "../floors.ts";
import { BUILT_IN } from "../listed.ts";
import { groupsSpecification } from "../raft/group-specification.ts";
import { rangesSpecification } from "./specification.ts";
import type { Listing } from "../listed.ts";
import { mergeWatches } from "../../run/merge-watches.ts";
import { STORAGE_MARKS } from "../raft/recovery-plan.ts";
import { RAFT_STATES } from "../raft/watch.ts";
import { engineOptions } from "./engine.ts";
import { boundaryOf } from "./nodes.ts";
import { operate } from "./operator.ts";
import { groupOptions, RANGES_SETTINGS, type RangesContext, rangeLimits, routerOptions } from "./settings.ts";
import { RANGES_STATES, RANGES_TARGETS, watchRanges } from "./watch.ts";

export type RangesVariant<Own extends SettingsSpec = NoSettings> = Listing & {
  readonly settings?: Own;
  readonly services: (context: RangesContext<Own>) => readonly AnyService[];
  /**
   * Returns the candidate keys, including their service prefix, for the initial range boundaries and the operator's
   * splits.
   */
  readonly splitKeys: (context: RangesContext<Own>) => readonly Bytes[];
  /** Starts additional tasks on a node. Called once the node's replicas have recovered. */
  readonly onNodeStart?: (host: Host, router: Router, context: RangesContext<Own>) => void;
  readonly client: (host: Host, router: Router, context: RangesContext<Own>) => Client;
  readonly operations: (random: Random, context: RangesContext<Own>) => readonly PlannedOperation[];
  readonly livenessOperations: (process: number, context: RangesContext<Own>) => readonly PlannedOperation[];
  readonly finalOperations: (context: RangesContext<Own>) => readonly PlannedOperation[];
  readonly checks: readonly Check[];
  /**
   * Returns the variant's own monitors and liveness conditions, which are added to those of the ranges and their Raft
   * groups.
   */
  readonly watch?: (control: Control, context: RangesContext<Own>, options: WatchOptions) => Watch;
  /** The kinds of fault to inject. Default: all. */
  readonly kinds?: readonly FaultKind[];
  /** Names of `host.mark` points in the variant's services at which a fault may be triggered. */
  readonly marks?: readonly string[];
  readonly killsClients?: boolean;
  readonly intensityPerMille?: number;
  readonly plan?: (random: Random, context: RangesContext<Own>) => unknown;
  /** A specification to validate runs against, in addition to those of the ranges and their Raft groups. */
  readonly specification?: Specification;
  readonly operationsMin?: number;
  /** Formats observations for the explanation of a failure. Default: `rangeSentences`. */
  readonly sentences?: Scenario["sentences"];
};

export function rangesScenario<const Own extends SettingsSpec = NoSettings>(variant: RangesVariant<Own>): Scenario;
export function rangesScenario(variant: RangesVariant): Scenario {
  const { plan, specification, kinds = FAULT_KINDS } = variant;
  const ranges = rangesSpecification((context) => initialSplitsOf(context as RangesContext, variant));
  const groups = groupsSpecification();
  return scenario<typeof RANGES_SETTINGS>({
    name: variant.name,
    title: variant.title,
    default: variant.default,
    ...BUILT_IN,
    aimsFaults: plan === undefined,
    settings: { ...RANGES_SETTINGS, ...variant.settings },
    clocks: ({ settings }) => ({ offsetUsMax: settings.offsetUsMax }),
    node: (name, context) => nodeProgram(name, context, variant),
    client: (host, context) => {
      if (host.name === context.clients[0])
        operate(host, context, variant.splitKeys(context), variant.services(context));
      return variant.client(host, openRouter(host, routerOptions(context)), context);
    },
    operations: variant.operations,
    livenessOperations: variant.livenessOperations,
    finalOperations: variant.finalOperations,
    faults: {
      kinds,
      // Permanently damage at most one node, because any two nodes may hold a majority of some range's replicas.
      lastingHarmMax: () => 1,
      // A wiped node needs no quarantine: it rejoins as a new store, without a vote in any Raft group.
      selfQuarantined: ["wipe"],
      intensityPerMille: variant.intensityPerMille ?? 1500,
      killsClients: variant.killsClients ?? false,
      points: {
        message: ["snapshot-chunk"],
        state: [...RAFT_STATES, ...RANGES_STATES],
        mark: [...STORAGE_MARKS, ...(variant.marks ?? [])],
      },
      episodes: ({ leaseUs, deadUs }) => ({
        recovery: { disk: ["rename", "unlink", "sync"], state: ["snapshot-installed", ...RANGES_STATES] },
        transfers: ["snapshot-chunk"],
        deposedUs: Math.max(leaseUs, deadUs) + 300_000,
      }),
    },
    targets: RANGES_TARGETS,
    watch: (control, context, options) =>
      mergeWatches(
        watchRanges(control, context, options, {
          services: variant.services(context),
          hasFaultKinds: kinds.length > 0,
        }),
        variant.watch?.(control, context, options) ?? {},
      ),
    checks: variant.checks,
    specification:
      specification === undefined ? { ...ranges, also: [groups] } : { ...specification, also: [ranges, groups] },
    ...(plan === undefined ? {} : { plan }),
    sentences: variant.sentences ?? (async () => (await import("./sentences.ts")).rangeSentences()),
    floors: floorsOf(variant.operationsMin ?? 30),
  });
}

function initialSplitsOf(context: RangesContext, variant: RangesVariant): Bytes[] {
  const { settings } = context;
  const draw = new Random(String(settings.operatorDraw), "first-splits");
  const keys = variant.splitKeys(context).map((key) => boundaryOf(variant.services(context), key));
  const splits = Array.from({ length: keys.length === 0 ? 0 : settings.firstRanges - 1 }, () => draw.pick(keys));
  return [...new Set(splits)].sort(compareBytes);
}

function nodeProgram(name: string, context: RangesContext, variant: RangesVariant): Program {
  const { settings } = context;
  const router = routerOptions(context);
  const initialSplits = initialSplitsOf(context, variant);
  const joinUs = new Random(String(settings.operatorDraw), `join/${name}`).between(0, settings.chaosUs);
  return async (host) => {
    if (host.boot.isClusterFirst && !router.nodes.includes(name)) await host.timers.sleep(joinUs);
    const node = await startRangeNode(host, {
      ...router,
      services: variant.services(context),
      initialSplits,
      hasDirectPath: settings.hasDirectPath,
      hasEarlyElections: settings.isAsServed,
      engine: engineOptions(settings, host.boot.isClusterFirst),
      limits: rangeLimits(context),
      raft: groupOptions(context),
    });
    variant.onNodeStart?.(host, node.router, context);
  };
}

/**
 * Returns a client that converts a RangesError from `invoke` into an `info` (if ambiguous) or `fail` outcome. The code
 * "invalid", and any other error, fails the run.
 */
export function collectionClient(host: Host, invoke: Client["invoke"]): Client {
  return {
    invoke: (operation) =>
      invoke(operation).catch((error: unknown): Outcome => {
        if (error instanceof RangesError && error.code !== "invalid")
          return { type: error.code === "ambiguous" ? "info" : "fail", error: error.code };
        host.always(false, "errors-have-a-cause", () => String(error));
        return { type: "info", error: "unexpected" };
      }),
  };
}
