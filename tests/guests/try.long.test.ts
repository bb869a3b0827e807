import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { EXIT } from "../../runtime/command/errors.ts";
import { seedbed, temporaryFolder } from "../cli/seedbed.ts";
import { blocksOf, readPage } from "../docs/pages.ts";

const notes = blocksOf(readPage("docs/services/guests.md")).find(({ info }) => info === "js server.js")!.text;

function folderWith(server: string): string {
  const folder = temporaryFolder();
  fs.writeFileSync(path.join(folder, "server.js"), server);
  return folder;
}

test("try finds that the service of guests.md forgets, explains it, and leaves a scenario that finds it again", async () => {
  const cwd = folderWith(notes);
  const found = await seedbed(["try", "server.js", "--durable", "--seeds", "20", "--base", "notes", "-j", "1"], {
    cwd,
  });
  expect(found.stdout).toContain("port 8080: HTTP\n  GET /   200\n  POST /  200  read back by GET /\n");
  expect(found.stdout).toMatch(
    /\d+ runs?: \d+ failed\n(?:.*\n)*memory: no leak found in GET routes\n\nremembers fails: /,
  );
  expect(found.stdout).toContain('api loses a write to "/app/note.txt" (no sync of that file)');
  expect(found.code).toBe(EXIT.failed);
  const again = [
    "campaign",
    "server.scenario.mjs",
    "--seeds",
    "20",
    "--base",
    "notes",
    "--bail",
    "--no-shrink",
    "-j",
    "1",
  ];
  expect((await seedbed(again, { cwd })).code).toBe(EXIT.failed);
  fs.appendFileSync(path.join(cwd, "server.scenario.mjs"), "// mine\n");
  const refused = await seedbed(["try", "server.js", "--durable"], { cwd });
  expect(refused.stderr).toContain(
    "server.scenario.mjs already exists with different content, and try never overwrites edits.",
  );
  expect(refused.code).toBe(EXIT.usage);
});

test("a program that does not start is an error that shows what it printed and what it missed", async () => {
  const settings = `if (!process.env.URL) { console.error("URL is not set"); process.exit(1); }`;
  const unset = await seedbed(["try", "server.js"], { cwd: folderWith(settings) });
  expect(unset.stderr).toContain("called process.exit(1) as soon as it had started.\nIt printed:\n  URL is not set\n");
  expect(unset.code).toBe(EXIT.usage);
  const alone = await seedbed(["try", "server.js"], { cwd: folderWith(`require("net").connect(9092, "127.0.0.1");`) });
  expect(alone.stdout).toContain(
    "not provided: localhost:9092 (Kafka); connections to it fail\nwrote server.scenario.mjs",
  );
  expect(alone.stderr).toContain("It could not connect to localhost:9092.");
  expect(alone.code).toBe(EXIT.usage);
  const idle = await seedbed(["try", "server.js"], { cwd: folderWith("setInterval(() => {}, 1000);") });
  expect([idle.code, idle.stderr]).toEqual([EXIT.usage, expect.stringContaining("so there is nothing to test.")]);
});

/** No framework lists its routes, so the verdict is at best unknown. */
const PLAIN = `require("http").createServer((_, response) => response.end()).listen(80)`;

test("the name of the file need not be that of a variable", async () => {
  const cwd = temporaryFolder();
  fs.writeFileSync(path.join(cwd, "2fa.js"), PLAIN);
  expect((await seedbed(["try", "2fa.js", "--seeds", "1", "--base", "a", "-j", "1"], { cwd })).stdout).toContain(
    "1 run: none failed\n",
  );
});

test("a route that fails without faults stops the command, with its response and its log", async () => {
  const cwd = folderWith(`require("http").createServer((request, response) => {
    if (request.url === "/broken") console.error("no such table");
    response.writeHead(request.url === "/broken" ? 500 : 200).end(request.url === "/broken" ? "sorry" : "");
  }).listen(80)`);
  const { stdout, code } = await seedbed(["try"], { cwd });
  expect(stdout).toContain(
    "GET /broken fails without any fault\n  response: 500 sorry\n  log:\n    api: no such table\n",
  );
  expect(code).toBe(EXIT.failed);
});

test("try starts the programs of package.json with the Redis of .env, and keeps its secrets", async () => {
  const cwd = temporaryFolder();
  const redis = `const { hostname, port, password } = new URL(process.env.CACHE);
    const socket = require("net").connect(port, hostname).on("close", () => process.exit(1));
    const send = (...words) => socket.write("*" + words.length + "\\r\\n" + words.map((w) => "$" + w.length + "\\r\\n" + w + "\\r\\n").join(""));
    socket.on("data", (data) => { if (data[0] === 45) throw new TypeError(String(data)); });
    send("AUTH", "me", password);`;
  const files = {
    "package.json": JSON.stringify({
      name: "@shop/cart",
      scripts: { start: "node -r dotenv/config dist/web.js", worker: "node jobs.js" },
    }),
    ".env": "\ufeffCACHE=redis://me:hunter2@cache.internal:6380\r\nAPI_TOKEN='hunter3'\r\n",
    "dist/web.js": `${redis} ${PLAIN}`,
    "jobs.js": `${redis} setInterval(() => send("SET", "lock", "1", "PX", "20000"), 1000);`,
  };
  fs.mkdirSync(path.join(cwd, "dist"));
  for (const [name, text] of Object.entries(files)) fs.writeFileSync(path.join(cwd, name), text);
  const { stdout, stderr, code } = await seedbed(["try", "--replicas", "jobs=2", "--seeds", "2", "--base", "a"], {
    cwd,
  });
  const scenario = fs.readFileSync(path.join(cwd, "cart.scenario.mjs"), "utf8");
  expect(scenario).toContain('cache: { server: "redis", at: ["cache.internal:6380"] },');
  expect(scenario).toContain('jobs: { entry: "./jobs.js", replicas: 2, env },');
  expect(scenario).toContain('timeouts: ["20s"],');
  expect(stdout).toContain("2 runs: none failed\ncart: restarts after a program exited or crashed: ");
  expect(scenario + stdout + stderr).not.toContain("hunter");
  expect(code).toBe(EXIT.unknown);
});

test("a password in a URL is not printed", async () => {
  const cwd = folderWith(`console.error("cannot reach " + process.env.DB); throw new Error(process.env.DB);`);
  const { stdout, stderr } = await seedbed(["try", "server.js", "--env", "DB=postgres://app:hunter2@db/app"], { cwd });
  expect(stderr).toContain("cannot reach postgres://");
  expect(stdout + stderr).not.toContain("hunter2");
});

test("a client that cannot run is an error of usage, not a failure of the service", async () => {
  const upgrade = JSON.stringify("HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n");
  const cwd = folderWith(`${PLAIN}.on("upgrade", (_, socket) => socket.end(${upgrade}))`);
  fs.writeFileSync(path.join(cwd, "client.js"), "exports.run = () => {};");
  const own = await seedbed(["try", "server.js", "--client", "client.js"], { cwd });
  expect(own.stderr).toContain("The client /app/client.js does not export invoke(operation).");
  const written = await seedbed(["try", "server.js"], { cwd });
  expect(written.stderr).toContain("npm install --save-dev ws");
  expect([own.code, written.code]).toEqual([EXIT.usage, EXIT.usage]);
});

test("a GET that keeps memory is named; caches, expiries and logs do not count", async () => {
  const cwd = folderWith(readPage("tests/guests/programs/leaks.cjs"));
  const { stdout, code } = await seedbed(["try", "server.js", "--seeds", "1", "--base", "a", "-j", "1"], { cwd });
  expect(stdout).toContain("1 run: none failed");
  expect(stdout.match(/^memory.*/gm)?.sort()).toEqual([
    expect.stringMatching(/^memory may leak: each GET \/buffers retains about 1\d{3} bytes/),
    expect.stringMatching(/^memory may leak: each GET \/objects retains about \d{2,3} bytes/),
    "memory: not measured for GET /append: it failed, wrote files or was slow",
    "memory: not measured for GET /limited: it failed, wrote files or was slow",
  ]);
  expect(code).toBe(EXIT.unknown);
});

test("a crash that only the many requests of the measurement reach is named", async () => {
  const cwd = folderWith(`let n = 0; ${PLAIN}.on("request", () => { if (++n === 450) throw new Error("too many"); })`);
  const { stdout } = await seedbed(["try", "server.js", "--seeds", "1", "--base", "a", "-j", "1"], { cwd });
  expect(stdout).toContain("the service crashed without any fault (Error: too many)\n");
});

test("try recognizes Redis behind TLS on any port", async () => {
  const cwd = folderWith(`
    const redis = require("tls").connect(25061, "cache.example").on("error", () => process.exit(1));
    require("http").createServer((_, response) => {
      redis.once("data", (reply) => response.end(reply)).write("*1\\r\\n$4\\r\\nPING\\r\\n");
    }).listen(80);
    redis.write("*1\\r\\n$4\\r\\nPING\\r\\n");
    redis.on("end", () => process.exit(1)).resume();`);
  const { stdout } = await seedbed(["try", "server.js", "--seeds", "1", "--base", "a", "-j", "1"], { cwd });
  expect(stdout).toContain("simulated Redis at cache.example:25061\n");
  expect(stdout).toContain("  GET /   200\n");
});

test("an .sql file needs a program that connects to Postgres", async () => {
  const cwd = folderWith(PLAIN);
  fs.writeFileSync(path.join(cwd, "schema.sql"), "CREATE TABLE t ()");
  const { stderr, code } = await seedbed(["try", "server.js", "--setup", "schema.sql"], { cwd });
  expect([stderr, code]).toEqual([expect.stringContaining("no program connected to Postgres"), EXIT.usage]);
});

test("the verdict is unknown if every write is rejected, even if the user accepts the gaps", async () => {
  const cwd = folderWith(`require("http").createServer(({ method, url }, response) => {
    if (url !== "/notes") response.writeHead(404).end();
    else if (method === "POST") response.writeHead(401).end("Log in");
    else response.end();
  }).listen(80)`);
  const { stdout, code } = await seedbed(["try", "server.js", "--seeds", "1", "--base", "a", "-j", "1"], { cwd });
  expect(stdout).toContain("write routes: 0 of 2 tested, 2 untested\n  untested  POST /notes  401 Log in\n");
  expect(stdout).toContain("next: to reach the untested routes, ");
  expect(code).toBe(EXIT.unknown);
  const read = (file: string): string => fs.readFileSync(path.join(cwd, file), "utf8");
  expect(JSON.parse(read(".seedbed/runs/latest/report.json")).verdict).toBe("unknown");
  expect(read(".seedbed/runs/latest/junit.xml")).toContain('<skipped message="untested: 401 Log in"/>');
  const [accept] = /accept: .*/.exec(stdout)!;
  expect(accept).toBe('accept: ["untested: POST /notes", "untested: ALL /*"]');
  fs.writeFileSync(
    path.join(cwd, "server.scenario.mjs"),
    read("server.scenario.mjs").replace("needsEvidence: true", `$&, ${accept}`),
  );
  const accepted = await seedbed(["campaign", "server.scenario.mjs", "--seeds", "1", "--base", "a", "-j", "1"], {
    cwd,
  });
  expect([accepted.code, accepted.stdout]).toEqual([
    EXIT.unknown,
    expect.stringMatching(/0 of 2 tested, 2 skipped.*no write and no job/s),
  ]);
});

test("a program that never listens does not pass, and its routes are untested", async () => {
  const cwd = folderWith(`const app = { post() {} }; app.post("/likes", () => {});
    require("fs").writeFileSync("started", "1"); setInterval(() => {}, 1000);`);
  const { stdout, code } = await seedbed(["try", "--seeds", "1", "--base", "a", "-j", "1"], { cwd });
  expect(stdout).toMatch(/untested {2}POST \/likes.*next: no program opened a port/s);
  expect(code).toBe(EXIT.unknown);
});

test("a connection that is closed without a response is a failure, whatever was guessed", async () => {
  const cwd = folderWith(`require("http").createServer((request, response) => {
    if (request.method === "POST" && request.url.startsWith("/items/")) request.socket.destroy();
    else response.writeHead(404).end();
  }).listen(80); const app = { post() {} }; app.post("/items/:id", () => {});`);
  const { stdout, code } = await seedbed(["try", "server.js"], { cwd });
  expect([code, stdout]).toEqual([EXIT.failed, expect.stringMatching(/POST \/items\/\S+ fails without any fault/)]);
});
