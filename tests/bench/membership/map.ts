/** The virtual time and the traffic of repairing the replicated map, for a small and a tenfold map. */
import { type Cluster, SECOND, withCluster } from "../../../systems/membership/cluster.fixture.ts";
import type { Membership } from "../../../systems/membership/membership.ts";
import { headline } from "../measure.ts";

const STEP_US = 50_000;
const WRITES_AT_ONCE = 100;
const ASSIGN = { kind: "assign", field: "f", value: "v".repeat(50) } as const;

/** Prints the figures. */
export async function benchMapRepair(): Promise<void> {
  for (const count of [10_000, 100_000])
    await withCluster({ nodes: 1 }, async (cluster) => {
      const name = `${count.toLocaleString("en")} keys`;
      await cluster.call("n1", async ({ kv }) => {
        for (let start = 0; start < count; start += WRITES_AT_ONCE)
          await Promise.all(
            Array.from({ length: WRITES_AT_ONCE }, (_, i) => kv.requestOp(`key-${start + i}`, null, [ASSIGN])),
          );
      });
      // Multicast keeps its messages for 30 s, and would otherwise do the repair.
      await cluster.run(70 * SECOND);
      const hasAll = ({ kv }: Membership): boolean => kv.keys().length === count;
      await measure(`${name}: the first new node has all`, cluster, "n2", hasAll);
      await measure(`${name}: the second new node has all`, cluster, "n3", hasAll);
      cluster.kill("n3");
      await cluster.call("n1", ({ kv }) => kv.requestOp("missed", null, [ASSIGN]));
      await cluster.run(70 * SECOND);
      const hasMissed = ({ kv }: Membership): boolean => !kv.read("missed").context.isEmpty;
      await measure(`${name}: a restarted node has the key that it missed`, cluster, "n3", hasMissed);
    });
}

/** Boots a node, and reports when it is repaired, and what all nodes send until 15 s after that. */
async function measure(
  title: string,
  cluster: Cluster,
  node: string,
  isRepaired: (node: Membership) => boolean,
): Promise<void> {
  const { control, nodes } = cluster;
  const bytes = (): number => control.hosts.reduce((sum, host) => sum + control.network.datagramBytesSent(host), 0);
  const [startUs, startBytes] = [control.nowUs, bytes()];
  cluster.boot(node);
  while (!nodes.has(node) || !isRepaired(nodes.get(node)!)) {
    if (control.nowUs - startUs > 600 * SECOND) throw new Error(`Not within ten minutes: ${title}.`);
    await cluster.run(STEP_US);
  }
  const seconds = (control.nowUs - startUs) / SECOND;
  await cluster.run(15 * SECOND);
  headline(
    title,
    `${seconds.toFixed(2)} s`,
    `${Math.round((bytes() - startBytes) / 1e3).toLocaleString("en")} kB sent`,
  );
}
