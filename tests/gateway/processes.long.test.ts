/** Two processes of `seedbed serve gateway` between real clients and real functions, on both kinds of etcd. */
import { execFile } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as https from "node:https";
import { promisify } from "node:util";
import { CloudEvent, emitterFor, HTTP, httpTransport, Mode } from "cloudevents";
import { expect, onTestFinished, test } from "vitest";
import { main, seedbed } from "../cli/seedbed.ts";
import { CALM, serversOf } from "../etcd/served.ts";
import { ETCD } from "../etcd/servers.ts";
import { runNode, SOON, serving, temporaryFolder } from "../serve/servers.fixture.ts";
import { Client, Functions, idsOf } from "./clients.ts";
import { stablePort } from "../ports.ts";

async function startProcess(etcd: string) {
  const [events, config] = [await stablePort(), await stablePort()];
  const flags = {
    etcd,
    "listen-events": events,
    "listen-config": config,
    "max-stale": "60s",
    "function-timeout": "60s",
    "drain-timeout": "60s",
    "etcd-timeout": "20s",
    concurrency: 2,
  };
  const running = runNode([
    ...main(),
    "serve",
    "gateway",
    ...Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`),
  ]);
  await serving(running);
  const client = new Client({ eventsUrl: `http://127.0.0.1:${events}`, configUrl: `http://127.0.0.1:${config}` });
  const status = () => client.ask("GET", "status");
  await expect.poll(status, SOON).toMatchObject({ state: "serving" });
  return { ...running, client, status };
}

async function curl(url: string, headers: readonly string[], data: string): Promise<string> {
  const words = [
    "-sS",
    "--noproxy",
    "*",
    "-w",
    " %{http_code}",
    url,
    ...headers.flatMap((line) => ["-H", line]),
    "-d",
    data,
  ];
  return (await promisify(execFile)("curl", words)).stdout;
}

test.each([
  ["seedbed serve etcd", undefined],
  ["etcd", ETCD],
])("events of the SDK and of curl reach functions through two gateways on %s", async (_name, command) => {
  const [member] = await serversOf(command).found(1, CALM);
  const functions = await Functions.start();
  functions.handlers["greet"] = (response, { headers, body }) => {
    const event = HTTP.toEvent({ headers, body: body.toString() }) as CloudEvent<{ name: string }>;
    response.writeHead(201).end(`${event.id} ${event.data!.name} ${headers["gateway-params"]}`);
  };
  const [a, b] = await Promise.all([startProcess(member.url), startProcess(member.url)]);
  const caughtUp = async (revision: number): Promise<void> => {
    for (const { status } of [a, b])
      await expect.poll(async () => (await status()).revision, SOON).toBeGreaterThanOrEqual(revision);
  };
  await a.client.createSpace("shop", functions, ["greet", "audit"]);
  await b.client.createSpace("other", functions, ["stranger"]);
  await b.client.subscribe("other", "stranger", { path: "/*all" });
  await a.client.subscribe("shop", "greet", { type: "sync", path: "/teams/:team" });
  const audit = await b.client.subscribe("shop", "audit", { path: "/*all" });
  await caughtUp(audit.revision);

  const sent: string[] = [];
  const nextId = (): string => `event-${sent.push(`event-${sent.length + 1}`)}`;
  for (const { client } of [a, b]) {
    const url = `${client.urls.eventsUrl}/shop/teams/sales`;
    const answer = (): string => `${sent.at(-1)} Ada team=sales`;
    const attributes = () => ({ specversion: "1.0", id: nextId(), source: "/test", type: "t" });
    const data = { name: "Ada" };
    for (const mode of [Mode.BINARY, Mode.STRUCTURED]) {
      const response = await emitterFor(httpTransport(url), { mode })(new CloudEvent({ ...attributes(), data }));
      expect(response).toMatchObject({ body: answer(), headers: { "gateway-deliveries": "2" } });
    }
    const lines = Object.entries(attributes()).map(([name, value]) => `ce-${name}: ${value}`);
    expect(await curl(url, [...lines, "content-type: application/json"], JSON.stringify(data))).toBe(`${answer()} 201`);
    const structured = ["content-type: application/cloudevents+json"];
    expect(await curl(url, structured, JSON.stringify({ ...attributes(), data }))).toBe(`${answer()} 201`);
    expect(await curl(`${client.urls.eventsUrl}/shop`, structured, JSON.stringify(attributes()))).toBe(" 202");
  }
  await expect.poll(() => idsOf(functions.of("audit")), SOON).toEqual([...sent].sort());

  // Both follow a change that is made after etcd was killed.
  await member.kill();
  await member.start().healthy();
  const removal = `spaces/shop/subscriptions/${audit.id}`;
  await expect.poll(() => a.client.ask("GET", removal), SOON).toMatchObject({ status: 200 });
  await caughtUp((await a.client.ask("DELETE", removal)).revision);
  for (const { client } of [a, b])
    expect(await client.emit("/shop", "unheard")).toMatchObject({ status: 202, deliveries: "0" });
  expect(await a.client.ask("GET", "cache")).toEqual(await b.client.ask("GET", "cache"));

  // SIGTERM, with two deliveries running and three waiting.
  await caughtUp((await a.client.subscribe("shop", "audit")).revision);
  const release = functions.hold("audit");
  for (let i = 0; i < 5; i++) expect((await b.client.emit("/shop", nextId())).status).toBe(202);
  b.child.kill("SIGTERM");
  await expect.poll(b.status, SOON).toMatchObject({ state: "draining", deliveries: { pending: 5 } });
  expect(await b.client.emit("/shop", "late")).toMatchObject({ status: 503, deliveries: null });
  release();
  expect(await b.exited).toBe(0);
  expect(JSON.parse(b.stderr().trimEnd().split("\n").at(-1)!)).toMatchObject({
    message: "stopped",
    details: { events: { accepted: 11, refused: 1 }, deliveries: { total: 14, delivered: 14 } },
  });
  expect(idsOf(functions.of("audit"))).toEqual(sent.sort());
  expect([functions.of("greet").length, functions.of("stranger").length]).toEqual([8, 0]);
});

test("both ports serve HTTPS, and a function may have an https URL", async () => {
  const run = async (program: string, words: string) => (await promisify(execFile)(program, words.split(" "))).stdout;
  const folder = temporaryFolder();
  const [cert, key] = [`${folder}/own.crt`, `${folder}/own.key`];
  const subject = "-subj /CN=test -addext subjectAltName=IP:127.0.0.1";
  await run("openssl", `req -x509 -newkey ed25519 -nodes -days 1 ${subject} -out ${cert} -keyout ${key}`);
  const [member] = await serversOf(ETCD).found(1);
  const [events, config, port] = [await stablePort(), await stablePort(), await stablePort()];
  const pem = { cert: fs.readFileSync(cert), key: fs.readFileSync(key) };
  const server = https.createServer(pem, (_request, response) => response.end("secure")).listen(port, "127.0.0.1");
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, "listening");
  const flags = `--etcd ${member.url} --listen-events ${events} --listen-config ${config} --cert-file ${cert} --key-file ${key}`;
  await serving(runNode([...main(), "serve", "gateway", ...flags.split(" ")], { NODE_EXTRA_CA_CERTS: cert }));
  const ask = (words: string) =>
    run("curl", `-sS --fail-with-body --noproxy * --cacert ${cert} https://127.0.0.1:${words}`);
  await expect.poll(() => ask(`${config}/health`), SOON).toContain("ok");
  for (const [path, record] of [
    ["", { name: "s" }],
    ["/s/eventtypes", { name: "http.request" }],
    ["/s/functions", { functionId: "f", url: `https://127.0.0.1:${port}` }],
    ["/s/subscriptions", { type: "sync", eventType: "http.request", functionId: "f", method: "GET" }],
  ])
    await ask(`${config}/v1/spaces${path} -d ${JSON.stringify(record)}`);
  await expect.poll(() => ask(`${events}/s`), SOON).toBe("secure");
});

test("a malformed flag exits with 64, and a port in use with 69", async () => {
  const wrong = await seedbed(["serve", "gateway", "--backlog", "0"]);
  expect(wrong).toMatchObject({ code: 64, stderr: expect.stringContaining("--backlog: expected from 1") });
  const taken = await Functions.start();
  const flags = [
    "--etcd",
    taken.url,
    "--listen-events",
    `${await stablePort()}`,
    "--listen-config",
    new URL(taken.url).port,
  ];
  const refused = await seedbed(["serve", "gateway", ...flags]);
  expect(refused).toMatchObject({ code: 69, stderr: expect.stringContaining("already in use") });
});
