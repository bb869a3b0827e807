/** A user's project with one mutant for each result, and for each way in which a file can be loaded. */
import * as fs from "node:fs";
import * as path from "node:path";

const SCENARIOS = `import { linearizable, scenario } from "seedbed";
import { guestClient } from "seedbed/guests";
import common from "./common.cjs";
import { isBusy } from "./src/busy.mjs";
import typed from "./src/typed.cts";
import { same } from "./src/same.js";

const shared = {
  title: "a value is written and read",
  settings: {
    nodes: { kind: "choice", of: [1], about: "nodes" },
    clients: { kind: "choice", of: [1], about: "clients" },
  },
  faults: { kinds: [] },
  node: () => () => {},
  operations: () => [
    { process: 0, afterUs: 1_000, f: "write", value: "é" },
    { process: 0, afterUs: 1_000, f: "read", value: null },
  ],
  checks: [linearizable("register")],
};
const answering = (answer: () => unknown) => () => ({ invoke: async ({ f, value }) => ({ type: "ok", value: f === "read" ? answer() : value }) });

export const host = scenario({
  ...shared,
  name: "host",
  client: () => {
    while (isBusy());
    if (!common.isSound || !typed.isSound) throw new Error("unsound");
    return answering(() => same("é") ?? "lost")();
  },
});
export const inGuest = scenario({ ...shared, name: "guest", client: guestClient("./client.mjs") });
export const wrong = scenario({ ...shared, name: "wrong", client: answering(() => "other") });
`;

export const FILES: { readonly [name: string]: string } = {
  "package.json": "{}",
  "all.scenario.ts": SCENARIOS,
  "common.cjs": 'exports.isSound = require("./src/sound.js").isSound;\n',
  "client.mjs": `import { isKept } from "./src/kept.ts";
export const invoke = async ({ f }) => ({ type: "ok", value: isKept || f === "write" ? "é" : "lost" });
`,
  "src/busy.mjs": "export function isBusy() {\n  return false;\n}\n",
  "src/kept.ts": "export const isKept: boolean = true;\n",
  "src/orphan.ts": "export const isUsed = false;\n",
  "src/same.ts":
    "\uFEFF/* 😀 */ export function same(größe: string) { return größe; }\r\nexport function unused(n: number) {\r\n  return n;\r\n}\r\n",
  "src/same.test.ts": "export const isTest = true;\n",
  "src/typed.cts": "const isSound: boolean = true;\nexports.isSound = isSound;\n",
  "src/sound.js": '"use strict";\nexports.isSound = true;\n',
};

export function writeProject(folder: string): void {
  fs.mkdirSync(path.join(folder, "src"), { recursive: true });
  for (const [name, text] of Object.entries(FILES)) fs.writeFileSync(path.join(folder, name), text);
}
