/** The tags of members, over all layers. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type Cluster, DAY_US, SECOND, withCluster } from "../cluster.fixture.ts";
import { membershipOptions } from "../options.ts";
import { checkedTags } from "./tags.ts";

/** The distinct tags that the running nodes give this name, as JSON. */
function tagsOf({ nodes }: Cluster, name: string): unknown[] {
  const all = [...nodes.values()].map(({ members }) => members().find((it) => it.name === name)?.tags);
  return [...new Set(all.map((tags) => JSON.stringify(tags)))];
}

test("tags reach all nodes, also later ones, and expire with their member", () => {
  const optionsOf = (name, usual) => (name === "n2" ? { ...usual, tags: { zone: "a", old: "" } } : usual);
  return withCluster({ nodes: 3, hasShortDay: true, optionsOf }, async (cluster) => {
    expect([tagsOf(cluster, "n2"), tagsOf(cluster, "n1")]).toEqual([['{"old":"","zone":"a"}'], ["{}"]]);
    const text = '{"__proto__":"\\ud800","zone":"b"}';
    await cluster.call("n2", ({ setTags }) => setTags(JSON.parse(text)));
    await cluster.run(200_000);
    expect(tagsOf(cluster, "n2")).toEqual([text]);
    await cluster.call("n2", ({ leave }) => leave());
    cluster.kill("n2");
    // This name comes first, so its empty table begins the sync.
    cluster.boot("a");
    await cluster.run(SECOND);
    expect(tagsOf(cluster, "n2")).toEqual([text]);
    await cluster.run(1.1 * DAY_US);
    expect(tagsOf(cluster, "n2")).toEqual([undefined]);
  });
});

test.each([undefined, { boot: "2" }])("the tags %j of a boot that reuses its epoch replace the old ones", (tags) => {
  let boots = 0;
  const optionsOf = (name, usual) => (name === "n2" ? { ...usual, tags: ++boots === 1 ? { boot: "1" } : tags } : usual);
  return withCluster({ nodes: 3, optionsOf }, async (cluster) => {
    cluster.kill("n2");
    cluster.control.wipe("n2");
    const fault = { index: 0, kind: "clock-step", effects: 0 };
    cluster.control.addWallFault("n2", { kind: "step", byUs: -5 * SECOND, fault });
    cluster.boot("n2");
    await cluster.run(6 * SECOND);
    expect(tagsOf(cluster, "n2")).toEqual([JSON.stringify(tags ?? {})]);
  });
});

test("a node that was forgotten while it ran keeps its tags", () =>
  withCluster({ nodes: 2, optionsOf: (name, usual) => ({ ...usual, tags: { name } }) }, async (cluster) => {
    cluster.lose("n2", 1_000_000);
    await cluster.run(5 * SECOND);
    await cluster.call("n1", ({ forget }) => forget("n2"));
    cluster.lose("n2", 0);
    await cluster.run(5 * SECOND);
    expect(tagsOf(cluster, "n2")).toEqual(['{"name":"n2"}']);
  }));

test("invalid tags are refused and change nothing", () =>
  withCluster({ nodes: 1, optionsOf: () => membershipOptions({ contacts: [], tags: { a: "b" } }) }, async (cluster) => {
    for (const tags of [null, "a", ["a"], new Map([["a", "b"]]), { a: 1 }, { a: undefined }, { a: "é".repeat(509) }])
      expect(await cluster.call("n1", ({ setTags }) => setTags(tags))).toMatch(/^RangeError: tags(\.a)?: expected/);
    expect(tagsOf(cluster, "n1")).toEqual(['{"a":"b"}']);
  }));

test("any small object of strings survives its encoding", () => {
  const unit = fc.constantFrom("a", "1", '"', "\0", "é", "\ud800", "\udc00", "__proto__", "toJSON");
  const text = fc.string({ unit, maxLength: 3 });
  fc.assert(
    fc.property(fc.array(fc.tuple(text, text), { maxLength: 8 }), (entries) => {
      const sent = JSON.stringify(checkedTags("tags", Object.fromEntries(entries)));
      expect(new Map(Object.entries(checkedTags("tags", JSON.parse(sent))))).toEqual(new Map(entries));
    }),
  );
});
