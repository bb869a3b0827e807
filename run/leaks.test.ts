import { expect, test } from "vitest";
import { run } from "./execute.ts";
import { linearizable } from "./named-checks.ts";
import { scenario } from "./scenario.ts";

const codec = { typeOf: () => "block", encode: (bytes) => bytes, decode: (bytes) => bytes };

/** A node that takes a resource thirty times. */
function taking(take, checksLeaks) {
  const taker = scenario({
    name: "taker",
    title: "takes resources",
    settings: { nodes: { kind: "choice", of: [1], about: "nodes" } },
    checksLeaks,
    node: () => async (host) => {
      for (let i = 0; i < 30; i++) await take(host);
    },
    client: () => ({ invoke: async () => ({ type: "ok" }) }),
    operations: () => [{ process: 0, afterUs: 1, f: "write", value: 1 }],
    faults: { kinds: [] },
    checks: [linearizable("register")],
  });
  return run(taker, { seed: "1" });
}

const open = (host) => host.disk.open("/log", { create: true });
const tick = (host) => void host.timers.after(500_000, () => tick(host));

test.each([
  ["files", open, "/log"],
  ["deletedFiles", (host) => open(host).then(() => host.disk.unlink("/log")), "/log"],
  ["sockets", (host) => host.net.open({ port: 0, codec, onMessage: () => {} }), "datagram socket"],
  ["timers", tick, "set to 500 ms"],
])("leaked %s fail a run, unless the bound allows them", async (resource, take, example) => {
  const { properties } = await taking(take, true);
  const reason = expect.stringMatching(`n1 has too many .*: 30, where checksLeaks.${resource} .*${example}: 30 times`);
  expect(properties).toContainEqual(expect.objectContaining({ name: "no-leak", verdict: "invalid", reason }));
  const allowed = await taking(take, () => ({ files: 30, [resource]: 30 }));
  expect(allowed.properties).toContainEqual(expect.objectContaining({ name: "no-leak", verdict: "valid" }));
  expect(allowed.digest).toBe((await taking(take, false)).digest);
});

test("timeouts that expire soon after the last operation are no leak", async () => {
  const { virtualUs } = await taking(() => {}, false);
  const result = await taking((host) => void host.timers.after(virtualUs + 500_000, () => {}), true);
  expect([result.verdict, result.virtualUs > virtualUs]).toEqual(["held", true]);
});

test("a misspelt bound is refused", async () => {
  expect(() => taking(open, { file: 3 })).toThrow("checksLeaks");
  expect(JSON.stringify(await taking(open, () => ({ file: 3 })))).toContain("expected counts of");
});
