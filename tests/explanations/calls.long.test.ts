/** Explanations of unmodified Node programs: their source positions, and calls that hang or time out. */
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { writeStory } from "../../cli/story-file.ts";
import { projects } from "../../runtime/guests/project.fixture.ts";
import { set } from "../../workloads/index.ts";
import { call, explained, explainedInput } from "./small.fixture.ts";
import { primary } from "./subjects.fixture.ts";

const project = projects();
const serverOf = (reply: string) =>
  project({
    "main.js": `require("http").createServer((request, response) => { ${reply} }).listen(80);`,
  });
const setOf = (server: string, files) => set({ servers: { a: server }, participant: project(files), participants: 1 });
const FORGETFUL =
  'require("net").createServer((it) => it.on("error", () => {}).on("data", () => it.write("[]"))).listen(7000);';

test("a write on a connecting socket has its caller in another file, and the story is escaped", async () => {
  const subject = setOf(project({ "main.js": FORGETFUL }), {
    "client.js": `const { call } = require("./wire.js");
      exports.add = async (add) => void (await call({ add, by: "\u009b\u202e" }), console.log("\u009b\u202e"));
      exports.read = () => call({});`,
    "wire.js": `exports.call = (request) => new Promise((resolve) => {
      const socket = require("net").connect(7000, "a").on("data", (chunk) => resolve(JSON.parse(chunk)));
      socket.write(JSON.stringify(request));
    });`,
  });
  const { story, follow, recording } = await explained(subject, [call("add", "e70")]);
  const sent = story.find(({ text }) => /^c1 sends .*e70/.test(text));
  expect(sent.step.source).toBe("client.js:2");
  expect(follow).toBe("e70");

  const repro = project({ "repro.json": "" });
  writeStory(recording, repro, "show");
  const file = fs.readFileSync(path.join(path.dirname(repro), "repro.story.txt"), "utf8");
  expect(file).toContain("\\u009b\\u202e");
  expect(file).not.toMatch(/[\u009b\u202e]/);
});

test("a package that wraps a driver is named, although the driver writes later from its own queue", async () => {
  const subject = setOf(project({ "main.js": FORGETFUL }), {
    "main.js": 'exports.add = require("wrapper").save; exports.read = () => [];',
    "node_modules/wrapper/index.js": `const driver = require("driver");
      exports.save = async function save(item) { await null; await driver.send(item); };`,
    "node_modules/driver/index.js": `const socket = require("net").connect(7000, "a").resume();
      const later = (hops, task) => hops === 0 ? task() : setImmediate(() => later(hops - 1, task));
      exports.send = (item) => new Promise((done) => later(8, function flush() { socket.write(item, done); }));`,
  });
  const { story } = await explained(subject, [call("add", "e70", 100_000)]);
  const { calls } = story.find(({ text }) => text.startsWith("c1 sends e70")).step;
  expect(calls.join(" < ")).toMatch(/^flush \(driver\/.* < .*save \(wrapper\//);
});

test("a call that times out without a fault is a step, with its error, its silence and its client's last request", async () => {
  const subject = setOf(serverOf('response.end("ok")'), {
    "main.js": `const [http, items] = [require("http"), []];
      exports.read = () => items;
      exports.add = async (item) => {
        if (item === "e71") return new Promise((_, reject) => setTimeout(() => reject(new Error("acquire timed out")), 400));
        await new Promise((done) => http.get("http://a/" + item, done));
        items.push(item);
      };`,
  });
  const { text, follow } = await explained(subject, [call("add", "e70"), call("add", "e71", 100_000)]);
  expect(text).toMatch(/GET \/e70 -> 200 ok <- last request on its connection\n.*c1 calls add\("e71"\)/s);
  expect(text).toMatch(/c1 gets an error from add\("e71"\): .*acquire timed out <- violation/);
  expect(text).toMatch(/c1 sends nothing between [\d.]+ ms and the error at/);
  expect(follow).toBe("op2");
});

test("a call that hangs has the request that got no reply, and the connections around it", async () => {
  const server = serverOf('request.url === "/info" ? request.socket.resetAndDestroy() : response.end("ok")');
  const subject = setOf(server, {
    "main.js": `const get = (url) => new Promise((done) => require("http").get("http://a/" + url, { agent: false }, (it) => it.resume().on("end", done)).on("error", done));
      exports.read = () => [];
      exports.add = async () => {
        for (let i = 0; i < 30; i++) await get(i === 15 ? "info" : "lookup" + "x".repeat(i));
        await new Promise(() => {});
      };`,
  });
  const { text, follow } = await explained(subject, [call("add", "e70")]);
  expect(text).toMatch(/c1 calls add\("e70"\).*c1 to a: GET \/info -> no reply\n.*ECONNRESET.*c1 connects to a:80/s);
  // The server's last message is a reply, which has no step of its own.
  expect(text).toContain("a: has sent nothing since 375.000 ms");
  expect(follow).toBe("op1");
});

test("for a stale read, the suggested word is the written value that the read returned", async () => {
  const input = JSON.parse(fs.readFileSync(new URL("inputs/http-copy-times-out.json", import.meta.url), "utf8"));
  expect((await explainedInput((await primary()).scenario, input)).follow).toBe("v1");
});
