/** The calls that an explanation gives to the messages and file operations of guests. */
import * as fs from "node:fs";
import { expect, test } from "vitest";
import { record } from "../../explain/reruns/recording.ts";
import { withLibraryCalls } from "../../explain/story/lines/library-calls.ts";
import { linesOf } from "../../explain/story/lines/lines.ts";
import { execute } from "../../run/execute.ts";
import { go } from "../../runtime/guests/go/go.ts";
import { projects } from "../../runtime/guests/project.fixture.ts";
import { keyValue } from "../../workloads/index.ts";
import { has } from "../setup/programs.ts";
import { forgetful } from "./subjects.fixture.ts";

const project = projects();
const inputOf = (name) => JSON.parse(fs.readFileSync(new URL(`inputs/${name}.json`, import.meta.url), "utf8"));
const embedded = (participant) => keyValue({ participant, participants: 1, faults: { participants: ["kill"] } });
const callsOf = (line, recording) =>
  withLibraryCalls([{ ...line, step: {} }], recording, false)[0].step.calls.map((call) => call.split(" ")[0]);

async function recorded(scenario, input = inputOf("kill-between-renames")) {
  const traced = (variant) => execute(variant, input, { isTracing: true, isTracingContents: true });
  const recording = await record(traced, scenario, new Set(), 0, new Set(["n1"]));
  expect(recording.outcome.result.digest).toBe((await execute(scenario, input)).result.digest);
  return recording;
}

test("a rename is followed through the callbacks and promises of a helper, also for an installed file", async () => {
  const participant = project({
    "main.cjs": 'exports.write = () => require("store").compact(); exports.read = () => null;',
    "data.json": "{}",
    "node_modules/store/index.js": 'exports.compact = function compact() { return require("mover")("data.json"); };',
    "node_modules/mover/index.js": `const fs = require("fs");
      module.exports = (file) => new Promise((done) =>
        fs.stat(".", () => require("util").callbackify(fs.promises.stat)(".", function move() { fs.rename(file, "old", done); })));`,
  });
  const recording = await recorded(embedded(participant));
  const rename = recording.fileChanges.find(({ verb }) => verb === "rename");
  expect(callsOf(rename, recording)).toEqual(["move", "compact"]);
});

test.runIf(has("go"))("the file operations of a Go program have their callers", async () => {
  const recording = await recorded(embedded(go(new URL("fixtures/store", import.meta.url))));
  const changes = recording.fileChanges.filter(({ verb }) => verb !== "read");
  expect(changes.slice(0, 3).map((each) => `${each.verb} ${callsOf(each, recording)[0]}`)).toEqual(
    ["create", "write", "rename"].map((verb) => `${verb} main.store.Write`),
  );
});

test("HTTP/2 requests of two callers that share a write are given to neither", async () => {
  const input = inputOf("http2-write-ignored");
  const [write, read] = input.workload;
  const workload = [write, write, { ...read, afterUs: 0, isConcurrent: true }];
  const { outcome } = await recorded((await forgetful()).scenario, { ...input, workload });
  const writes = outcome.trace.filter(({ host, data }) => host === "c1" && data?.messages?.length > 0).slice(0, 2);
  expect(writes.map(({ data }) => [data.messages.length, data.code])).toEqual([
    [1, "forgetful.cjs:10 < forgetful.cjs:12"],
    [2, undefined],
  ]);
});

test("a read of a file and a connection have their callers, and an open response has its status", async () => {
  const participant = project({
    "main.cjs": 'exports.write = () => require("store").open(); exports.read = () => null;',
    "node_modules/store/index.js": `const http = require("http");
      http.createServer((_, response) => response.write("hello")).listen(80);
      function load() { return require("fs").promises.readFile("data").catch(() => {}); }
      function dial(done) { http.get("http://n1/", () => done()); }
      exports.open = () => load().then(() => new Promise(dial));`,
  });
  const recording = await recorded(embedded(participant));
  const lines = linesOf(recording, { values: [] }).map((line) => ({ ...line, text: line.words() }));
  const find = (words) => lines.find(({ text }) => text.includes(words));
  expect(callsOf(find("finds no file /app/data"), recording)).toContain("load");
  expect(callsOf(find("connects to n1:80"), recording)).toContain("dial");
  expect(find("GET /").text).toContain("-> 200 (the response is still open)");
  expect(find("hello").text).toContain("sends hello to n1");
});
