/** Backends that are withdrawn, and those of nodes that have left or were forgotten. */
import { expect, test } from "vitest";
import { type Cluster, DAY_US, SECOND, withCluster } from "../membership/cluster.fixture.ts";
import { type Directory, startDirectory } from "./directory.ts";

const KEY = "vip/tcp/web.proxy:1";

function withDirectories(nodes: number, script: (cluster: Cluster, all: Map<string, Directory>) => Promise<void>) {
  const all = new Map<string, Directory>();
  const onStart = (host, membership) => {
    const own = () => [{ service: "web", host: host.name, port: 80, weight: 1 }];
    all.set(host.name, startDirectory(host, { membership, own }));
  };
  return withCluster({ nodes, hasShortDay: true, onStart }, (cluster) => script(cluster, all));
}

/** The distinct lists of publishers in the maps of the running nodes. */
function stored({ nodes }: Cluster): string[] {
  const entries = [...nodes.values()].map(({ kv }) => kv.read(KEY).value.sets.get("backends") ?? []);
  return [
    ...new Set(
      entries.map((list) =>
        list
          .map((entry) => entry.split("/")[0])
          .sort()
          .join(),
      ),
    ),
  ];
}

test("a withdrawal is confirmed only when a neighbour has it", () =>
  withDirectories(3, async (cluster, all) => {
    const { withdraw } = all.get("n3")!;
    expect(await cluster.call("n3", () => withdraw(-1))).toContain("RangeError: withinUs: expected");
    cluster.lose("n3", 1_000_000);
    expect(await cluster.call("n3", () => withdraw(SECOND / 2))).toBe(false);
    cluster.lose("n3", 0);
    expect(await cluster.call("n3", () => Promise.all([withdraw(), withdraw()]))).toEqual([true, true]);
    cluster.kill("n3");
    expect(stored(cluster)).toContain("n1,n2");
    await cluster.run(2 * SECOND);
    expect(stored(cluster)).toEqual(["n1,n2"]);
  }));

test("the withdrawal of an earlier boot's backends needs a neighbour too", () =>
  withDirectories(3, async (cluster, all) => {
    cluster.kill("n3");
    cluster.boot("n3");
    await cluster.run(5 * SECOND);
    cluster.lose("n3", 1_000_000);
    expect(await cluster.call("n3", () => all.get("n3")!.withdraw(SECOND / 2))).toBe(false);
  }));

test("services are sorted by name, also if one name starts with another", () => {
  let directory: Directory;
  const own = () => ["web-2", "web.a", "web"].map((service) => ({ service, host: "n1", port: 80, weight: 1 }));
  const onStart = (host, membership) => {
    directory = startDirectory(host, { membership, own });
  };
  return withCluster({ nodes: 1, onStart }, async () =>
    expect(directory.services()).toEqual(["web", "web-2", "web.a"]),
  );
});

test("a node that is alone withdraws without waiting", () =>
  withDirectories(1, async (cluster, all) => {
    expect(await cluster.call("n1", () => all.get("n1")!.withdraw(100 * SECOND))).toBe(false);
    await cluster.run(SECOND);
    expect(stored(cluster)).toEqual([""]);
  }));

test("one node removes the backends of a node that has left, which publishes them again after a restart", () =>
  withDirectories(4, async (cluster, all) => {
    const writes = () =>
      cluster.nodes
        .get("n1")!
        .kv.read(KEY)
        .context.entries.reduce((sum, it) => sum + it.counter, 0);
    const before = writes();
    await cluster.call("n4", ({ leave }) => leave());
    cluster.kill("n4");
    await cluster.run(20_000);
    expect(all.get("n3")!.backendsOf("web")).toHaveLength(3);
    await cluster.run(3 * SECOND);
    expect([stored(cluster), writes() - before]).toEqual([["n1,n2,n3"], 1]);
    cluster.boot("n4");
    await cluster.run(3 * SECOND);
    expect(stored(cluster)).toEqual(["n1,n2,n3,n4"]);
  }));

test.each([
  ["failed", 5 * SECOND, true],
  ["expired", 1.1 * DAY_US, false],
])("forget removes the backends of a name that has %s", (_, waitUs, isListed) =>
  withDirectories(3, async (cluster) => {
    cluster.kill("n3");
    await cluster.run(waitUs);
    expect(stored(cluster)).toEqual(["n1,n2,n3"]);
    expect(await cluster.call("n2", ({ forget }) => forget("n3"))).toBe(isListed);
    await cluster.run(SECOND);
    expect(stored(cluster)).toEqual(["n1,n2"]);
  }),
);

test("a node that has returned after forget keeps its backends when it fails again", () =>
  withDirectories(3, async (cluster) => {
    cluster.kill("n3");
    await cluster.run(5 * SECOND);
    await cluster.call("n2", ({ forget }) => forget("n3"));
    await cluster.run(SECOND);
    cluster.boot("n3");
    await cluster.run(10 * SECOND);
    cluster.kill("n3");
    await cluster.run(10 * SECOND);
    expect(stored(cluster)).toEqual(["n1,n2,n3"]);
  }));

test.each(["withdraws", "leaves", "loses its disk"])("a key does not grow with the boots of a node that %s", (how) =>
  withDirectories(3, async (cluster, all) => {
    const actors = () => cluster.nodes.get("n1")!.kv.read(KEY).context.size;
    const before = actors();
    for (let boot = 0; boot < 4; boot++) {
      if (how === "withdraws") await cluster.call("n3", () => all.get("n3")!.withdraw());
      if (how === "leaves") await cluster.call("n3", ({ leave }) => leave());
      cluster.kill("n3");
      if (how === "loses its disk") cluster.control.wipe("n3");
      await cluster.run(SECOND);
      expect(stored(cluster)).toEqual([how === "loses its disk" ? "n1,n2,n3" : "n1,n2"]);
      cluster.boot("n3");
      await cluster.run(3 * SECOND);
      expect([stored(cluster), actors()]).toEqual([["n1,n2,n3"], before]);
    }
  }),
);
