import { expect, test } from "vitest";
import { run } from "../../run/execute.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { loadScenario } from "../catalog.ts";
import type { Job } from "../workers/protocol.ts";
import { isSendable, readAnnouncement, readChunk, readChunkResult, readDigests } from "./messages.ts";

const scenario = { name: "lesson-stale-read", file: null };
const flags = { hasMonitors: true, isDeepChecking: false, isTracing: false };
const job: Job = { id: 7, scenario, input: { seed: "1" }, ...flags };
const { input, ...summary } = await run(await loadScenario(scenario), job.input);
const done = { type: "done", id: 7, summary, wallMs: 1, cpuMs: 1 } as const;
const resultOf = (...results: unknown[]): unknown => ({ results, isDeadly: false, earlier: {} });

test("a job with a resolved input, as the corpus has, and the result of a real run are accepted", () => {
  const chunk = { jobs: [{ ...job, input }] };
  expect(readChunk(chunk, [])).toBe(chunk);
  expect(readChunkResult(resultOf(done), [job]).results).toEqual([done]);
  expect(readDigests({ 7: summary.digest })).toEqual({ 7: summary.digest });
});

test("a job may name only a file that was announced, exactly as it was announced", () => {
  const naming = (file: string): unknown => ({ jobs: [job, { ...job, scenario: { name: "x", file } }] });
  expect(readChunk(naming("../a.ts"), ["../a.ts"]).jobs).toHaveLength(2);
  for (const file of ["b.ts", "/a.ts", "link/../a.ts", ""])
    expect(() => readChunk(naming(file), ["a.ts"])).toThrow("did not announce");
});

test.each<[string, () => unknown]>([
  ["an announcement that is not JSON", () => readAnnouncement("hello", "key")],
  ["an announcement that is null", () => readAnnouncement("null", "key")],
  ["another application's JSON", () => readAnnouncement('{"isDone":true}', "key")],
  ["a chunk without jobs", () => readChunk({}, [])],
  ["a job without a seed", () => readChunk({ jobs: [{ ...job, input: {} }] }, [])],
  ["a job with an unknown option", () => readChunk({ jobs: [{ ...job, more: 1 }] }, [])],
  ["progress that is no digest", () => readDigests({ 7: "\u001b[2J" })],
  ["a result that is a text", () => readChunkResult("ok", [job])],
  ["a result without a summary", () => readChunkResult(resultOf({ ...done, summary: null }), [job])],
  ["two results of one run", () => readChunkResult(resultOf(done, done), [job])],
  ["the result of another job", () => readChunkResult(resultOf({ ...done, id: 8 }), [job])],
  ["the result of another seed", () => readChunkResult(resultOf(done), [{ ...job, input: { seed: "2" } }])],
])("%s is refused", (_name, read) => {
  expect(read).toThrow(UsageError);
});

test("a worker keeps back a result that the coordinator would refuse", () => {
  expect(isSendable(done)).toBe(true);
  const properties = [{ name: "p", verdict: "invalid", reason: "", monitor: false }] as const;
  expect(isSendable({ ...done, summary: { ...summary, verdict: "held", properties } })).toBe(false);
  expect(isSendable({ ...done, summary: { ...summary, counts: { ratio: Number.NaN } } })).toBe(false);
  expect(isSendable({ type: "error", id: 7, name: "Error", message: "x".repeat(70_000), stack: "" })).toBe(false);
});
