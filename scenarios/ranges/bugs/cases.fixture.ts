/** The witness of each bug of the range store, and what it breaks. */
import type { Cluster, ClusterOptions } from "../../../systems/ranges/cluster.fixture.ts";
import { kvCollection, logCollection, objectCollection } from "../../../systems/ranges/collections/index.ts";
import { ARCHIVE, entryKey, stemOfName } from "../../../systems/ranges/collections/log-rows.ts";
import { memoryRanges } from "../../../systems/ranges/collections/memory.fixture.ts";
import { CONTROL } from "../../../systems/ranges/protocols.ts";
import { emptyState, StateCodec } from "../../../systems/ranges/state.ts";
import { openWire } from "../../../systems/ranges/wire.ts";
import { type Case, expectStep, load } from "../../witness.fixture.ts";

type ClusterModule = typeof import("../../../systems/ranges/cluster.fixture.ts");
type Collections = typeof import("../../../systems/ranges/collections/index.ts");

const NODES = ["n1", "n2", "n3"];
const OFFSET_US = 50_000;

/** A script returns what it found, which must be `expected`. */
function witness(breaks: string, expected: unknown, script: (root: string) => Promise<unknown>): Case {
  return {
    breaks: [breaks],
    witness: async (root) => {
      const found = await script(root);
      return { violated: found === expected ? [] : [breaks], told: `Expected ${expected}, and found ${found}.` };
    },
  };
}

function onCluster(options: ClusterOptions, script: (cluster: Cluster) => Promise<unknown>) {
  return async (root: string): Promise<unknown> => {
    const { withCluster } = await load<ClusterModule>(root, "systems/ranges/cluster.fixture.ts");
    let found: unknown;
    await withCluster(options, async (cluster) => {
      found = await script(cluster);
    });
    return found;
  };
}

const collectionsOf = (root: string): Promise<Collections> => load(root, "systems/ranges/collections/index.ts");

function block({ control }: Cluster, from: readonly string[], to: readonly string[]): () => void {
  const pairs = from.flatMap((a) => to.filter((b) => b !== a).map((b) => [a, b] as const));
  return control.network.addRule({ pairs, props: { block: true }, fault: null });
}

/** Cuts the data range's holder off from its peers, with a fresh lease. */
async function isolateHolder(cluster: Cluster): Promise<{ readonly node: string; readonly expiration: number }> {
  const { node } = cluster.serving()[1]!;
  await cluster.ask(({ add }) => add("x", 1), node);
  block(cluster, [node], NODES);
  block(cluster, NODES, [node]);
  return { node, expiration: cluster.serving()[1]!.state!.lease.expiration };
}

/** Whether an isolated holder serves a read this long after the expiration of its lease, on its own clock. */
function readsAt(afterUs: number): (root: string) => Promise<unknown> {
  return onCluster({ raft: { hasCheckQuorum: false } }, async (cluster) => {
    const { node, expiration } = await isolateHolder(cluster);
    const answer = await cluster.ask(async ({ host, add }) => {
      await host.timers.sleep(expiration + afterUs - host.clock.wallUs());
      return add("x", 0);
    }, node);
    return typeof answer === "number";
  });
}

/** Runs a write whose responses are lost until `meanwhile` has ended. */
async function retried<T>(cluster: Cluster, write: Parameters<Cluster["ask"]>[0], meanwhile: () => Promise<T>) {
  const heal = block(cluster, NODES, ["client"]);
  let answer: Promise<unknown> = Promise.resolve();
  await cluster.ask(async (client) => {
    answer = write(client);
    await client.host.timers.sleep(800_000);
  });
  await meanwhile();
  heal();
  return cluster.ask(() => answer);
}

export const CASES: { readonly [id: string]: Case } = {
  "PUB-20": witness(
    "ranges-replicas",
    false,
    onCluster({ nodes: [...NODES, "n4"] }, async ({ ask, until, serving, replicasOn }) => {
      const { descriptor } = serving()[1]!.state!;
      const { id: member, node } = descriptor.members.find((each) => each.node !== serving()[1]!.node)!;
      const isThere = (): boolean => replicasOn(node).some(({ range }) => range === descriptor.id);
      await ask(({ host }) => host.timers.sleep(1_000_000));
      expectStep(await ask(({ admin }) => admin.move(descriptor.start, node, "n1")), "the move");
      await until(() => !isThere());
      await ask(async ({ host }) => {
        await host.timers.sleep(100_000);
        openWire(host, 0, { nodes: NODES }, () => undefined).send(node, { kind: "invite", descriptor, member });
        await host.timers.sleep(100_000);
      });
      return isThere();
    }),
  ),
  "PUB-21": witness(
    "linearizable",
    5,
    onCluster({}, async ({ ask }) => {
      await ask(({ add }) => add("x", 5));
      expectStep(await ask(({ admin }) => admin.split("\x01m"), "n1"), "the split");
      return ask(({ add }) => add("x", 0));
    }),
  ),
  "RANGES-1": witness("ranges-leases", false, readsAt(1_000_000)),
  "RANGES-2": witness(
    "ranges-leases",
    true,
    onCluster({ limits: { leaseUs: 3_000_000 } }, async (cluster) => {
      const { node, expiration } = await isolateHolder(cluster);
      const successor = () => cluster.serving().find((view) => view.range === 2 && view.node !== node);
      await cluster.until(() => successor() !== undefined);
      return successor()!.state!.lease.start > expiration;
    }),
  ),
  "RANGES-3": witness("linearizable", true, async (root) => {
    const services = (await collectionsOf(root)).collectionServices();
    const script = async (cluster: Cluster): Promise<unknown> => {
      await cluster.ask(({ router }) => kvCollection(router).get("x"));
      return retried(
        cluster,
        ({ router }) => kvCollection(router).compareAndSwap("x", null, "1"),
        async () => {},
      );
    };
    return onCluster({ services }, script)(root);
  }),
  "RANGES-4": witness("ranges-leases", false, readsAt(-OFFSET_US / 2)),
  "RANGES-5": witness(
    "ranges-once",
    5,
    onCluster({}, async (cluster) => {
      await cluster.ask(({ add }) => add("x", 0));
      const split = async (): Promise<void> => {
        expectStep(await cluster.ask(({ admin }) => admin.split("\x01m"), "n1"), "the split");
        await cluster.until(() => cluster.serving().length === 3);
      };
      return retried(cluster, ({ add }) => add("x", 5), split);
    }),
  ),
  "RANGES-6": witness(
    "ranges-tile",
    "no",
    onCluster({ initialSplits: ["\x01m"] }, async ({ ask, serving }) => {
      const [, left, right] = serving().map(({ state }) => state!.descriptor);
      expectStep(await ask(({ admin }) => admin.split("\x01g")), "the split");
      // The offer of a range that froze before that split.
      const freeze = { left: left!.id, leftGeneration: left!.generation };
      const state = new StateCodec(new Map()).encode({ ...emptyState(right!, 0, 0), freeze });
      const { response } = await ask(({ router }) => router.send(CONTROL, "\x01l", { kind: "absorb", state }));
      return response.kind === "verdict" && response.verdict;
    }),
  ),
  "RANGES-7": witness("objects-chunks", 1, async (root) => {
    const memory = memoryRanges((await collectionsOf(root)).collectionServices({ uploadUs: 1_000 })[1]!);
    const objects = objectCollection(memory.router);
    const upload = await objects.upload("a");
    await upload.write("x");
    memory.before = ({ kind }) => kind === "abandon" && upload.commit();
    await memory.tick(2_000);
    return objects.get("a").then((bytes) => bytes?.length, String);
  }),
  "RANGES-8": witness("logs-entries", 1, async (root) => {
    const service = (await collectionsOf(root)).collectionServices({ tailBytes: 9 })[2]!;
    const memory = memoryRanges(service, [entryKey(stemOfName("l"), ARCHIVE, 1)]);
    const logs = logCollection(memory.router);
    for (const value of "ab") await logs.append("l", value);
    await memory.tick(1);
    return logs.read("l", 1).then(({ entries }) => entries.length, String);
  }),
};
