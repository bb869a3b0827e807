/** Dead names expire after one day, however many nodes have joined since. */
import { expect, test } from "vitest";
import { type Cluster, DAY_US, SECOND, withCluster } from "../cluster.fixture.ts";

const listing = ({ nodes }: Cluster, name: string): string[] =>
  [...nodes.values()].filter(({ gm }) => gm.record(name) !== undefined).map(({ self }) => self);

test("a dead name expires while every node is replaced several times a day", () => {
  // Each node joins through the one before it, so no node outlives the day.
  const optionsOf = (name, usual) => {
    const contacts = [`n${Number(name.slice(1)) - 1}`];
    return { ...usual, overlay: { ...usual.overlay, contacts }, probe: { ...usual.probe, contacts } };
  };
  return withCluster({ nodes: 3, hasShortDay: true, optionsOf }, async (cluster) => {
    for (let step = 1; step <= 24; step++) {
      cluster.kill(`n${step}`);
      cluster.boot(`n${step + 3}`);
      await cluster.run(DAY_US / 10);
      if (step <= 8) expect(listing(cluster, "n1")).toHaveLength(3);
      if (step >= 12) expect(listing(cluster, "n1")).toEqual([]);
    }
  });
});

test("a node that reuses an epoch is accepted after its old record has expired", () =>
  withCluster({ nodes: 2, hasShortDay: true }, async (cluster) => {
    cluster.kill("n2");
    cluster.control.wipe("n2");
    await cluster.run(1.1 * DAY_US);
    expect(listing(cluster, "n2")).toEqual([]);
    const fault = { index: 0, kind: "clock-step", effects: 0 };
    cluster.control.addWallFault("n2", { kind: "step", byUs: -3_600 * SECOND, fault });
    cluster.boot("n2");
    await cluster.run(2 * SECOND);
    expect(listing(cluster, "n2")).toEqual(["n1", "n2"]);
  }));
