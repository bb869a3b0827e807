/** The listeners of `onApplied`. */
import { expect, test } from "vitest";
import { inProgram } from "../../kit/program.fixture.ts";
import { type AppliedEvent, startReplica } from "../index.ts";
import { THREE, withHosts } from "./hosts.fixture.ts";

type Item = { text: string };

const LIST = {
  members: ["n1"],
  port: 1,
  initial: (): Item[] => [],
  apply: (items: Item[], item: Item): Item[] => {
    if (item.text === "") throw new Error("empty");
    item.text = item.text.slice(0, 5).toUpperCase();
    items.push(item);
    return items;
  },
};

test("a listener gets each command once and in order, with copies that it may change", () =>
  inProgram(async (host) => {
    const replica = await startReplica(host, LIST);
    const events: AppliedEvent<Item, Item[]>[] = [];
    await replica.read(() => null);
    replica.onApplied((event) => {
      if ("result" in event) event.result[0]!.text = event.command.text = "changed";
      throw new Error("This listener throws on purpose.");
    });
    const cancel = replica.onApplied((event) => events.push(event));
    await Promise.allSettled(["a", "", "b"].map((text) => replica.submit({ text })));
    const index = replica.status().applied;
    cancel();
    expect(await replica.submit({ text: "c" })).toEqual([{ text: "A" }, { text: "B" }, { text: "C" }]);
    expect(events).toEqual([
      { index: index - 2, command: { text: "a" }, result: [{ text: "A" }] },
      { index: index - 1, command: { text: "" }, error: new Error("empty") },
      { index, command: { text: "b" }, result: [{ text: "A" }, { text: "B" }] },
    ]);
  }));

test("a listener can mirror the state of a member that catches up through a snapshot", () =>
  withHosts({ members: THREE, raft: { snapshotThresholdEntries: 5, snapshotKeepEntries: 1 } }, async (hosts) => {
    await hosts.start(THREE, {}, true);
    const leader = hosts.leader();
    const lagging = THREE.find((name) => name !== leader)!;
    const mirror = { total: 0, notices: 0 };
    await hosts.on(lagging, (counter) =>
      counter.onApplied((event) => {
        mirror.total = event.isSnapshot ? counter.readLocal(({ total }) => total) : mirror.total + event.command;
        mirror.notices += Number(event.isSnapshot === true);
      }),
    );
    const heal = hosts.control.network.addRule({ pairs: [[leader, lagging]], props: { block: true }, fault: null });
    for (let i = 0; i < 33; i++) await hosts.add(leader, 1);
    heal();
    await hosts.wait(5);
    await hosts.add(leader, 100);
    await hosts.wait(1);
    expect(mirror.total).toBe(133);
    expect(mirror.notices).toBeGreaterThan(0);
  }));
