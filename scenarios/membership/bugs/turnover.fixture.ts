/** Directed cases for the bugs of leaving, forgetting, tags and expiry, on three nodes with all layers. */
import type { Cluster } from "../../../systems/membership/cluster.fixture.ts";
import type { Gm } from "../../../systems/membership/gm/gm.ts";
import type { Member } from "../../../systems/membership/membership.ts";
import { expectStep, load, type Witness } from "../../witness.fixture.ts";

const SECOND = 1_000_000;

/** The script returns what it found, which breaks `property` unless it is `expected`. */
function witness(property: string, expected: unknown, script: (cluster: Cluster) => Promise<unknown>): Witness {
  return async (root) => {
    type Fixture = typeof import("../../../systems/membership/cluster.fixture.ts");
    const { withCluster } = await load<Fixture>(root, "systems/membership/cluster.fixture.ts");
    let found: unknown;
    await withCluster({ nodes: 3, hasShortDay: true }, async (cluster) => {
      found = await script(cluster);
    });
    return { violated: found === expected ? [] : [property], told: `The script found ${found}, expected ${expected}.` };
  };
}

function memberAt({ nodes }: Cluster, observer: string, name: string): Member | undefined {
  return nodes
    .get(observer)!
    .members()
    .find((member) => member.name === name);
}

/** Delays what n3 sends in the next 100 ms by half a second. */
async function withLateMessages(cluster: Cluster, send: () => Promise<unknown>): Promise<void> {
  const delay = (us: number): void => {
    for (const to of ["n1", "n2"])
      cluster.control.network.setLink("n3", to, { latency: { shape: "constant", minUs: us, meanUs: us } });
  };
  delay(SECOND / 2);
  await send();
  await cluster.run(100_000);
  delay(1_000);
}

export const witnessLeave1: Witness = witness("leave-confirmed", true, (cluster) => {
  cluster.lose("n3", 1_000_000);
  cluster.control.after(SECOND, () => cluster.lose("n3", 0));
  return cluster.call("n3", ({ leave }) => leave());
});

export const witnessLeave2: Witness = witness("accuracy", "alive", async (cluster) => {
  cluster.lose("n3", 1_000_000);
  await cluster.run(5 * SECOND);
  expectStep((await cluster.call("n1", ({ forget }) => forget("n3"))) === true, "the forgetting of n3");
  cluster.lose("n3", 0);
  await cluster.run(10 * SECOND);
  return memberAt(cluster, "n1", "n3")?.status;
});

export const witnessLeave3: Witness = witness("left-stays", "left", async (cluster) => {
  const old = cluster.nodes.get("n2")!.gm.record("n3")!;
  expectStep((await cluster.call("n3", ({ leave }) => leave())) === true, "the leave of n3");
  await cluster.run(SECOND);
  const statuses = new Set<unknown>();
  cluster.nodes.get("n1")!.gm.onChange(() => statuses.add(memberAt(cluster, "n1", "n3")?.status));
  await cluster.call("n2", ({ gm }) => (gm as Gm).send("n1", { type: "records", records: [old], ttls: [1] }));
  await cluster.run(6 * SECOND);
  return [...statuses].join();
});

export const witnessLeave4: Witness = witness("tags-advance", "new", async (cluster) => {
  await withLateMessages(cluster, () => cluster.call("n3", ({ setTags }) => setTags({ age: "old" })));
  await cluster.call("n3", ({ setTags }) => setTags({ age: "new" }));
  await cluster.run(SECOND);
  return memberAt(cluster, "n1", "n3")?.tags["age"];
});

export const witnessLeave5: Witness = witness("dead-names-expire", undefined, async (cluster) => {
  cluster.kill("n3");
  await cluster.run(25 * SECOND);
  cluster.boot("n4");
  await cluster.run(3 * SECOND);
  expectStep(memberAt(cluster, "n4", "n3")?.status === "failed", "the sync of n4");
  await cluster.run(17 * SECOND);
  return memberAt(cluster, "n4", "n3")?.status;
});
