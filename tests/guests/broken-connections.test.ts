import { expect, test } from "vitest";
import { Nemesis } from "../../nemesis/execute/nemesis.ts";
import { simulate } from "../../runtime/guests/run.fixture.ts";
import { guest } from "../../servers/index.ts";

const ENTRY = "./broken-connections.mjs";
const RESET = "/first: ECONNRESET read";

test.each([
  [{ kind: "reset", atUs: 0, loses: "request" }, [RESET]],
  [{ kind: "reset", atUs: 0, loses: "reply" }, ["served /first", RESET]],
  [{ kind: "reset", when: { on: "message", name: "stream", count: 1 } }, ["served /first", RESET]],
  [{ kind: "blackhole", atUs: 0, loses: "reply" }, ["served /first", "/first: timeout"]],
])("with %j, a guest's request fails, and its next connection works", async (fault, first) => {
  const programs = { n1: guest(ENTRY), c1: guest(ENTRY, { argv: ["client"] }) };
  const { lines } = await simulate(programs, (control) => {
    const faults = [{ ...fault, hosts: ["n1"], forUs: 4_000_000 }];
    new Nemesis(control, { format: 1, faults }, { nodes: ["n1"], clients: ["c1"] }).start();
    return control.run(3_500_000);
  });
  expect(lines.toSorted()).toEqual([...first, "served /second", "/second: 200"].sort());
});
