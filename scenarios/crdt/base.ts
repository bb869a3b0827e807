/**
 * Builds a scenario that runs a group of CRDT stores under faults. It is shared by crdt-counters, crdt-sets and the
 * other store scenarios. docs/guide/crdts.md lists the properties that they check.
 */
import { CORE_STORMS } from "../../run/definition/storm-settings.ts";
import type { Sentences } from "../../run/definition/sentences.ts";
import { HistoryError, type PlainJson } from "../../checkers/history.ts";
import type { CrdtSpec } from "../../checkers/crdt/record.ts";
import { checkReplicas } from "../../checkers/crdt/replicas.ts";
import type { Verdict } from "../../checkers/verdict.ts";
import type { FaultKind } from "../../nemesis/kinds/registry.ts";
import { mergeWatches } from "../../run/merge-watches.ts";
import { extended } from "../../run/scenario-extension.ts";
import type { Control } from "../../sim/control.ts";
import type { Random } from "../../sim/random.ts";
import { KEYED_ROUND_BYTES_MIN } from "../../systems/crdt-store/backend.ts";
import { StoreClient } from "../../systems/crdt-store/client.ts";
import type { StoreKind } from "../../systems/crdt-store/kind.ts";
import type { StoreOptions } from "../../systems/crdt-store/server.ts";
import { unknownVerdict } from "../../run/checks.ts";
import { StoreProcess } from "./client.ts";
import { faultsOf } from "./faults.ts";
import { type StoreRequest, historyOfClients } from "./history.ts";
import { converged, type Replication, watchProtocol } from "./protocol-watch.ts";
import { agreement, survivors, survivorsOf } from "./survivors.ts";
import { Tap } from "./tap.ts";
import { trimmed, watchTrims } from "./trim-watch.ts";
import { STORE_TARGETS, watchStores } from "./watch.ts";
import { type CrdtContext, type CrdtExtension, crdtSettings } from "./settings.ts";
import { paced } from "../pace.ts";
import {
  type Declaring,
  type PlannedOperation,
  type RunData,
  type Scenario,
  type ScenarioContext,
  scenario,
  type Watch,
  type WatchOptions,
} from "../../run/scenario.ts";
import type { NoSettings, Settings, SettingsSpec } from "../../run/settings.ts";
import { withBootCountOnDisk } from "../boot-count.ts";
import { onlyCopyMonitor } from "../only-copy.ts";
import { floorsOf } from "../floors.ts";
import { lowering } from "../knobs.ts";
import { core } from "../listed.ts";
import { acknowledged } from "./acknowledged.ts";
import { watchAnyOrder } from "./any-order.ts";
import { awkwardCalls } from "./awkward.ts";
import { REPLICA_KNOBS } from "./knobs.ts";
import { checkLawsOf } from "./laws.ts";
import { repeatedRestarts } from "./restarts.ts";
import { runSecondReplica } from "./second-replica.ts";

const REPLICA_PORT = 7100;
const STORE_PORT = 7101;
const CLIENT_PORT = 7102;
/**
 * Operations planned for each client process. This is more than fit into the chaos phase, so that no client runs out of
 * work.
 */
const OPERATIONS_PER_PROCESS = 120;
/**
 * Probability that a call based on an earlier read is delayed, by up to `DELAY_FACTOR_MAX` times the maximum think
 * time. The delay lets other clients' updates land between the read and the call.
 */
const DELAYED_PER_MILLION = 400_000;
const DELAY_FACTOR_MAX = 4;
/**
 * Probability that a call based on an earlier read goes to a random store, which may have fewer updates than the store
 * that was read.
 */
const ELSEWHERE_PER_MILLION = 300_000;

/** A call of the workload: the operation `f`, and `key` and `value` in the form that the store's CRDT type expects. */
export type PlannedCall = { readonly f: string; readonly key?: string; readonly value?: StoreRequest["value"] };

/**
 * Describes one CRDT type under test: its store, its specification and its workload. `S` declares the scenario's own
 * settings that `call` may read, in addition to the common ones.
 */
export type CrdtType<S extends SettingsSpec = NoSettings> = {
  readonly kind: StoreKind;
  readonly spec: CrdtSpec;
  /**
   * Generates a random call. `serial` is different for every call of a run, so it can be used to make unique values.
   */
  readonly call: (random: Random, serial: number, context: ScenarioContext<S>) => PlannedCall;
  /**
   * The names of the calls that may be based on the client's last read. Such a call removes, or inserts next to, what
   * that read returned.
   */
  readonly readBasedCalls?: readonly string[];
  /**
   * Rewrites a call's argument to name the elements that an earlier read returned (`shown`). It is for types without
   * causal contexts. If absent, the call carries the read's context instead.
   */
  resolve?(value: PlainJson, shown: PlainJson): PlainJson;
  /**
   * Returns a call that any replica accepts in any state. It is used for the operations that must succeed after
   * healing. `isWhole` is false if some replicas stay down.
   */
  always(serial: number, isWhole: boolean): PlannedCall;
  /** The relative probability that a run picks this type among those of its scenario. Default: 1. */
  readonly weight?: number;
};

export type CrdtFamily<S extends SettingsSpec> = {
  readonly name: string;
  readonly title: string;
  readonly types: { readonly [type: string]: CrdtType<S> };
  readonly settings?: S;
  /**
   * Returns the options for trimming history, or null if this run keeps all history. Absent for types without a
   * history.
   */
  readonly trimming?: (settings: Settings<S>) => StoreOptions["trimming"];
  readonly kinds?: readonly FaultKind[];
  /**
   * True if the types' `apply` accepts operations in any order, even without `isDeltaOp`. The scenario then also tests
   * reordered operations.
   */
  readonly appliesAnyOrder?: boolean;
  readonly covers?: Scenario["covers"];
  readonly goals?: Scenario["goals"];
  /** The time in which each client must be served after healing. Default: 5 s. */
  readonly livenessUsMax?: number;
};

export function crdtScenario<const S extends SettingsSpec = NoSettings>(
  family: Declaring<S, CrdtFamily<NoInfer<S>>>,
): Scenario;
export function crdtScenario(family: CrdtFamily<SettingsSpec>): Scenario {
  const names = Object.entries(family.types).flatMap(([name, { weight }]) => Array<string>(weight ?? 1).fill(name));
  const typeOf = ({ settings }: CrdtContext): CrdtType<SettingsSpec> => family.types[settings.type]!;
  const trimmingOf = (settings: Settings): StoreOptions["trimming"] => family.trimming?.(settings) ?? null;
  const protocol: CrdtExtension = {
    start: (control, context, options) => ({ watch: () => watchReplication(family, control, context, options) }),
  };
  const extensions = [
    onlyCopyMonitor("hasSecondReplica"),
    lowering(REPLICA_KNOBS, "states above the size limits of their indexes"),
    repeatedRestarts,
    protocol,
    survivors(({ settings }) => Math.max(settings.copies, trimmingOf(settings)?.catchUpPeers ?? 0)),
  ];
  return scenario(
    extended(
      {
        name: family.name,
        title: family.title,
        ...core(family.name),
        covers: family.covers ?? [],
        goals: family.goals ?? [],
        checksLeaks: { files: 2, sockets: 3, timers: 3 },
        settings: { ...crdtSettings(names), ...family.settings, storm: CORE_STORMS },
        node: (name, context) => async (real) => {
          const host = context.settings.countsBootsOnDisk ? await withBootCountOnDisk(real) : real;
          const tap = new Tap(host, REPLICA_PORT);
          const options = { ...storeOptions(name, context), trimming: trimmingOf(context.settings) };
          const { kind, spec } = typeOf(context);
          const subject = { type: context.settings.type, spec, decodePeriod: options.decodePeriod };
          await kind.start(tap.host, { ...options, onStart: (backend) => tap.follow(backend, subject) });
          if (context.settings.hasSecondReplica && name === context.nodes[0])
            await runSecondReplica(real, { isKeyed: kind.isKeyed, host });
        },
        client: (host, context) => {
          const client = new StoreClient(host, {
            stores: context.nodes,
            storePort: STORE_PORT,
            clientPort: CLIENT_PORT,
            timeoutUs: context.settings.timeoutUs,
          });
          const copies = Math.min(context.settings.copies, context.nodes.length - 1);
          const process = new StoreProcess(client, copies, typeOf(context).resolve);
          return { invoke: (operation) => process.invoke(operation) };
        },
        operations: (random, context) => planned(random, context, typeOf(context)),
        livenessOperations: (process, context, round) => livenessOf(process, context, typeOf(context), round),
        finalOperations: (context) => [
          agreement(0, context),
          ...survivorsOf(context).map((at) => ({ process: 0, afterUs: 0, f: "final", value: { at } })),
        ],
        faults: faultsOf(family),
        targets: STORE_TARGETS,
        watch: (control, context, options) => watchStores(typeOf(context).spec)(control, context, options),
        checks: [
          { name: "crdt-spec", check: (run) => checkClientHistory(run, typeOf(run).spec) },
          { name: "crdt-laws", check: (run) => checkLawsOf(run, typeOf(run).kind, family.appliesAnyOrder ?? false) },
        ],
        sentences: async (): Promise<Sentences> => (await import("./sentences.ts")).crdtSentences(),
        floors: floorsOf(15),
        limits: { livenessUsMax: family.livenessUsMax ?? 5_000_000 },
      },
      extensions,
    ),
  );
}

/** Returns the monitors of the replication protocol, and the conditions that the replicas must reach after healing. */
function watchReplication(
  family: CrdtFamily<SettingsSpec>,
  control: Control,
  context: CrdtContext,
  options: WatchOptions,
): Watch {
  const type = family.types[context.settings.type]!;
  const trimming = family.trimming?.(context.settings) ?? null;
  const { hasMonitors } = options;
  const watch = mergeWatches(
    hasMonitors && trimming !== null && watchTrims(type.spec, control, context, options),
    hasMonitors && watchProtocol(type.spec, control, replicationOf(context, type, trimming), options),
    hasMonitors && watchAnyOrder(control, family.appliesAnyOrder ?? false, options),
  );
  const conditions = [converged(control, context), acknowledged(control)];
  if (trimming !== null) conditions.push(trimmed(control, context));
  return mergeWatches(watch, { silently: conditions, eventually: conditions });
}

function storeOptions(name: string, { nodes, settings }: CrdtContext): Omit<StoreOptions, "trimming"> {
  return {
    peers: settings.listsItself ? [...nodes, nodes[0]!] : nodes.filter((peer) => peer !== name),
    clockStart: settings.clockStart,
    replicaPort: REPLICA_PORT,
    clientPort: STORE_PORT,
    roundUs: settings.roundUs,
    roundBytesMax: settings.roundBytesMax,
    journalBytesMax: settings.journalBytesMax,
    mode: settings.mode,
    logCountMax: settings.logCountMax,
    holdBackCountMax: settings.holdBackCountMax,
    ...(settings.continuesDecoded ? { decodePeriod: Math.max(1, settings.decodePeriod) } : {}),
  };
}

function replicationOf(
  { nodes, settings }: CrdtContext,
  { kind }: CrdtType<SettingsSpec>,
  trimming: StoreOptions["trimming"],
): Replication {
  const single = { ...settings, nodes, trimming, inherits: kind.serviceOf(() => 0, 0).type.inherit !== undefined };
  if (!kind.isKeyed) return single;
  return { ...single, mode: "keyed", roundBytesMax: Math.max(KEYED_ROUND_BYTES_MIN, settings.roundBytesMax) };
}

/**
 * Returns the replica that a client process normally uses. Spreading the processes over the replicas ensures concurrent
 * updates.
 */
function nodeOf(process: number, nodes: readonly string[]): string {
  return nodes[process % nodes.length]!;
}

/**
 * Plans one client's operations after healing: an update, a read of the same replica, a wait until the replicas agree,
 * and a second read.
 */
function livenessOf(
  process: number,
  context: CrdtContext,
  type: CrdtType<SettingsSpec>,
  round = 0,
): PlannedOperation[] {
  const left = survivorsOf(context);
  const at = nodeOf(process, left);
  return [
    plannedAt(
      process,
      at,
      type.always(100_000 + round * context.clients.length + process, left.length === context.nodes.length),
    ),
    plannedAt(process, at, { f: "read" }),
    agreement(process, context),
    plannedAt(process, at, { f: "read" }),
  ];
}

function plannedAt(process: number, at: string, call: PlannedCall): PlannedOperation {
  const value: StoreRequest = call.value === undefined ? { at } : { at, value: call.value };
  return { process, afterUs: 0, f: call.f, ...(call.key === undefined ? {} : { key: call.key }), value };
}

function planned(random: Random, context: CrdtContext, type: CrdtType<SettingsSpec>): PlannedOperation[] {
  const { settings, nodes, clients } = context;
  const operations: PlannedOperation[] = [];
  const readRandom = random.fork("of-reads");
  const awkward = awkwardCalls(random.fork("awkward"), context, type.kind);
  for (let turn = 0; turn < OPERATIONS_PER_PROCESS; turn++) {
    for (let process = 0; process < clients.length; process++) {
      const isStray = random.chance(settings.strayPerMille * 1000);
      const at = isStray ? random.pick(nodes) : nodeOf(process, nodes);
      const isReading = random.chance(settings.readPerMille * 1000);
      const call = isReading ? { f: "read" } : type.call(random, turn * clients.length + process, context);
      const afterUs = random.between(0, settings.thinkUsMax);
      const operation = { ...plannedAt(process, at, settings.hasAwkwardValues ? awkward(call) : call), afterUs };
      operations.push(isReading ? operation : maybeBaseOnRead(operation, readRandom, context, type));
    }
  }
  return paced(operations, random, context.settings, {
    operationUs: 2 * settings.latencyUs,
    asRead: ({ value }) => ({ f: "read", value: { at: (value as StoreRequest).at } }),
  });
}

/**
 * Randomly marks an eligible operation as based on its client's last read, and may then also delay it or send it to
 * another replica. Otherwise returns it unchanged.
 */
function maybeBaseOnRead(
  operation: PlannedOperation,
  random: Random,
  { settings, nodes }: CrdtContext,
  { readBasedCalls = [] }: CrdtType<SettingsSpec>,
): PlannedOperation {
  if (!readBasedCalls.includes(operation.f) || !random.chance(settings.ofReadPerMille * 1000)) return operation;
  const waitUs = random.chance(DELAYED_PER_MILLION) ? random.between(0, DELAY_FACTOR_MAX * settings.thinkUsMax) : 0;
  const asked = operation.value as StoreRequest;
  const at = random.chance(ELSEWHERE_PER_MILLION) ? random.pick(nodes) : asked.at;
  const value: StoreRequest = { ...asked, at, isOfRead: true };
  return { ...operation, value, afterUs: operation.afterUs + waitUs };
}

function checkClientHistory(run: RunData, spec: CrdtSpec): Verdict {
  try {
    return checkReplicas(historyOfClients(run.history), spec);
  } catch (error) {
    if (error instanceof HistoryError) return unknownVerdict("crdt-spec", run.history.length, error.message);
    throw error;
  }
}
