import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { callsOf } from "../../../run/place.ts";
import { withSources } from "./sources.ts";

test("a step cites no line that another host was running in the same event", () => {
  const sites = [{ event: 7, host: "n1", report: null, label: "net.write", callers: ["log.cjs:33"] }];
  const story = ["n1", "n2"].map((host) => ({ part: "step", text: "", step: { event: 7 }, origin: {}, host }));
  expect(withSources(story, { sites }).map(({ step }) => step.source)).toEqual(["log.cjs:33", undefined]);
});

test("the kit is not code under test when one of Seedbed's own servers uses it", () => {
  const frameOf = (file) => `    at write (${fileURLToPath(new URL(`../../../${file}`, import.meta.url))}:9:1)`;
  const callsIn = (...files) => callsOf({ stack: files.map(frameOf).join("\n") });
  expect(callsIn("servers/rabbitmq/server.ts", "systems/kit/files.ts")).toEqual([]);
  expect(callsIn("systems/kit/files.ts", "systems/raft/node.ts")).toHaveLength(2);
});
