/** The time until every node knows of a leave, and of a crash, with the production options. */
import type { Host } from "../../../sim/host.ts";
import { SECOND, withCluster } from "../../../systems/membership/cluster.fixture.ts";
import type { Membership } from "../../../systems/membership/membership.ts";
import { headline } from "../measure.ts";

const SAMPLES = 5;
const STEP_US = 2_000;

function onStart(host: Host, { leave }: Membership): void {
  host.onStop(() => {
    void leave();
    return true;
  });
}

export async function benchLeave(): Promise<void> {
  for (const nodes of [8, 40])
    await withCluster({ nodes, onStart }, async (cluster) => {
      const msUntil = async (name: string, status: string, end: () => void): Promise<number> => {
        await cluster.run(5 * SECOND);
        const startUs = cluster.control.nowUs;
        end();
        const others = [...cluster.nodes.values()].filter(({ self }) => self !== name);
        while (!others.every(({ members }) => members().some((it) => it.name === name && it.status === status)))
          await cluster.run(STEP_US);
        const ms = (cluster.control.nowUs - startUs) / 1_000;
        cluster.kill(name);
        cluster.boot(name);
        return ms;
      };
      const leaves: number[] = [];
      const crashes: number[] = [];
      for (let i = 0; i < SAMPLES; i++) {
        const name = `n${i + 2}`;
        leaves.push(await msUntil(name, "left", () => cluster.control.stop(name)));
        crashes.push(await msUntil(name, "failed", () => cluster.kill(name)));
      }
      headline(
        `${nodes} nodes: a leave is known to all`,
        `${Math.max(...leaves)} ms`,
        `the slowest of ${SAMPLES}; the fastest of ${SAMPLES} crashes takes ${Math.min(...crashes)} ms`,
      );
    });
}
