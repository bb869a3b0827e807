import { expect, test } from "vitest";
import { withNodeEngine } from "../runtime/engine/engine.ts";
import { Control } from "./control.ts";
import type { Codec, Program } from "./host.ts";
import { contentText } from "./trace.ts";

test("the content of any message has a text of bounded length", () => {
  expect(contentText({ term: 2, data: new Uint8Array([1, 255]) })).toBe('{"term":2,"data":"01ff"}');
  expect(contentText(new Map([["a", new Set([1n])]]))).toBe('[["a",["1"]]]');
  expect(contentText(undefined)).toBe("");
  expect(contentText("x".repeat(1000))).toHaveLength(400);
});

const codec: Codec<{ readonly n: number }> = {
  typeOf: () => "note",
  encode: ({ n }) => new Uint8Array([n]),
  decode: ([n]) => ({ n: n! }),
};
const program: Program = (host) => {
  const socket = host.net.open({ port: 1, codec, onMessage: () => {} });
  socket.send({ host: "n2", port: 1 }, { n: 7 });
};

test.each([true, false])("messages show what is in them when that is asked for: %s", async (isTracingContents) => {
  const contents = await withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "trace", engine, isTracing: true, isTracingContents });
    for (const name of ["n1", "n2"]) control.addHost({ name, program, groups: ["rack"] });
    for (const name of ["n1", "n2"]) control.boot(name, true);
    await control.run(1_000_000);
    return control.world.traceRecords.filter(({ action }) => action === "net.send").map(({ data }) => data!["content"]);
  });
  expect(new Set(contents)).toEqual(new Set([isTracingContents ? '{"n":7}' : undefined]));
});
