/** A node that stops and starts again, in one process or after a wipe. */
import { expect, test } from "vitest";
import { cluster, play } from "../../run/script/play.fixture.ts";
import { startDirectory } from "../balancer/directory.ts";
import { startMembership } from "./node.ts";
import { productionOptions } from "./production.ts";

const start = (host) => startMembership(host, productionOptions(["n1"]));
const increment = ({ kv }) => kv.requestOp("key", null, [{ kind: "increment", field: "n", amount: 1 }]);
const countOf = (membership) => membership?.kv.read("key").value.counters.get("n");

test.each([true, false])(
  "a member rejoins in its process, with its writes, messages and backends (leaves: %s)",
  async (leaves) => {
    const { sometimes } = await play(cluster(2, start), async (t) => {
      const status = () =>
        t
          .peek("n1")
          ?.members()
          .find(({ name }) => name === "n2")?.status;
      const messages = [];
      await t.on("n1", ({ multicast }) => multicast.subscribe("news", ({ id }) => messages.push(id)));
      const directory = await t.on("n1", (membership, host) => startDirectory(host, { membership, own: () => [] }));
      let current = await t.on("n2", (membership) => membership);
      for (const round of [1, 2, 3]) {
        await t.until("n2 is alive", () => status() === "alive");
        await t.sleep(1_000_000);
        await t.on("n2", (_, host) => {
          startDirectory(host, { membership: current, own: () => [{ service: "web", host: "n2", port: round }] });
          current.multicast.send("news", Uint8Array.of(round));
        });
        await t.until("the message arrives", () => new Set(messages).size === round);
        await t.until(
          "the backend is listed",
          () => `${directory.backendsOf("web").map(({ port }) => port)}` === `${round}`,
        );
        await t.on("n2", async (_, host) => {
          await expect(start(host)).rejects.toThrow("Await its stop() first");
          const calls = [increment(current), leaves && current.leave(), current.stop(), current.stop()];
          expect(await Promise.all(calls)).toMatchObject([{ kind: "ok" }, leaves, undefined, undefined]);
          await expect(increment(current)).rejects.toThrow("was stopped");
          expect(() => current.setTags({})).toThrow("was stopped");
        });
        await t.until("n2 is gone", () => status() === (leaves ? "left" : "failed"));
        current = await t.on("n2", (_, host) => start(host));
      }
      await t.until("all writes count", () => countOf(t.peek("n1")) === 3 && countOf(current) === 3);
    });
    // A campaign would list a situation that the library declares, and no run reaches, as untested.
    expect(Object.values(sometimes)).not.toContain(false);
  },
);

test.each([
  [1, "/membership-kv has lost all its files"],
  [2, 1],
])("the sole contact of %i nodes, once wiped, starts only if another has a copy", (nodes, outcome) =>
  play(
    cluster(nodes, (host) => start(host).catch((error) => ({ error: error.problem }))),
    async (t) => {
      await t.on("n1", increment);
      await t.sleep(15_000_000);
      t.fault({ kind: "wipe", hosts: ["n1"] })();
      await t.sleep(30_000_000);
      expect(await t.on("n1", (membership) => membership.error ?? countOf(membership))).toBe(outcome);
    },
  ),
);
