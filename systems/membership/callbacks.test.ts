/** Callbacks of membership that call back into it, or throw. */
import { expect, test } from "vitest";
import { type Cluster, SECOND, withCluster } from "./cluster.fixture.ts";
import type { Membership } from "./membership.ts";

const ADD = [{ kind: "increment", field: "count", amount: 1 }] as const;

const LISTENERS: Record<string, (node: Membership, listener: () => void) => unknown> = {
  "overlay.onChange": (node, listener) => node.overlay.onChange(listener),
  "gm.onChange": (node, listener) => node.gm.onChange(listener),
  "routes.onReach": (node, listener) => node.routes.onReach(listener),
  "multicast.subscribe": (node, listener) => node.multicast.subscribe("news", listener),
  "kv.subscribe": (node, listener) => node.kv.subscribe("other", listener),
  onMembers: (node, listener) => node.onMembers(listener),
};

/** Crashes n4, starts n5, and sends a message and a write from n2, so that each listener of n1 is called. */
async function causeEvents(cluster: Cluster): Promise<void> {
  await cluster.call("n2", ({ multicast, kv }) => {
    multicast.send("news", Uint8Array.of(1));
    return kv.requestOp("other", null, ADD);
  });
  cluster.kill("n4");
  cluster.boot("n5");
  await cluster.run(12 * SECOND);
}

/** Rebuilds a node's state from its notifications. Returns a function that compares the result with the node. */
function mirror({ overlay, gm, routes }: Membership): () => void {
  const neighbours = [...overlay.activeView()];
  const reached = [...routes.advertisedNodes()];
  const records = new Map(gm.records().map((record) => [record.node, record]));
  const toggle = (names: string[], name: string, isAdded: boolean): void => {
    expect(names.includes(name)).toBe(!isAdded);
    if (isAdded) names.push(name);
    else names.splice(names.indexOf(name), 1);
  };
  overlay.onChange(({ kind, peer }) => toggle(neighbours, peer, kind === "up"));
  routes.onReach(({ added, removed }) => {
    for (const name of [...added, ...removed]) toggle(reached, name, added.includes(name));
  });
  gm.onChange(({ before, after }) => {
    expect(records.get(after.node) ?? null).toBe(before);
    records.set(after.node, after);
  });
  return () => {
    expect([neighbours.sort(), reached.sort()]).toEqual([overlay.activeView(), routes.reachableNodes()]);
    expect(records).toEqual(new Map(gm.records().map((record) => [record.node, record])));
  };
}

function callEverything(node: Membership): void {
  const { overlay, gm, routes, multicast, kv } = node;
  for (const { name, status } of node.members()) {
    routes.pathTo(name);
    routes.distance(name);
    routes.children(name);
    routes.tree(name);
    gm.record(name);
    overlay.checkNow(name);
    if (status === "alive") overlay.recommend(name);
  }
  for (const name of routes.unreachableNodes()) if (name === "n4") node.forget(name);
  overlay.passiveView();
  node.setTags({ zone: "a" });
  multicast.send("echo", Uint8Array.of(2));
  kv.keys().map((key) => kv.read(key));
  for (const listen of Object.values(LISTENERS)) listen(node, () => {});
}

test.each(Object.keys(LISTENERS))("a listener of %s may call every method", (name) =>
  withCluster({ nodes: 4 }, async (cluster) => {
    const node = cluster.nodes.get("n1");
    let writes = 0;
    const listener = async () => {
      callEverything(node);
      if ((await node.kv.requestOp("own", null, ADD)).kind === "ok") writes += 1;
    };
    const compare = await cluster.call("n1", () => {
      LISTENERS[name](node, listener);
      return mirror(node);
    });
    await causeEvents(cluster);
    compare();
    const other = cluster.nodes.get("n5");
    expect(writes).toBeGreaterThan(0);
    expect([other.kv.read("own").value.counters.get("count"), other.members()[0].tags]).toEqual([
      writes,
      { zone: "a" },
    ]);
  }),
);

test.each(Object.keys(LISTENERS))("a listener of %s may leave", (name) =>
  withCluster({ nodes: 4 }, async (cluster) => {
    const node = cluster.nodes.get("n1");
    const results = [];
    let hasLeft = false;
    const leave = async () => {
      if (hasLeft) return;
      hasLeft = true;
      results.push(await node.leave());
    };
    const compare = await cluster.call("n1", () => {
      LISTENERS[name](node, leave);
      return mirror(node);
    });
    await causeEvents(cluster);
    compare();
    expect([results[0], cluster.nodes.get("n2").members()[0].status]).toEqual([true, "left"]);
  }),
);

test.each(Object.keys(LISTENERS))(
  "a listener of %s that throws disturbs neither the node nor other listeners",
  (name) => {
    const caught = [];
    const onStart = (host) => host.onUncaught((error) => caught.push(error.message) > 0);
    return withCluster({ nodes: 4, onStart }, async (cluster) => {
      const node = cluster.nodes.get("n1");
      let throws = 0;
      let calls = 0;
      const compare = await cluster.call("n1", () => {
        LISTENERS[name](node, () => {
          throws += 1;
          throw new Error("thrown");
        });
        LISTENERS[name](node, () => void (calls += 1));
        return mirror(node);
      });
      await causeEvents(cluster);
      compare();
      expect(node.routes.reachableNodes()).toEqual(["n1", "n2", "n3", "n5"]);
      expect([throws > 0, calls]).toEqual([true, throws]);
      // The errors of `onMembers` are logged instead.
      expect(caught).toEqual(Array(name === "onMembers" ? 0 : throws).fill("thrown"));
    });
  },
);

test("all listeners get the records in the same order, although one of them forgets a member", () =>
  withCluster({ nodes: 4 }, async (cluster) => {
    const first = [];
    const second = [];
    await cluster.call("n1", ({ gm, forget }) => {
      gm.onChange((change) => {
        first.push(change);
        forget("n4");
      });
      gm.onChange((change) => void second.push(change));
    });
    await causeEvents(cluster);
    expect(cluster.nodes.get("n2").members()[3].status).toBe("left");
    expect(second).toEqual(first);
  }));

test.each([
  ["setSizeSource", 5],
  ["setShortViewSource", null],
])("the function given to %s may call every method", (method, result) => {
  // The overlay consults its source of short views only while it has too few neighbours.
  const optionsOf = (_, usual) => ({ ...usual, overlay: { ...usual.overlay, shortViewEvery: 1 } });
  return withCluster({ nodes: 4, optionsOf }, async (cluster) => {
    let calls = 0;
    const compare = await cluster.call("n1", (node) => {
      node.overlay[method](() => {
        if (calls++ === 0) callEverything(node);
        return result;
      });
      return mirror(node);
    });
    cluster.kill("n3");
    await causeEvents(cluster);
    await cluster.run(60 * SECOND);
    compare();
    expect(calls).toBeGreaterThan(0);
  });
});

test.each(["overlay.onChange", "gm.onChange", "routes.onReach", "multicast.subscribe"])(
  "a listener that is added inside a listener of %s does not get the current event",
  (name) =>
    withCluster({ nodes: 4 }, async (cluster) => {
      let outer = 0;
      let inner = 0;
      await cluster.call("n1", (node) =>
        LISTENERS[name](node, () => {
          if (outer++ === 0) LISTENERS[name](node, () => void (inner += 1));
        }),
      );
      await causeEvents(cluster);
      expect(inner).toBe(outer - 1);
    }),
);
