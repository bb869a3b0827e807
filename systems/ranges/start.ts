/** Boots a node of the range store. */
import type { RangeNodeRecord, ReplicaView } from "../../checkers/ranges/record.ts";
import type { Address, Host } from "../../sim/host.ts";
import { orExit } from "../kit/files.ts";
import type { HybridClock } from "../kit/hybrid-clock.ts";
import type { NodeContext } from "./context.ts";
import { ServedSpans } from "./served-spans.ts";
import { DATA_START } from "./descriptor.ts";
import { dispatch, dispatchRequest, dispatcherOf } from "./dispatch.ts";
import { Engine } from "./engine/engine.ts";
import { type EngineSettings, engineSettingsOf } from "./engine/options.ts";
import { firstRanges } from "./first-ranges.ts";
import { WHOLE_KEY } from "./keys.ts";
import { metadataService } from "./metadata.ts";
import { checkNodeName, limitsOf, type RangeLimits, type RangeNodeOptions, raftOptionsOf } from "./options.ts";
import { CONTROL } from "./protocols.ts";
import { FOLDER, Registry } from "./registry.ts";
import { DiskReserve } from "./disk-reserve.ts";
import { RangeRouter } from "./router.ts";
import type { AnyService, Router } from "./service.ts";
import { type Services, StateCodec } from "./state.ts";
import { Store } from "./store.ts";
import { Maintenance } from "./maintenance.ts";
import { addressOf, NO_WIRE, openWire, type WireMessage } from "./wire.ts";

const BOOT_POLL_US = 2_000;

export type RangeNode = {
  readonly name: string;
  /** A router for requests from this node. It shares the node's hybrid clock. */
  readonly router: Router;
  /** Returns the status of each replica on this node. */
  inspect(): readonly ReplicaView[];
  /** Returns a sentence that explains why the node is unhealthy, or null if it is healthy. */
  problem(): string | null;
};

/**
 * Starts a range store node from the folder /ranges of the host's disk, and serves until the host stops. Rejects with
 * RangeError for invalid options, another node's data, or a damaged engine when no other node has a copy. Rejects with
 * NetError if the port is in use. After a disk error the node exits.
 */
export function startRangeNode(host: Host, options: RangeNodeOptions): Promise<RangeNode> {
  return bootNode(host, options, null);
}

/** Starts a range store node. If `soleClock` is given, the node is an embedded single-node cluster (see sole.ts). */
export async function bootNode(
  host: Host,
  options: RangeNodeOptions,
  soleClock: HybridClock | null,
): Promise<RangeNode> {
  const isSole = soleClock !== null;
  const { name = host.name, nodes, initialSplits = [], isNew = host.boot.isClusterFirst } = options;
  checkNodeName(name);
  for (const key of initialSplits) {
    WHOLE_KEY.size(key);
    if (key < DATA_START) throw new RangeError(`The initial split ${JSON.stringify(key)} is in the metadata range.`);
    const own = key.slice(1);
    if ((options.services.find(({ prefix }) => prefix === key.charCodeAt(0))?.boundaryOf?.(own) ?? own) !== own)
      throw new RangeError(`The initial split ${JSON.stringify(key)} would divide rows that must stay in one range.`);
  }
  const limits = limitsOf(options);
  const raft = raftOptionsOf(options);
  const engine = options.engine === undefined ? null : engineSettingsOf(host, options.engine);
  const services = servicesOf(options.services, limits);
  const router = new RangeRouter(host, options, soleClock);
  let isBooted = false;
  const onMessage = (message: WireMessage, from: Address): void => {
    if (isBooted) dispatch(context, store, message, from);
  };
  const context: NodeContext = {
    host,
    name,
    isSole,
    hasEarlyElections: options.hasEarlyElections === true,
    limits,
    raft,
    services,
    codec: new StateCodec(services),
    clock: router.clock,
    router,
    wire: isSole ? NO_WIRE : openWire(host, addressOf(name, options).port, options, onMessage),
    servedSpans: new ServedSpans(),
    reserve: new DiskReserve(host.disk),
    reads: host.channel("ranges.read"),
    writes: host.channel("ranges.write"),
    states: host.channel("ranges.state"),
    engine: null,
    nodes: [],
  };
  if (host.boot.incarnation > 1 && !isSole) await router.clock.outwaitEarlierBoots();
  const founder = isNew ? nodes.indexOf(name) + 1 : 0;
  let registry = await orExit(host, () => Registry.open(host, name, founder, { isSole, hasEngine: engine !== null }));
  if (engine !== null) registry = await orExit(host, () => startEngine(context, engine, registry, nodes));
  for (const peer of [name, ...registry.peers]) router.learnNode(peer);
  const store = new Store(context, registry);
  await orExit(host, () => store.boot());
  if (registry.isFounding) {
    await Promise.all(firstRanges(context, nodes, initialSplits).map((range) => store.found(range)));
    registry.isFounding = false;
    await registry.save();
  }
  isBooted = true;
  if (options.hasDirectPath === true)
    router.attach({
      name,
      serve: (request, respond) => dispatchRequest(context, store, request, respond),
      soleDispatcher: (range, key) => (isSole ? dispatcherOf(context, store, range, key) : null),
    });
  if (isSole) await untilServing(host, store);
  const maintenance = new Maintenance(context, store, registry);
  maintenance.start();
  const inspect = (): ReplicaView[] => [...store.replicas.values()].map((replica) => replica.view());
  host.observe("ranges.node", (): RangeNodeRecord => ({ host: host.name, store: registry.store, inspect }));
  return { name, router, inspect, problem: () => maintenance.problem };
}

/**
 * Opens the storage engine, and resolves with the node's registry. If the engine is damaged, all replicas are lost, so
 * the node starts again as a new store with an empty registry.
 */
async function startEngine(
  context: NodeContext,
  settings: EngineSettings,
  registry: Registry,
  contacts: readonly string[],
): Promise<Registry> {
  const { host, name } = context;
  const opened = await Engine.open(host, `${FOLDER}/engine-${registry.store}`, settings);
  if (opened instanceof Engine) {
    context.engine = opened;
    return registry;
  }
  if ([...contacts, ...registry.peers].every((node) => node === name))
    throw new RangeError(`${opened.damage} No other node has a copy.`);
  host.mark("ranges.engine-damaged");
  host.log(`The node joins as a new store, and leaves the old folders: ${opened.damage}`);
  return startEngine(context, settings, await registry.beginAgain(), contacts);
}

/**
 * Waits until every range that is not frozen serves requests. Before that, a range may still advance the clock past its
 * old lease, which would expire transactions in other ranges.
 */
async function untilServing(host: Host, { replicas }: Store): Promise<void> {
  for (const replica of replicas.values()) {
    if (replica.raft === null) throw new RangeError(`${replica.folder} is damaged.`);
    for (
      replica.followRaft();
      replica.leader?.holder.dispatcher == null && replica.state?.freeze === null;
      replica.followRaft()
    )
      await host.timers.sleep(BOOT_POLL_US);
  }
}

function servicesOf(given: readonly AnyService[], limits: RangeLimits): Services {
  const metadata = metadataService(limits);
  const services = new Map<number, AnyService>([[metadata.prefix, metadata]]);
  for (const service of given) {
    const { prefix } = service;
    if (!Number.isInteger(prefix) || prefix < 1 || prefix >= CONTROL.prefix || services.has(prefix))
      throw new RangeError(`The prefix ${prefix} is taken, or is not an integer from 1 to 254.`);
    services.set(prefix, service);
  }
  return services;
}
