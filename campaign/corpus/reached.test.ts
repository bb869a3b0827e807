import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { quotedIn, removedOf, userCodeOf } from "./quoted-names.ts";
import { lostOf, reachedIn } from "./reached.ts";

test("a run reaches its faults with an effect, its types of message and the marks of its programs", () => {
  const faults = { kill: { injected: 1, effective: 1 }, loss: { injected: 2, effective: 0 } };
  const costs = { messages: 9, "messages vote": 4, "messages port 80 client": 5, "bytes vote": 40 };
  const marks = { checkpoint: 1, "disk.sector-lost": 1 };
  expect(reachedIn({ faults, costs, marks })).toEqual(["fault kill", "mark checkpoint", "message vote"]);
});

const shrunk = ["fault kill", "mark checkpoint", "message put"];
const full = [...shrunk, "fault loss", "message get"];
const lost = (change, varied = []) => lostOf([shrunk, full], [shrunk, full].map(change), new Set(varied));
const without = (name) => (names) => names.filter((each) => each !== name);

test("what the shrunk failure reached is lost only if no run reaches it", () => {
  expect(lost(without("mark checkpoint"))).toEqual(["mark checkpoint"]);
  expect(lost(without("mark checkpoint"), ["mark checkpoint"])).toEqual([]);
  expect(lost(without("fault loss"))).toEqual([]);
  expect(lostOf([], [shrunk], new Set())).toEqual([]);
});

test("a renamed message is not lost, and does not hide a lost mark", () => {
  const renamed = (names) => names.map((name) => name.replace("put", "write"));
  expect(lost(renamed)).toEqual([]);
  expect(lost((names) => renamed(without("mark checkpoint")(names)))).toEqual(["mark checkpoint"]);
});

test("a name is removed only if the scenario's imports and programs had it in quotes, and no longer do", () => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-names-"));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  const write = (name, text) => fs.writeFileSync(path.join(folder, name), text);
  const file = path.join(folder, "scenario.mjs");
  write("scenario.mjs", 'import "./server.mjs"; guest("./program.cjs"); guest("./missing.js"); faults("kill");');
  write("server.mjs", 'mark("spill"); mark("repeat"); mark("tier" + n);');
  write("program.cjs", "send({ type: 'value', value });");
  const quoted = quotedIn(userCodeOf(file), ["fault kill", "mark repeat", "mark spill", "mark tier1", "message value"]);
  expect(quoted).toEqual(["mark repeat", "mark spill", "message value"]);
  write("server.mjs", "mark(`spill`);");
  write("program.cjs", "send({ type: 'ack', value });");
  expect(removedOf(quoted, file)).toEqual(["mark repeat", "message value"]);
});
