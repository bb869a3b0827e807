/** etcd as a guest, for users' services. scenarios/guests/packages.long.test.ts runs `guest-etcd`. */
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { EXIT } from "../../runtime/command/errors.ts";
import { seedbed, temporaryFolder } from "../cli/seedbed.ts";
import { blocksOf, readPage, repository } from "../docs/pages.ts";

function projectWith(files: readonly (readonly [name: string, text: string])[]): string {
  const folder = temporaryFolder();
  fs.symlinkSync(path.join(repository, "node_modules"), path.join(folder, "node_modules"));
  for (const [name, text] of files) fs.writeFileSync(path.join(folder, name), text);
  return folder;
}

test("the campaign of guests-etcd.md finds the lost update", async () => {
  const page = readPage("docs/servers/guests-etcd.md");
  const cwd = projectWith(blocksOf(page).map(({ info, text }) => [info.slice(3), text]));
  const words = /npx seedbed (campaign [^`]*)/.exec(page)![1]!.split(" ");
  const { code, stdout, stderr } = await seedbed([...words, "--base", "guide", "--bail", "--no-shrink", "-j", "1"], {
    cwd,
  });
  expect(stderr + stdout).toMatch(/FAIL .*\n +linearizable\n/);
  expect(code).toBe(EXIT.failed);
});

const NOTES = `
const { Etcd3 } = require("etcd3");
const [writer, reader] = ["http://localhost:2379", "https://etcd.example.com:2379"].map((hosts) => new Etcd3({ hosts }));
require("node:http").createServer(async (request, response) => {
  try {
    if (request.method === "GET") return response.end((await reader.get("note").string()) ?? "");
    await writer.put("note").value(Buffer.concat(await request.toArray()));
    response.end("saved");
  } catch {
    response.writeHead(503).end();
  }
}).listen(8080);`;

test("try provides one etcd for all addresses of a service, with and without TLS", async () => {
  const cwd = projectWith([["server.js", NOTES]]);
  const { code, stdout } = await seedbed(["try", "server.js", "--seeds", "1", "--base", "etcd", "-j", "1"], { cwd });
  expect(stdout.match(/simulated etcd at .*/g)).toEqual(["simulated etcd at etcd.example.com:2379, localhost:2379"]);
  expect(stdout).toContain("POST /  200  read back by GET /");
  expect(stdout).toMatch(/1 run: none failed.*not covered: etcd\S*: its data \(etcd\)/s);
  expect(code, stdout).toBe(EXIT.unknown);
});
