/** Leaving, forgetting and the member list, over all layers. */
import { describe, expect, test } from "vitest";
import { type Cluster, DAY_US, SECOND, withCluster } from "./cluster.fixture.ts";

const CLOCK_STEP = { index: 0, kind: "clock-step", effects: 0 };

/** The distinct statuses that the other running nodes give this name. */
function statusesOf({ nodes }: Cluster, name: string): string[] {
  const others = [...nodes.values()].filter(({ self }) => self !== name);
  return [...new Set(others.map(({ members }) => members().find((it) => it.name === name)?.status ?? "unlisted"))];
}

async function leaveAndExit(cluster: Cluster, ...names: string[]): Promise<unknown[]> {
  const results = await cluster.callAll(names, ({ leave }) => leave(SECOND));
  cluster.kill(...names);
  return results;
}

describe("leave", () => {
  test("is known everywhere at once, never looks like a crash, and ends all traffic to the node", () => {
    const seen = new Set<string>();
    const onStart = (_host, { onMembers }) => onMembers((all) => seen.add(all.find((it) => it.name === "n5")?.status));
    const received: number[] = [];
    // A second boot only listens on the ports of membership.
    const instead = ({ boot, net }) => {
      if (boot.incarnation === 1) return false;
      const codec = { typeOf: () => "any", encode: (bytes) => bytes, decode: (bytes) => bytes };
      for (let port = 7100; port <= 7105; port++) net.open({ port, codec, onMessage: () => void received.push(port) });
      return true;
    };
    return withCluster({ nodes: 10, onStart, instead }, async (cluster) => {
      seen.clear();
      expect(await leaveAndExit(cluster, "n5")).toEqual([true]);
      await cluster.run(200_000);
      expect(statusesOf(cluster, "n5")).toEqual(["left"]);
      await cluster.run(SECOND);
      cluster.boot("n5");
      await cluster.run(12 * SECOND);
      expect([received, seen.has("failed")]).toEqual([[], false]);
    });
  });

  test("returns at once on a node that is alone, and later calls are refused", () =>
    withCluster({ nodes: 1 }, async (cluster) => {
      expect(await cluster.call("n1", ({ leave }) => leave(Infinity))).toContain("RangeError: withinUs: expected");
      expect(await cluster.call("n1", ({ members }) => members()[0].status)).toBe("alive");
      expect(await cluster.call("n1", ({ leave }) => leave(100 * SECOND))).toBe(false);
      expect(await cluster.call("n1", ({ members }) => members())).toEqual([{ name: "n1", status: "left", tags: {} }]);
      expect(await cluster.call("n1", ({ setTags }) => setTags({}))).toContain("has left the cluster");
      expect(await cluster.call("n1", ({ forget }) => forget("n2"))).toContain("has left the cluster");
      cluster.boot("n2");
      await cluster.run(5 * SECOND);
      expect(cluster.nodes.get("n2")!.overlay.activeView()).toEqual([]);
    }));

  test("is unconfirmed in a partition, and a second call confirms it afterwards", () =>
    withCluster({ nodes: 3 }, async (cluster) => {
      cluster.lose("n3", 1_000_000);
      expect(await cluster.call("n3", ({ leave }) => leave(5 * SECOND))).toBe(false);
      expect(statusesOf(cluster, "n3")).toEqual(["failed"]);
      cluster.lose("n3", 0);
      expect(await cluster.call("n3", ({ leave }) => Promise.all([leave(), leave()]))).toEqual([true, true]);
      await cluster.run(SECOND);
      expect(statusesOf(cluster, "n3")).toEqual(["left"]);
      const { members } = cluster.nodes.get("n3")!;
      expect(members().map(({ status }) => status)).toEqual(["alive", "alive", "left"]);
    }));

  test("is confirmed although most datagrams are lost", () =>
    withCluster({ nodes: 3 }, async (cluster) => {
      cluster.lose("n3", 600_000);
      expect(await cluster.call("n3", ({ leave }) => leave())).toBe(true);
    }));

  test("of most nodes at once, the contact among them, leaves the rest connected", () => {
    const optionsOf = (_name, usual) => ({ ...usual, overlay: { ...usual.overlay, activeViewMax: 3 } });
    return withCluster({ nodes: 12, optionsOf }, async (cluster) => {
      const leavers = [...cluster.nodes.keys()].filter((name) => !["n4", "n8", "n12"].includes(name));
      expect(await leaveAndExit(cluster, ...leavers)).toEqual(leavers.map(() => true));
      await cluster.run(5 * SECOND);
      for (const name of leavers) expect(statusesOf(cluster, name)).toEqual(["left"]);
      for (const name of cluster.nodes.keys()) expect(statusesOf(cluster, name)).toEqual(["alive"]);
    });
  });

  test.each([
    ["n2", "its disk"],
    ["n2", "a wiped disk and an earlier clock"],
    ["n1", "a wiped disk and an earlier clock"],
  ])("ends when %s restarts with %s", (name, how) =>
    withCluster({ nodes: 3 }, async (cluster) => {
      await leaveAndExit(cluster, name);
      if (how !== "its disk") {
        cluster.control.wipe(name);
        cluster.control.addWallFault(name, { kind: "step", byUs: -3_600 * SECOND, fault: CLOCK_STEP });
      }
      await cluster.run(SECOND);
      cluster.boot(name);
      await cluster.run(6 * SECOND);
      for (const node of cluster.nodes.keys()) expect(statusesOf(cluster, node)).toEqual(["alive"]);
    }),
  );
});

describe("forget", () => {
  test("refuses a live, an unknown and the own name", () =>
    withCluster({ nodes: 2 }, async (cluster) => {
      expect(await cluster.call("n1", ({ forget }) => [forget("n2"), forget("n9")])).toEqual([false, false]);
      expect(await cluster.call("n1", ({ forget }) => forget("n1"))).toContain("call leave");
      expect(await cluster.call("n1", ({ forget }) => forget(2))).toContain("name: expected a string");
      await cluster.run(SECOND);
      expect([statusesOf(cluster, "n2"), statusesOf(cluster, "n9")]).toEqual([["alive"], ["unlisted"]]);
    }));

  test("is undone by a node that was only cut off", () =>
    withCluster({ nodes: 3 }, async (cluster) => {
      cluster.lose("n3", 1_000_000);
      await cluster.run(5 * SECOND);
      expect(await cluster.call("n2", ({ forget }) => [forget("n3"), forget("n3")])).toEqual([true, true]);
      await cluster.run(SECOND);
      expect(statusesOf(cluster, "n3")).toEqual(["left"]);
      cluster.lose("n3", 0);
      await cluster.run(5 * SECOND);
      expect(statusesOf(cluster, "n3")).toEqual(["alive"]);
    }));

  test("and leave end with names that expire, also on nodes that join later", () =>
    withCluster({ nodes: 3, hasShortDay: true }, async (cluster) => {
      await leaveAndExit(cluster, "n2");
      cluster.kill("n3");
      await cluster.run(5 * SECOND);
      await cluster.call("n1", ({ forget }) => forget("n3"));
      for (let step = 1; step <= 5; step++) {
        cluster.boot(`m${step}`);
        await cluster.run(0.6 * DAY_US);
        for (const name of ["n2", "n3"]) expect(statusesOf(cluster, name)).toEqual([step < 2 ? "left" : "unlisted"]);
      }
    }));
});

test("listeners may throw, reject, call back in and end each other", () =>
  withCluster({ nodes: 2 }, async (cluster) => {
    const lists: string[] = [];
    await cluster.call("n1", ({ onMembers, forget }) => {
      onMembers(() => {
        endLast();
        throw new Error("on purpose");
      });
      onMembers(() => Promise.reject(new Error("on purpose")));
      onMembers((members) => {
        lists.push(members.map(({ status }) => status).join());
        for (const { name, status } of members) if (status === "failed") forget(name);
      });
      const endLast = onMembers(() => lists.push("ended"));
    });
    cluster.kill("n2");
    await cluster.run(5 * SECOND);
    expect(lists).toEqual(["alive,alive", "alive,failed", "alive,left"]);
  }));
