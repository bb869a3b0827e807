/** Builds the scenario for a storage engine: one machine, concurrent clients, tiny size limits and disk faults. */
import { type FaultKind, UNDETECTABLE_KINDS } from "../../nemesis/kinds/registry.ts";
import { type Scenario, type ScenarioContext, scenario } from "../../run/scenario.ts";
import type { Settings, SettingsSpec } from "../../run/settings.ts";
import { floorsOf } from "../floors.ts";
import type { Listing } from "../listed.ts";
import { burst, drawBursts, REOPEN } from "./actions.ts";
import { application, applicationClient } from "./application.ts";
import { Draw } from "./draw.ts";
import type { EngineUnderTest } from "./engine.ts";
import { watchEngine } from "./watch.ts";

/** The faults under which an engine must keep every synced write, and must not report corruption. */
export const CRASH_KINDS: readonly FaultKind[] = [
  "kill",
  "power-loss",
  "pause",
  "disk-torn",
  "disk-failed-sync",
  "disk-eio",
  "disk-full",
  "disk-short-read",
  "disk-stall",
  "disk-slow",
];

/** The crash faults plus media damage, after which an engine may return errors. */
export const DAMAGE_KINDS: readonly FaultKind[] = [...CRASH_KINDS, "disk-rot", "disk-latent"];

/** All disk faults, including undetectable ones such as silently lost or misplaced writes. */
export const EVERY_DISK_KIND: readonly FaultKind[] = [...DAMAGE_KINDS, ...UNDETECTABLE_KINDS];

const WORKLOAD_SETTINGS = {
  nodes: { kind: "choice", of: [1], about: "the machine with the store" },
  clients: { kind: "integer", min: 2, max: 4, about: "clients; each runs up to six calls at once" },
  chaosUs: { kind: "integer", min: 1_500_000, max: 3_000_000, about: "length of the chaos phase" },
  latencyUs: { kind: "choice", of: [50], about: "latency between a client and the machine" },
  healing: { kind: "choice", of: ["all"], about: "the machine restarts after the chaos phase" },
  keys: { kind: "integer", min: 8, max: 300, isLogarithmic: true, about: "distinct keys" },
  valueBytesMax: { kind: "choice", of: [8, 40, 40, 200, 1_200], about: "length of the longest value" },
  syncsPerMillion: { kind: "choice", of: [20_000, 200_000, 700_000], about: "share of writes that ask for a sync" },
} as const;

/**
 * The setting for deleting or rolling back a store's files. Only scenarios with media damage have it, because the
 * engine may return errors after either.
 */
const TAMPER_SETTINGS = {
  tampersPerMillion: {
    kind: "choice",
    of: [0, 0, 500_000],
    about: "share of openings with a log before which a file is deleted or an older one put back",
  },
} as const;

type Context = ScenarioContext<typeof WORKLOAD_SETTINGS>;

const DISK_POINTS = [
  "write",
  "write-done",
  "sync",
  "sync-done",
  "open-done",
  "rename-done",
  "unlink",
  "syncDir",
  "read",
];

/**
 * Returns a scenario that tests `engine` under the given kinds of fault. A setting in `engine.settings` overrides the
 * workload setting of the same name.
 */
export function engineScenario<S extends SettingsSpec>(
  listing: Listing,
  engine: EngineUnderTest<S>,
  kinds: readonly FaultKind[],
): Scenario {
  const own = (context: Context): ScenarioContext<S> => context as unknown as ScenarioContext<S>;
  const [space] = engine.spaces as [string];
  const readAll = engine.spaces.flatMap((each) =>
    [false, true].map((reverse) => ({
      do: "scan",
      space: each,
      range: { reverse },
      steps: [
        { pauseUs: 0, count: 1_000 },
        { pauseUs: 0, count: 1_000 },
      ],
    })),
  );
  const episodes = engine.episodes ?? (() => ({ recovery: { disk: DISK_POINTS, mark: engine.marks } }));
  return scenario<typeof WORKLOAD_SETTINGS>({
    ...listing,
    settings: { ...WORKLOAD_SETTINGS, ...(kinds.includes("disk-rot") ? TAMPER_SETTINGS : {}), ...engine.settings },
    node: (_name, context) => {
      const { settings } = own(context);
      return application(engine, settings, Number(settings["tampersPerMillion"] ?? 0));
    },
    client: (host, { nodes }) => applicationClient(host, nodes[0]!),
    operations: (random, { settings, clients }) =>
      drawBursts(new Draw(random, { ...engine, ...settings }), {
        clients: clients.length,
        durationUs: settings.chaosUs + 350_000,
        syncsPerMillion: settings.syncsPerMillion,
        drawOwn: engine.drawAction,
      }),
    livenessOperations: (process) => {
      const changes = [{ type: "put", space, key: "alive", value: [1_000_000 + process, 8] }];
      return [
        burst(process, 0, [
          { do: "write", changes, isSynced: true },
          { do: "get", space, key: "alive" },
        ]),
      ];
    },
    finalOperations: () => [burst(0, 0, readAll), burst(0, 0, [REOPEN]), burst(0, 0, readAll)],
    faults: {
      kinds,
      lastingHarmMax: () => 1,
      selfQuarantined: UNDETECTABLE_KINDS,
      intensityPerMille: 3_000,
      points: { disk: DISK_POINTS, mark: engine.marks },
      episodes: (settings) => episodes(settings as unknown as Settings<S>),
    },
    watch: (control, context, options) => watchEngine(engine, control, own(context), options),
    checks: [],
    ...(engine.specification === undefined ? {} : { specification: engine.specification as never }),
    ...(engine.sentences === undefined ? {} : { sentences: engine.sentences }),
    floors: floorsOf(20),
  });
}
