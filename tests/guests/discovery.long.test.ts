/** The first half of `try` on a service whose write routes are behind a login. */
import * as fs from "node:fs";
import * as path from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { EngineChoice } from "../../cli/try/engine.ts";
import { prepare } from "../../cli/try/prepare.ts";
import { folderWith } from "../../services/project/project.fixture.ts";
import { readPage, repository } from "../docs/pages.ts";
import { install } from "./install.fixture.ts";

beforeAll(() => install("tests/guests"));
afterAll(() => process.chdir(repository));

function enter(login: string, files = {}): void {
  const manifest = { name: "market", scripts: { start: `node server.cjs ${login}` } };
  const server = readPage("tests/guests/programs/market.cjs");
  const env = "DEPOT_KEY=made-up-1\nCARRIER_TOKEN=made-up-2";
  const folder = folderWith({ "package.json": manifest, "server.cjs": server, ".env": env, ...files });
  fs.symlinkSync(path.join(repository, "tests/guests/node_modules"), path.join(folder, "node_modules"));
  process.chdir(folder);
}

function prepared() {
  let output = "";
  const terminal = { out: (text) => (output += text), err: () => {}, command: String };
  const args = { programs: [], replicas: [], env: [], setup: [], files: [], durable: false };
  const result = prepare(args, terminal, new EngineChoice(undefined), false);
  return { ...result, output, flows: JSON.parse(fs.readFileSync("market.flows.json", "utf8")).flows };
}

const writeRoutes = () => fs.readFileSync("market.scenario.mjs", "utf8").match(/^ +"(?!GET)[A-Z]+ \/.*/gm);
const gaps = () => writeRoutes().filter((line) => line.includes("gap:"));

test("discovery reaches the routes behind a token, reports the one that exits, and adds the project's requests", () => {
  const body = '{ "user": { "email": "a@example.com", "password": "12345678", "passwordAgain": "12345678" } }';
  const requests = `POST http://localhost/signup\nContent-Type: application/json\n\n${body}\n\n###\nPOST http://localhost/wallets\n`;
  enter("token", { "api.http": requests });
  const { output, failing, isFailing, flows } = prepared();
  expect(writeRoutes()).toHaveLength(19);
  expect(gaps()).toEqual([expect.stringMatching(/redeem.*"500 /), expect.stringMatching(/notes.*it ends the program/)]);
  expect(output).toMatch(/flow api: 1 of 2 steps work in a new boot \(POST \/wallets: 401/);
  expect(output).toContain("api: api ended by itself, with process.exit(7).");
  expect([failing, isFailing, flows.map(({ name }) => name)]).toEqual([["POST /notes"], false, ["api", "discovered"]]);
  expect(flows[1].steps.find(({ route }) => route === "POST /transfers")).toMatchObject({
    headers: { "x-token": "{{loginAlice.body.data.token}}" },
    body: { from: "{{createWallets.body.id}}", to: "{{createWallets-2.body.id}}" },
    status: 201,
  });
  const stepOf = (name) => flows[1].steps.find(({ route }) => route === name);
  expect(stepOf("POST /parcels")).toMatchObject({
    request: "POST /parcels?key=$secret",
    sign: { secret: "DEPOT_KEY" },
  });
  expect(new Set(stepOf("POST /parcels").body.labels).size).toBe(2);
  expect(new Set(stepOf("POST /orders").body.items.map(({ productId }) => productId)).size).toBe(2);
  expect(stepOf("POST /scans").choices).toEqual({ status: ["arrived"] });
  expect(JSON.stringify(flows) + fs.readFileSync("market.scenario.mjs", "utf8")).not.toContain("made-up");
  expect(fs.readFileSync("market.scenario.mjs", "utf8")).toContain('flows: "./market.flows.json",\n  episodes: true,');
});

test("discovery keeps cookies and CSRF tokens, and leaves the user's flows as they are", () => {
  const mine = { name: "discovered", steps: [{ request: "POST /wallets" }] };
  enter("cookie", { "market.flows.json": { format: 1, flows: [mine] } });
  const { flows } = prepared();
  expect([writeRoutes().length, gaps().length]).toEqual([19, 2]);
  expect(flows).toEqual([mine]);
  expect(fs.readFileSync("market.generated.flows.json", "utf8")).toContain('"name": "discovered-2"');
  expect(fs.readFileSync("market.scenario.mjs", "utf8")).toContain('generatedFlows: "./market.generated.flows.json"');
});
