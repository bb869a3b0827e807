import { expect, test } from "vitest";
import { guest } from "../guest.ts";
import { projects, runScript } from "../project.fixture.ts";
import { simulate } from "../run.fixture.ts";

const project = projects();
const printedBy = async (text: string): Promise<readonly string[]> =>
  (await runScript(project({ "main.js": text }))).lines;
const linesOf = async (name: string): Promise<readonly string[]> =>
  (await simulate({ n1: guest(`../fixtures/${name}.mjs`) }, (control) => control.run(5_000_000))).lines;

test("datagrams reach a socket of the same host, with the address of the sender", async () => {
  expect(await linesOf("datagrams")).toEqual(["hello, 127.0.0.1 53", "closed"]);
});

test("compression without threads gives what Node gives", async () => {
  expect(await linesOf("compression")).toEqual(["true 6000", "brotli", "stream", "Z_DATA_ERROR"]);
});

test("a server ends a request that takes too long by the clock of its host", async () => {
  expect(await linesOf("slow-request")).toEqual(["in time", "HTTP/1.1 408 Request Timeout 5"]);
});

test("the limit for headers also applies to the second request of a connection", async () => {
  const lines = await printedBy(`const options = { headersTimeout: 100, connectionsCheckingInterval: 50 };
    require("http").createServer(options, (_, response) => response.end()).listen(80);
    let text = "";
    const socket = require("net").connect(80).on("data", (chunk) => (text += chunk));
    socket.on("end", () => console.log(text.match(/(?<=1.1 )\\d+/g).join()));
    socket.write("GET / HTTP/1.1\\r\\nHost: a\\r\\n\\r\\nGET / HTTP/1.1\\r\\n");`);
  expect(lines).toEqual(["200,408"]);
});

test("a reader with its own buffer gets nothing while it pauses, and then the rest", async () => {
  const lines = await printedBy(`const net = require("net"), buffer = Buffer.alloc(1);
    net.createServer((socket) => socket.end("abc")).listen(1);
    const callback = () => (console.log(String(buffer)), setTimeout(() => (console.log("on"), socket.resume()), 5), false);
    const socket = net.connect({ port: 1, onread: { buffer, callback } }).on("end", () => console.log("end"));`);
  expect(lines.join(" ")).toBe("a on b on c on end");
});

test.each([
  ['require("events").once(require("net").connect(0), "connect")', "ECONNREFUSED"],
  ['require("dns").promises.lookupService("192.0.2.1", 80)', "ENOTFOUND"],
  ['require("dns").promises.resolveAny("n1").then(([{ type, address }]) => type + address)', "A10.14.0.1"],
])("`%s` gives %s", async (call, expected) => {
  expect(await printedBy(`${call}.catch(({ code }) => code).then(console.log)`)).toEqual([expected]);
});
