/** What the servers with an HTTP interface refuse: at the start, and from clients. */
import { execFileSync } from "node:child_process";
import { createSocket } from "node:dgram";
import * as fs from "node:fs";
import * as https from "node:https";
import * as net from "node:net";
import * as path from "node:path";
import { text } from "node:stream/consumers";
import { expect, test } from "vitest";
import { statusOf } from "../http-status.ts";
import { Node, runServe, temporaryFolder } from "./servers.fixture.ts";
import { stablePort } from "../ports.ts";

/** Every name, modification time and content below a folder. */
function imageOf(folder: string): string[] {
  return ["", ...(fs.readdirSync(folder, { recursive: true }) as string[]).sort()].map((name) => {
    const [file, stats] = [path.join(folder, name), fs.lstatSync(path.join(folder, name))];
    // A running server touches its lock.
    if (path.basename(name).startsWith("lock.")) return name;
    return `${name} ${stats.mtimeMs} ${stats.isFile() ? fs.readFileSync(file, "hex") : ""}`;
  });
}

async function expectRefusal(node: Node, flags: Parameters<Node["words"]>[0], code: number, message: RegExp) {
  const before = imageOf(path.dirname(node.directory));
  const { exited, stderr } = runServe(node.words(flags));
  expect(await exited, stderr()).toBe(code);
  expect(stderr()).toMatch(/^seedbed: .*\n$/);
  expect(stderr()).toMatch(message);
  expect(imageOf(path.dirname(node.directory))).toEqual(before);
}

test("a server that cannot start says why in one line, and changes nothing on disk", async () => {
  const [[store], [balancer]] = [await Node.plan("crdt-store", 1), await Node.plan("balancer", 1)];
  await store.start();
  await expectRefusal(balancer, { "listen-http": store.httpPort }, 69, /TCP port \d+ .* in use/);
  await expectRefusal(balancer, { "listen-peer": store.peerPort }, 69, /UDP port \d+ .* in use/);
  await expectRefusal(balancer, { service: `web=${store.httpPort}` }, 69, /TCP port \d+ .* in use/);
  await expectRefusal(balancer, { join: "7200,,7201" }, 64, /--join: expected a port/);
  const elsewhere = { "listen-http": await stablePort(), "listen-peer": await stablePort() };
  await expectRefusal(store, elsewhere, 69, /in use|locked/);
  await store.stop("SIGTERM");
  await expectRefusal(store, elsewhere, 69, /belongs to/);
  const identity = path.join(store.directory, "seedbed.json");
  const sound = fs.readFileSync(identity, "utf8");
  fs.writeFileSync(identity, sound.slice(0, 20));
  await expectRefusal(store, {}, 69, /is damaged/);
  fs.writeFileSync(identity, JSON.stringify({ ...JSON.parse(sound), layout: 99 }));
  await expectRefusal(store, {}, 69, /newer version/);
  fs.writeFileSync(identity, sound);
  await store.start();
});

function sourcesOf(chunk: string): string[] {
  const { sources } = JSON.parse(fs.readFileSync(new URL(`${chunk}.map`), "utf8")) as { sources: string[] };
  return sources.map((source) => new URL(source, chunk).href);
}

test("a server loads neither the simulator nor tsx", async () => {
  const [[node], coverage] = [await Node.plan("balancer", 1), temporaryFolder()];
  await node.start([], { NODE_V8_COVERAGE: coverage });
  expect(await node.stop("SIGTERM")).toBe(0);
  const loaded = fs
    .readdirSync(coverage)
    .flatMap((name) => JSON.parse(fs.readFileSync(path.join(coverage, name), "utf8")).result)
    .map(({ url }) => url as string)
    .flatMap((url) => (url.includes("/dist/bundle/") ? sourcesOf(url) : url));
  expect(loaded.filter((url) => /\/tsx\/|\/dist\/(sim|run|scenarios|campaign|checkers)\//.test(url)).sort()).toEqual([
    expect.stringMatching(/dist\/sim\/arguments\.js$/),
    expect.stringMatching(/dist\/sim\/borrowing\.js$/),
    expect.stringMatching(/dist\/sim\/copies\.js$/),
    expect.stringMatching(/dist\/sim\/host\.js$/),
    expect.stringMatching(/dist\/sim\/suggest\.js$/),
    expect.stringMatching(/dist\/sim\/unknown-options\.js$/),
  ]);
});

test("malformed, oversized and slow requests are refused, while others are served", async () => {
  const [node] = await Node.plan("membership", 1);
  await node.start(["--allow-host=api.test"]);
  const named = (host: string) => statusOf(`http://127.0.0.1:${node.httpPort}/keys`, { host });
  expect([await named("page.test"), await named("API.test:80")]).toEqual([403, 200]);
  const raw = (request: string) => {
    const socket = net.connect(node.httpPort, "127.0.0.1");
    socket.write(request);
    return text(socket);
  };
  const post = (body: string, headers = `content-length: ${Buffer.byteLength(body)}`) =>
    raw(`POST /keys/k HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n${headers}\r\n\r\n${body}`);
  const slow = [raw(""), raw("GET /hea"), post("{", "content-length: 100")];
  const udp = createSocket("udp4");
  udp.send("not a message", node.peerPort, "127.0.0.1", () => udp.close());

  expect(await raw("nonsense\r\n\r\n")).toMatch(/^HTTP\/1.1 400/);
  expect(await post("{")).toMatch(/^HTTP\/1.1 400.*not JSON/s);
  expect(await post("", `x: ${"x".repeat(20_000)}`)).toMatch(/^HTTP\/1.1 431/);
  expect(await post("", "origin: http://localhost")).toMatch(/^HTTP\/1.1 403/);
  const change = (update: object) => node.ask("POST", "/keys/k", { updates: [{ field: "f", ...update }] });
  expect(await change({ kind: "assign", value: "x".repeat(1 << 20) })).toMatchObject({ status: 413 });
  expect(await change({ kind: "assign", value: "\ud800" })).toMatchObject({ status: 400 });
  expect(await change({ kind: "increment", amount: 2 ** 52 })).toMatchObject({ status: 400 });
  expect(await change({ kind: "enable", vaule: 1 })).toMatchObject({ error: expect.stringContaining("vaule") });
  for (const target of ["/keys/%ff", `/keys/${"k".repeat(257)}`, "/keys?prefx=a"])
    expect(await node.get(target), target).toMatchObject({ status: 400 });
  expect(await node.ask("DELETE", "/keys/k")).toMatchObject({ status: 405 });
  expect(await node.get("/keys")).toEqual({ status: 200, keys: [] });
  for (const answer of await Promise.all(slow)) expect(answer).toMatch(/^(HTTP\/1.1 408|$)/);
  expect(await node.get("/health")).toMatchObject({ node: node.name });
});

test("with a trusted authority, only its clients are served", async () => {
  const folder = temporaryFolder();
  const [own, foreign] = ["own", "foreign"].map((name) => {
    const [cert, key] = [path.join(folder, `${name}.crt`), path.join(folder, `${name}.key`)];
    const words = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=${name}`.split(" ");
    const files = ["-out", cert, "-keyout", key];
    execFileSync("openssl", [...words, "-addext", "subjectAltName=IP:127.0.0.1", ...files], { stdio: "pipe" });
    return { cert, key, pem: { cert: fs.readFileSync(cert), key: fs.readFileSync(key) } };
  });
  const [node] = await Node.plan("crdt-store", 1);
  await expectRefusal(node, { "cert-file": own.cert, "key-file": foreign.key }, 64, /is not the key of/);
  await node.start([`--cert-file=${own.cert}`, `--key-file=${own.key}`, `--trusted-ca-file=${own.cert}`]);
  const health = (pem: object) =>
    new Promise((resolve) => {
      const options = {
        host: "127.0.0.1",
        port: node.httpPort,
        path: "/health",
        ca: own.pem.cert,
        agent: false,
        ...pem,
      };
      https.get(options, (response) => resolve(response.resume().statusCode)).on("error", () => resolve("refused"));
    });
  expect([await health({}), await health(foreign.pem), await health(own.pem)]).toEqual(["refused", "refused", 200]);
  await expect(node.get("/health")).rejects.toThrow();
});
