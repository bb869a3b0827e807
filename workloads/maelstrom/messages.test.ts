import fc from "fast-check";
import { expect, test } from "vitest";
import { type Body, Message, parseMessage } from "./messages.ts";
import { neighborsIn, TOPOLOGY_NAMES, type Topology } from "./topologies.ts";

const SEEDED = { seed: 1, numRuns: 200 };

test("any line is a message or has a problem", () => {
  const envelope = fc.record({ src: fc.jsonValue(), dest: fc.string(), body: fc.jsonValue() }, { requiredKeys: [] });
  const lines = fc.oneof(
    fc.string(),
    fc.json(),
    envelope.map((each) => JSON.stringify(each)),
  );
  fc.assert(
    fc.property(lines, (line) => {
      const parsed = parseMessage(line);
      if (typeof parsed === "string") expect(parsed).toMatch(/^a (line|message) /);
      else expect(JSON.parse(line)).toEqual({ src: parsed.src, dest: parsed.dest, body: parsed.body });
    }),
    SEEDED,
  );
});

test("integers of any size are written as they were read", () => {
  fc.assert(
    fc.property(fc.bigInt(), (id) => {
      const line = `{"src":"a","dest":"b","body":{"id":${id},"text":"${id}"}}`;
      const body: Body = (parseMessage(line) as Message).exactBody;
      expect(new Message("a", "b", body).line).toBe(line);
    }),
    SEEDED,
  );
});

test.each(TOPOLOGY_NAMES)("the topology %s is symmetric and connected", (topology) => {
  for (let count = 1; count <= 26; count++) {
    const nodes = Array.from({ length: count }, (_, i) => `n${i}`);
    const neighbors = neighborsIn(topology as Topology, nodes);
    const reached = new Set(["n0"]);
    for (const node of reached) for (const other of neighbors[node]!) reached.add(other);
    expect(reached.size).toBe(count);
    expect(nodes.filter((node) => neighbors[node]!.some((other) => !neighbors[other]!.includes(node)))).toEqual([]);
  }
});
