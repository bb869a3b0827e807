import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { withDefaultTimeout } from "../../cli/try/files.ts";
import { linkOf } from "../../run/phases.ts";
import { EXIT } from "../../runtime/errors.ts";
import { seedbed, temporaryFolder } from "../cli/seedbed.ts";
import { blocksOf, readPage } from "../docs/pages.ts";

const notes = blocksOf(readPage("docs/guests.md")).find(({ info }) => info === "js server.js")!.text;

function folderWith(server: string): string {
  const folder = temporaryFolder();
  fs.writeFileSync(path.join(folder, "server.js"), server);
  return folder;
}

test("try finds that the service of guests.md forgets, explains it, and leaves a scenario that finds it again", async () => {
  const cwd = folderWith(notes);
  const found = await seedbed(["try", "server.js", "--durable", "--seeds", "20", "--base", "notes"], { cwd });
  expect(found.stdout).toContain("port 8080: HTTP\n  GET /   200\n  POST /  200  read back by GET /\n");
  expect(found.stdout).toMatch(/\d+ runs?: [12] failed\nmemory: no leak found in GET routes\n\n[\w-]+ fails: /);
  expect(found.code).toBe(EXIT.failed);
  const again = ["campaign", "server.scenario.mjs", "--seeds", "20", "--base", "notes", "--bail", "--no-shrink"];
  expect((await seedbed(again, { cwd })).code).toBe(EXIT.failed);
  fs.appendFileSync(path.join(cwd, "server.scenario.mjs"), "// mine\n");
  const refused = await seedbed(["try", "server.js", "--durable"], { cwd });
  expect(refused.stderr).toContain(
    "server.scenario.mjs already exists with different content, and try never overwrites files.",
  );
  expect(refused.code).toBe(EXIT.usage);
}, 600_000);

test("a program that does not start is an error that shows what it printed and what it missed", async () => {
  const settings = `if (!process.env.URL) { console.error("URL is not set"); process.exit(1); }`;
  const unset = await seedbed(["try", "server.js"], { cwd: folderWith(settings) });
  expect(unset.stderr).toContain("called process.exit(1) as soon as it had started.\nIt printed:\n  URL is not set\n");
  expect(unset.code).toBe(EXIT.usage);
  const alone = await seedbed(["try", "server.js"], { cwd: folderWith(`require("net").connect(6379, "127.0.0.1");`) });
  expect(alone.stderr).toContain("It could not connect to 127.0.0.1:6379.");
  expect(alone.code).toBe(EXIT.usage);
}, 600_000);

const PLAIN = `require("http").createServer((_, response) => response.end()).listen(80)`;

test("the name of the file need not be that of a variable", async () => {
  const cwd = temporaryFolder();
  fs.writeFileSync(path.join(cwd, "2fa.js"), PLAIN);
  expect((await seedbed(["try", "2fa.js", "--seeds", "1", "--base", "a"], { cwd })).code).toBe(EXIT.held);
});

test("the scenario draws the TCP timeout, and one without that setting is kept as it is", async () => {
  const cwd = folderWith(PLAIN);
  const file = path.join(cwd, "server.scenario.mjs");
  const command = ["try", "server.js", "--seeds", "1", "--base", "a"];
  expect((await seedbed(command, { cwd })).code).toBe(EXIT.held);
  const text = fs.readFileSync(file, "utf8");
  expect(text).toContain("max: 924_600_000");
  const network = new Function(`return ${/network: (.*?^ {2}\}\)),$/ms.exec(text)![1]}`)();
  for (const isSteady of [false, true]) {
    const settings = { latencyUs: 1_001, isSteady, userTimeoutUs: 7 };
    expect(network({ settings })).toEqual({ link: linkOf(settings as never), stream: { userTimeoutUs: 7 } });
  }
  const earlier = withDefaultTimeout(text);
  expect(earlier).not.toContain("userTimeoutUs");
  fs.writeFileSync(file, earlier);
  expect((await seedbed(command, { cwd })).code).toBe(EXIT.held);
  expect(fs.readFileSync(file, "utf8")).toBe(earlier);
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
  const { stdout, code } = await seedbed(["try", "server.js", "--seeds", "1", "--base", "a"], { cwd });
  expect(stdout).toContain("1 run: none failed");
  expect(stdout.match(/^memory.*/gm)?.sort()).toEqual([
    expect.stringMatching(/^memory may leak: each GET \/buffers retains about 1\d{3} bytes/),
    expect.stringMatching(/^memory may leak: each GET \/objects retains about \d{2,3} bytes/),
    "memory: not measured for GET /append: it failed, wrote files or was slow",
    "memory: not measured for GET /limited: it failed, wrote files or was slow",
  ]);
  expect(code).toBe(EXIT.held);
}, 600_000);

test("a crash that only the many requests of the measurement reach is named", async () => {
  const cwd = folderWith(`let n = 0; ${PLAIN}.on("request", () => { if (++n === 450) throw new Error("too many"); })`);
  const { stdout } = await seedbed(["try", "server.js", "--seeds", "1", "--base", "a"], { cwd });
  expect(stdout).toContain("the service crashed without any fault (Error: too many)\n");
});
