import * as fs from "node:fs";
import * as path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { readFlows } from "../../services/flows/file.ts";
import { seedbed } from "../../tests/cli/seedbed.ts";
import { folderWith } from "../../services/project/project.fixture.ts";

/** Creates a resource and deletes it. The response is compressed, and its cookie goes through writeHead alone. */
const CLIENT = `const server = require("node:http").createServer((request, response) => {
  request.resume().on("end", () => {
    response.writeHead(201, { "content-encoding": "gzip", "set-cookie": "sid=a1b2c3d4e5f6g7h8" });
    response.end(require("node:zlib").gzipSync('{"id":7}'));
  });
}).listen(0, "127.0.0.1", async () => {
  const url = \`http://127.0.0.1:\${server.address().port}/\${process.argv[2]}\`;
  const { id } = await (await fetch(url, { method: "POST", body: "text" })).json();
  await fetch(\`\${url}/\${id}\`, { method: "DELETE", headers: { cookie: "sid=a1b2c3d4e5f6g7h8" } });
  process.exit(Number(process.env.CODE ?? 0));
});`;
const TESTS = `require("node:test")("requests", async () => {
  const { once } = require("node:events");
  await once(require("node:child_process").spawn(process.execPath, ["client.cjs", "children"], { env: {} }), "exit");
  await once(new (require("node:worker_threads").Worker)("./client.cjs", { argv: ["threads"] }), "exit");
});`;

function project() {
  const cwd = folderWith({ "package.json": { name: "@us/shop" }, "client.cjs": CLIENT, "a.test.cjs": TESTS });
  onTestFinished(() => fs.rmSync(cwd, { recursive: true }));
  const record = (words, env = {}) => seedbed(["record", "--", ...words], { cwd, env });
  return { record, file: path.join(cwd, "shop.flows.json") };
}

test("record follows processes and threads, also where a script replaces NODE_OPTIONS", async () => {
  const { record, file } = project();
  const { code, stdout } = await record([
    "sh",
    "-c",
    "NODE_OPTIONS=--no-warnings node --test a.test.cjs",
    "--help",
    "",
  ]);
  expect(stdout).toContain("recorded 4 requests\nkept 2 flows with 4 requests and 4 write routes");
  expect(code).toBe(0);
  expect(readFlows(file).map(({ steps }) => steps)).toEqual(
    ["children", "threads"].map((name) => [
      {
        name,
        request: `POST /${name}`,
        headers: { "content-type": "text/plain;charset=UTF-8" },
        body: "text",
        status: 201,
      },
      { request: `DELETE /${name}/{{${name}.body.id}}`, status: 201 },
    ]),
  );
});

test("record passes on a failure, replaces its own flows, and keeps edited ones", async () => {
  const { record, file } = project();
  const words = ["node", "client.cjs", "notes"];
  const failed = await record(words, { CODE: "7" });
  expect([failed.code, failed.stdout]).toEqual([
    7,
    expect.stringContaining("failed with exit code 7, so the recording may"),
  ]);
  const first = fs.readFileSync(file, "utf8");
  await record(words);
  expect(fs.readFileSync(file, "utf8")).toBe(first);
  fs.writeFileSync(file, first.replace('"text"', '"edited"'));
  expect((await record(words)).stdout).toContain("and kept its 1 other flow");
  expect(readFlows(file).map(({ steps }) => steps[0].body)).toEqual(["edited", "text"]);
});

test.each([
  [["node", "-e", "0"], 4, "no request was recorded"],
  [["no-such-program"], 64, '"no-such-program" cannot be started: ENOENT'],
  [[], 64, "record needs the command"],
])("record %j writes nothing and exits with %i", async (words, expected, message) => {
  const { record, file } = project();
  const { code, stdout, stderr } = await record(words);
  expect([code, stdout + stderr, fs.existsSync(file)]).toEqual([expected, expect.stringContaining(message), false]);
});

/** The outside service is a server of this process, to which every name leads. */
const CALLER = `const http = require("node:http");
const server = require("node:net").createServer((socket) => socket.once("data", () => {
  const body = '{"id":"ch_3Nx7Qa2eZvKYlo2C","client_secret":"hunter2hunter2"}';
  socket.end("HTTP/1.1 200 OK\\r\\ncontent-type: application/json\\r\\nconnection: close\\r\\n\\r\\n" + body);
})).listen(0, "127.0.0.1", async () => {
  require("node:dns").lookup = (_, { all }, done) => setImmediate(done, null, all ? [{ address: "127.0.0.1", family: 4 }] : "127.0.0.1", 4);
  const base = "http://pay.example:" + server.address().port;
  await (await fetch(base + "/charges?api_key=hunter3hunter3", { method: "POST", body: new URLSearchParams({ amount: "5" }) })).json();
  http.request(base + "/hooks/T0aB9xQ2mZ7kLp4Rw8Yc", { method: "POST", headers: { "content-type": "application/json" } }, (response) =>
    response.resume().on("end", () => server.close()),
  ).end('{"text":"hi"}');
});`;

test("record keeps the responses of outside services without secrets, and never replaces one", async () => {
  const { record, file } = project();
  const outside = file.replace("flows", "outside");
  fs.writeFileSync(path.join(path.dirname(file), "caller.cjs"), CALLER);
  const edited = { request: "POST pay.example/hooks/*", body: "mine" };
  fs.writeFileSync(outside, JSON.stringify({ format: 1, calls: [edited] }));
  const { stdout } = await record(["node", "caller.cjs"]);
  expect(stdout).toContain("2 calls to outside services\n  POST pay.example/charges\n  POST pay.example/hooks/*\n");
  const text = fs.readFileSync(outside, "utf8");
  expect(text).not.toContain("hunter");
  expect(JSON.parse(text).calls).toMatchObject([
    edited,
    {
      request: expect.stringMatching(/^POST pay.example\/charges\?api_key=/),
      sent: { amount: "5" },
      body: { id: "ch_3Nx7Qa2eZvKYlo2C" },
    },
  ]);
});
