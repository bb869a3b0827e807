/** The events API, on real etcd. */
import { expect, onTestFinished, test, vi } from "vitest";
import { statusOf } from "../http-status.ts";
import { SOON } from "../serve/servers.fixture.ts";
import { Functions, idsOf } from "./clients.ts";
import { useEtcd } from "./instances.ts";

const setUp = useEtcd();
const dataOf = ({ body }: { body: Buffer }) => JSON.parse(body.toString()).data;

test("a synchronous function's response is relayed, and a failed call is not repeated", async () => {
  const { client, gateway, functions } = await setUp({ maxBodyBytes: 100, functionTimeoutMs: 2_000 });
  await client.subscribe("s", "f", { type: "sync", path: "/:id/*rest" });
  const headers = { "content-type": "text/x-own", "set-cookie": ["a=1", "b=2"], "gateway-deliveries": "9" };
  const hop = { connection: "keep-alive, X-Hop", "x-hop": "1" };
  functions.handlers["f"] = (response) => response.writeHead(418, { ...headers, ...hop }).end("tea");
  const answer = await client.emit("/s/a%20b/c/d?q", "1", { "ce-trace": "x", authorization: "secret" });
  expect(answer).toMatchObject({ status: 418, text: "tea", deliveries: "1" });
  expect([answer.headers.get("content-type"), answer.headers.getSetCookie()]).toEqual(["text/x-own", ["a=1", "b=2"]]);
  expect(functions.calls[0].headers).toMatchObject({ "ce-trace": "x", "gateway-params": "id=a%20b&rest=c%2Fd" });
  expect([answer.headers.get("x-hop"), answer.headers.get("vary")]).toEqual([null, "origin"]);
  expect(functions.calls[0].headers.authorization).toBeUndefined();
  const failures = [
    [502, (response) => response.destroy()],
    [502, (response) => response.write("half", () => response.destroy())],
    [502, (response) => response.end("x".repeat(101))],
    [504, () => undefined],
  ] as const;
  for (const [status, handler] of failures) {
    functions.handlers["f"] = handler;
    expect(await client.emit("/s/x", "2")).toMatchObject({ status, deliveries: "1" });
  }
  expect(await client.emit("/s/x", "3", {}, "x".repeat(101))).toMatchObject({ status: 413, deliveries: null });
  expect((await client.emit("/s/%ff", "4")).status).toBe(400);
  expect((await client.emit("/none", "5")).status).toBe(404);
  expect((await client.emit("/s/x", "6", { "ce-type": "u" })).text).toContain("type:");
  expect((await client.emit("/s/x", "7", { "gateway-space": "s" })).status).toBe(400);
  expect(functions.calls.length).toBe(5);
  expect(gateway.status()).toMatchObject({
    events: { accepted: 5, refused: 5 },
    deliveries: { delivered: 1, failed: 4 },
  });
});

test("only an event that its authorizer allows is delivered", async () => {
  const { client, gateway, functions } = await setUp();
  await client.ask("PUT", "spaces/s/eventtypes/t", { name: "t", authorizerId: "g" });
  await client.subscribe("s", "f");
  functions.handlers["g"] = (response, { headers }) => response.writeHead(Number(headers.authorization)).end();
  for (const [authorization, status] of Object.entries({ 204: 202, 302: 502, 401: 403, 403: 403, 500: 502 }))
    expect((await client.emit("/s", authorization, { authorization })).status).toBe(status);
  await expect.poll(gateway.status, SOON).toMatchObject({ deliveries: { total: 1, delivered: 1 } });
  expect(idsOf(functions.of("f"))).toEqual(["204"]);
});

test("a full backlog refuses a whole event, and a removed subscription loses its waiting deliveries", async () => {
  const { client, gateway, functions } = await setUp({ backlog: 3, concurrency: 1 });
  const { id } = await client.subscribe("s", "f");
  await client.subscribe("s", "f", { path: "/two" });
  await client.subscribe("s", "g", { path: "/two" });
  const release = functions.hold("f");
  const statuses = [];
  for (const [i, path] of ["/s", "/s", "/s/two", "/s", "/s"].entries())
    statuses.push((await client.emit(path, `${i}`)).status);
  expect(statuses).toEqual([202, 202, 429, 202, 429]);
  const { revision } = await client.ask("DELETE", `spaces/s/subscriptions/${id}`);
  await expect.poll(gateway.status, SOON).toMatchObject({ revision });
  release();
  await expect.poll(gateway.status, SOON).toMatchObject({ deliveries: { total: 3, delivered: 1, dropped: 2 } });
  expect(idsOf(functions.calls)).toEqual(["0"]);
});

test("a drain that runs out of time accounts for every delivery", async () => {
  const { client, gateway, functions } = await setUp({ concurrency: 1, drainTimeoutMs: 50 });
  await client.subscribe("s", "f");
  functions.hold("f");
  for (const id of "abc") await client.emit("/s", id);
  expect((await gateway.close()).deliveries).toEqual({ total: 3, pending: 0, delivered: 0, failed: 1, dropped: 2 });
});

test("system events report each step, and cause no further ones", async () => {
  const { client, gateway, functions } = await setUp();
  const { id: subscriptionId } = await client.subscribe("s", "f");
  for (const step of ["event.received", "function.invoking", "function.invoked", "function.invocationFailed"])
    await client.subscribe("s", "g", { eventType: `eventgateway.${step}` });
  functions.handlers["f"] = (response, { headers }) => response.writeHead(Number(headers["ce-id"])).end("result");
  for (const id of ["200", "500"]) await client.emit("/s", id);
  await expect.poll(gateway.status, SOON).toMatchObject({ systemDeliveries: { total: 6, delivered: 6 } });
  const reports = (step: string) =>
    functions
      .of("g")
      .filter(({ body }) => body.includes(`.${step}"`))
      .map(dataOf);
  expect(reports("invoked")).toMatchObject([
    { event: { id: "200" }, subscriptionId, result: { status: 200, body: "result" } },
  ]);
  expect(reports("invocationFailed")).toMatchObject([{ event: { id: "500" }, functionId: "f", error: "status 500" }]);
  expect([reports("received").length, reports("invoking").length]).toEqual([2, 2]);
});

test("a plain request becomes an event if the space has the type for it", async () => {
  const { client, functions } = await setUp();
  const init = { method: "PUT", body: Uint8Array.of(255) };
  expect(await client.send("/s/x?a=1", init)).toMatchObject({
    status: 400,
    text: expect.stringContaining("ce-specversion"),
  });
  await client.create("spaces/s/eventtypes", { name: "http.request" });
  await client.subscribe("s", "f", { type: "sync", eventType: "http.request", method: "PUT", path: "/x" });
  expect((await client.send("/s/x?a=1", init)).status).toBe(200);
  expect(functions.calls.map(dataOf)).toMatchObject([{ method: "PUT", path: "/x", query: "a=1", bodyBase64: "/w==" }]);
});

test("a web page needs a CORS rule", async () => {
  const { client, gateway } = await setUp();
  const origin = "https://example.com";
  expect((await client.emit("/s/x", "1", { origin })).status).toBe(403);
  await client.create("spaces/s/cors", {
    path: "/:any",
    allowedOrigins: [origin],
    allowedHeaders: ["X-Own"],
    allowCredentials: true,
  });
  const asked = { "access-control-request-method": "POST", "access-control-request-headers": "ce-id,x-own,x-other" };
  const preflight = await client.send("/s/x", { method: "OPTIONS", headers: { origin, ...asked } });
  expect(Object.fromEntries(preflight.headers)).toMatchObject({
    "access-control-allow-origin": origin,
    "access-control-allow-credentials": "true",
    "access-control-allow-headers": "ce-id, x-own",
  });
  expect((await client.emit("/s/x", "2", { origin })).headers.get("access-control-allow-origin")).toBe(origin);
  expect((await client.emit("/s/x", "3", { origin: "https://example.org" })).status).toBe(403);
  expect((await client.emit("/s", "4", { origin })).status).toBe(403);
  const large = await client.emit("/s/x", "5", { origin }, "x".repeat(2 ** 20 + 1));
  expect([large.status, large.headers.get("access-control-allow-origin")]).toEqual([413, origin]);
  expect([preflight.status, gateway.status().events.accepted]).toEqual([204, 1]);
});

test("a page's image needs a CORS rule too, and neither port serves an unknown name", async () => {
  const { client, gateway, functions } = await setUp({ allowedHosts: ["api.test"] });
  await client.create("spaces/s/eventtypes", { name: "http.request" });
  await client.subscribe("s", "f", { type: "sync", eventType: "http.request", method: "GET" });
  const [events, config] = [`${gateway.eventsUrl}/s`, `${gateway.configUrl}/v1/cache`];
  const image = { "sec-fetch-site": "cross-site", referer: "https://page.test/a" };
  for (const url of [events, config])
    expect([await statusOf(url, image), await statusOf(url, { host: "page.test" })]).toEqual([403, 403]);
  expect(functions.calls).toEqual([]);
  await client.create("spaces/s/cors", { method: "GET", path: "/", allowedOrigins: ["https://page.test"] });
  expect([await statusOf(events, image), await statusOf(events, { ...image, referer: "" })]).toEqual([200, 403]);
  for (const url of [events, config]) expect(await statusOf(url, { host: "api.test:80" })).toBe(200);
});

test("etcd is reached directly, whatever proxy the environment names", async () => {
  const proxy = await Functions.start();
  onTestFinished(() => void vi.unstubAllEnvs());
  for (const [name, value] of Object.entries({ grpc_proxy: proxy.url, no_grpc_proxy: "none.test" }))
    vi.stubEnv(name, value);
  expect((await setUp()).gateway.status().state).toBe("serving");
});
