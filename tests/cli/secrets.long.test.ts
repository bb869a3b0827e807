/** Declared secrets are in no output and no file of a failing campaign, and its failures can still be replayed. */
import * as fs from "node:fs";
import * as path from "node:path";
import { gunzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { seedbed, temporaryFolder } from "./seedbed.ts";

const SECRETS = { PASSWORD: "CANARY7f3k&9q2m", KEY: `CANARY${"x7Qm".repeat(60)}`, PIN: "73914" };
const LEAK = new RegExp(`CANARY|x7Qmx7Qm|${Buffer.from("CANARY").toString("hex")}|Q0FOQVJZ|pin\\W+${SECRETS.PIN}`);

/** Charges an order once, but two concurrent requests can both pass the check. The fifth request ends the process. */
const SERVER = `import http from "node:http";
const { PASSWORD, KEY, PIN } = process.env;
let isPaid = false;
let count = 0;
console.log("starting with", PASSWORD, "and pin", PIN);
http.createServer(async (request, response) => {
  const { password } = JSON.parse(Buffer.concat(await request.toArray()).toString() || "{}");
  if (password !== PASSWORD) return response.writeHead(401).end();
  if (process.env.CRASHES && ++count === 5) throw new Error("refused " + KEY);
  if (isPaid) return response.writeHead(409).end();
  const headers = { authorization: "Basic " + btoa("ab:" + PASSWORD) };
  const url = "https://pay.example.com/charges?p=" + encodeURIComponent(PASSWORD);
  if (!process.env.CRASHES) await fetch(url, { method: "POST", headers, body: JSON.stringify({ pin: PIN, key: KEY }) });
  isPaid = true;
  response.end(JSON.stringify({ password, pin: Number(PIN) }));
}).listen(3000);`;

const CLIENT = `export async function invoke({ value }) {
  const response = await fetch("http://api:3000/pay", { method: "POST", body: JSON.stringify({ password: value }) });
  return { type: "ok", result: await response.text() };
}`;

const env = Object.fromEntries(Object.keys(SECRETS).map((name) => [name, `{{SEEDBED_SECRET_${name}}}`]));
const body = { password: env["PASSWORD"] };
const api = { entry: "./server.mjs", port: 3000, env };

function textsOf(file: string): string[] {
  const text = fs.readFileSync(file, "utf8");
  const packed = [...text.matchAll(/H4sI[\w+/=]+/g)].map(([data]) =>
    gunzipSync(Buffer.from(data, "base64")).toString(),
  );
  return [text, ...packed];
}

test.each([
  ["a race", { hosts: { outside: { server: "http", guesses: true }, api }, flows: "./flows.json", episodes: true }],
  [
    "a crash",
    {
      hosts: { api: { ...api, env: { ...env, CRASHES: "1" } } },
      client: "./client.mjs",
      requests: { pay: { value: body.password } },
      operations: 8,
    },
  ],
])("the results of %s have references in place of secrets", async (_, definition) => {
  const cwd = temporaryFolder();
  const files = {
    "server.mjs": SERVER,
    "client.mjs": CLIENT,
    "flows.json": JSON.stringify({ format: 3, flows: [{ name: "pay", steps: [{ request: "POST /pay", body }] }] }),
    "app.scenario.mjs": `import { application } from "seedbed/services";
      export default application(${JSON.stringify({ name: "app", ...definition })});`,
  };
  for (const [name, text] of Object.entries(files)) fs.writeFileSync(path.join(cwd, name), text);
  const variables = {
    ...Object.fromEntries(Object.entries(SECRETS).map(([name, value]) => [`SEEDBED_SECRET_${name}`, value])),
    GITHUB_ACTIONS: "true",
    GITHUB_STEP_SUMMARY: path.join(cwd, "summary.md"),
  };
  const printed = async (line: string, ...codes: number[]): Promise<string> => {
    const { code, stdout, stderr } = await seedbed(line.split(" "), { cwd, env: variables });
    expect(codes, `${line}\n${stdout}${stderr}`).toContain(code);
    expect(stdout + stderr, line).not.toMatch(LEAK);
    return stdout + stderr;
  };
  const flags = "--seeds 1 --base a --workers 1 --bail --no-shrink --reporter progress,junit,github,html --out results";
  expect(await printed(`campaign app.scenario.mjs ${flags}`, 1)).toContain("{{SEEDBED_SECRET_");
  const repro = `results/failures/${fs.readdirSync(path.join(cwd, "results/failures"))[0]}/repro.json`;
  expect(await printed(`replay ${repro} --verbose`, 1)).not.toMatch(/differ/);
  await printed(`explain ${repro} --no-shrink --workers 1`, 1);
  await printed(`report ${repro} --out run.html`, 0);

  expect(fs.readFileSync(path.join(cwd, "results/.gitignore"), "utf8")).toBe("*\n");
  const written = fs.readdirSync(cwd, { recursive: true, encoding: "utf8" }).map((name) => path.join(cwd, name));
  for (const file of written.filter((each) => fs.statSync(each).isFile()))
    for (const text of textsOf(file))
      expect(new RegExp(`.{0,80}(${LEAK.source})`).exec(text)?.[0], file).toBeUndefined();
});
