/** What a node does with damaged files, and with files that are not its own. */
import { expect, test } from "vitest";
import { readFile, replaceFile } from "../kit/files.ts";
import { type Cluster, withCluster } from "./cluster.fixture.ts";
import { Registry } from "./registry.ts";

/** Flips a bit in the middle of a file of a running node, and restarts the node. */
async function damage({ control, ask }: Cluster, node: string, folder: string, name: string): Promise<void> {
  await ask(async ({ host }) => {
    const bytes = (await readFile(host, `${folder}/${name}`))!;
    bytes[bytes.length >> 1]! ^= 1;
    await replaceFile(host, { folder, name }, bytes);
  }, node);
  control.kill(node);
  control.boot(node);
}

test("a damaged replica is replaced alone; after damage to the registry the node joins as a new store", () =>
  withCluster({}, async (cluster) => {
    const { ask, until, replicasOn, serving } = cluster;
    const membersOn = (node: string): string =>
      replicasOn(node)
        .flatMap(({ range, member, voters }) => (voters.includes(member) ? [`${range}:${member}`] : []))
        .sort()
        .join();
    await ask(({ add }) => add("k", 7));
    await damage(cluster, "n1", `${replicasOn("n1").find(({ range }) => range === 2)!.folder}/raft`, "identity");
    await until(() => membersOn("n1") === "1:1,2:4" && serving().every(({ state }) => state!.underWay === null));
    await damage(cluster, "n2", "/ranges", "registry");
    await until(() => membersOn("n2") === "1:4,2:5");
    expect(await ask(({ add }) => add("k", 0))).toBe(7);
    expect(await ask(({ host }) => host.disk.list("/ranges"), "n2")).toContain("2-2-1");
    expect(await ask(({ host }) => Registry.open(host, "n9", 0), "n3")).toMatchObject({
      message: "The data belongs to the node n3; this one is named n9.",
    });
  }));

test("a node reports a problem after ten seconds without a quorum, until the quorum is back", () =>
  withCluster({}, async ({ control, until, problemOn }) => {
    for (const name of ["n2", "n3"]) control.kill(name);
    await control.run(control.nowUs + 9_000_000);
    expect(problemOn("n1")).toBeNull();
    await until(() => problemOn("n1") === "Range 1 has no leader that this node can reach.");
    control.boot("n2");
    await until(() => problemOn("n1") === null);
  }));
