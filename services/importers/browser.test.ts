import { once } from "node:events";
import * as http from "node:http";
import * as net from "node:net";
import fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import { flowsText, parseFlows } from "../flows/file.ts";
import { fieldsOfMultipart, multipartOf } from "../flows/form.ts";
import { Session } from "../flows/session.ts";
import { harFlows } from "./har.ts";
import { RecordingProxy } from "./proxy.ts";
import { clickedFlows } from "./recorded.ts";
import { FORM } from "./requests.ts";

function exchange(request, text = "", headers = {}, set = {}) {
  const [method, target, body = ""] = request.split(" ");
  const all = Object.entries({ "content-type": /^[[{]/.test(body) ? "text/plain" : FORM, ...headers });
  return { method, target, body, headers: all, status: 200, response: { headers: Object.entries(set), text } };
}

const stepsOf = (exchanges) => parseFlows(flowsText(clickedFlows(exchanges, "app", "test").flows), "file")[0].steps;

/** Given the responses of a second run, the flow of the first must send the requests of the second. */
function expectReplay(first, second) {
  const steps = stepsOf(first);
  let session = new Session(1);
  for (const [i, { target, body, response }] of second.entries()) {
    expect(session.requestOf(steps[i])).toMatchObject({ path: target, ...(body && { body }) });
    session = session.after(steps[i], { status: 200, ...response });
  }
}

test.each([
  (token) => `<meta content="${token.replaceAll("+", "&#43;")}" name=t>`,
  (token) => `<script>use( "${token.replaceAll("/", "\\/")}" )</script>`,
  (token) => `push([1,"{\\"t\\":\\"${token}\\"}"])`,
  (token) => `<p data-page="{&quot;t&quot;:&quot;${token}&quot;}">`,
  (token) => `<a href="/x?a=1&amp;t=${encodeURIComponent(token)}">`,
  (token) =>
    `<form action=/b><input type=hidden name=t value=x1></form><form action=/a><input type=hidden name=t value=${token}>`,
])("a token is found whatever its escapes (%#)", (page) => {
  const run = (token) => [exchange("GET /", page(token)), exchange(`POST /a t=${encodeURIComponent(token)}`)];
  const token = fc.base64String({ minLength: 24, maxLength: 60 }).map((text) => `${text[0]}7${text.slice(2)}`);
  fc.assert(
    fc.property(token, token, (x, y) => expectReplay(run(x), run(y))),
    { seed: 1, numRuns: 15 },
  );
});

test.each([
  ['<a href="/notes/N">', "/notes/N/rate stars=3&user_id=3"],
  ['<li data-id="1">Tea</li><li data-id="N">Milk</li>', '/a {"id":N,"count":3}'],
  ['1:["$","li",null,{"id":N,"title":"Milk"}]', "/ [N]"],
  ['<select name="tag"><option value="N">Milk</option>', "/a tag=N&x%5B%5D=3&y=3&x%5B%5D=3"],
  ['<a href="/milk-N">', "/milk-N next=%2Fmilk-N"],
  ['2:"boundN7xQ"', "/a 1=%22boundN7xQ%22"],
  ['use("tokenN\\"7\\\\")', "/a t=tokenN%227%5C"],
  ['{"lock_version":N}', '/a {"lock_version":N}'],
])("the id in %s is linked, and equal numbers are not", (page, request) => {
  const run = (id) => [
    exchange("POST /new title=Milk", page.replace("N", id)),
    exchange(`POST ${request.replaceAll("N", id)}`),
  ];
  expectReplay(run(3), run(41));
});

test("a seeded row with a random id is found in any order", () => {
  const run = (id, order) => {
    const rows = [
      { id, name: "Tea" },
      { id: `9${id}`, name: "Milk" },
    ];
    return [exchange("GET /", JSON.stringify(order.map((i) => rows[i]))), exchange(`DELETE /a/${id}`)];
  };
  expectReplay(run("a1b2c3d4e5", [0, 1]), run("f6a7b8c9d0", [1, 0]));
});

test("operations behind one URL are routes, and a constant cookie joins no users", () => {
  const steps = stepsOf([
    ...[1, 2].map(() => exchange("GET /", "", {}, { "set-cookie": "lang=en" })),
    ...[1, 2].map((n) => exchange('POST /rpc {"method":"a.b"}', "", { cookie: "lang=en" }, { "set-cookie": `s=${n}` })),
    exchange("POST /a/7 []", "", { cookie: "lang=en; s=1", "next-action": "7f".repeat(21) }),
  ]);
  expect(steps.slice(3).map(({ route, as }) => [route, as])).toEqual([
    ["POST /rpc method=a.b", "client2"],
    ["POST /a/:id action=7f7f7f7f", undefined],
  ]);
});

test("a HAR file is linked to its pages, and keeps none of their secrets", () => {
  const entries = [
    {
      request: { method: "GET", url: "http://a/" },
      response: { status: 200, content: { text: 'use("hunter","q1w2e3r4t5y6")' } },
    },
    { request: { method: "POST", url: "http://a/?token=q1w2e3r4t5y6" }, response: { status: 200 } },
  ];
  const text = flowsText(harFlows({ log: { entries } }, "a", "a").flows);
  expect(text).toMatch(/"format": 3.*token=\{\{step.captures.token\}\}/s);
  expect(text).not.toMatch(/hunter|q1w2/);
});

test("a multipart form reads back in its order", () => {
  const file = fc
    .uint8Array()
    .map((bytes) => ({ filename: "é", type: "a/b", base64: Buffer.from(bytes).toString("base64") }));
  const field = fc.tuple(
    fc.constantFrom("0", "a[]"),
    fc.oneof(file, fc.string({ unit: fc.constantFrom("\r\n", "--", "é", "a") })),
  );
  const form = fc.array(field.map(([name, value]) => ({ [name]: value })));
  fc.assert(
    fc.property(form, (body) => void expect(fieldsOfMultipart(multipartOf(body))).toEqual(body)),
    { seed: 1 },
  );
});

test("the proxy passes on what it cannot record, and reports it", async () => {
  const server = http.createServer((request, response) =>
    request.url === "/dead" ? response.destroy() : request.pipe(response),
  );
  server.on("upgrade", (_, socket) =>
    socket.pipe(socket).write("HTTP/1.1 101 OK\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n"),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  const proxy = new RecordingProxy({
    target: { port: 80, connect: async () => net.connect(server.address().port, "127.0.0.1") },
  });
  onTestFinished(() => proxy.close().then(() => void server.close()));
  const url = await proxy.listen();
  const echo = await fetch(`${url}/big`, { method: "POST", body: "http://localhost:80 ".repeat(20_000) });
  expect(new Set((await echo.text()).trim().split(" "))).toEqual(new Set([url]));
  expect((await fetch(`${url}/dead`)).status).toBe(502);
  const [, socket] = await once(http.get(url, { headers: { connection: "upgrade", upgrade: "websocket" } }), "upgrade");
  expect(String(await once(socket.end("ping"), "data"))).toBe("ping");
  const notices = [...proxy.omissions.lines, ...clickedFlows(proxy.exchanges, "", "").notices];
  expect(notices.join()).toMatch(/no response: GET \/dead.*WebSocket.*large body: POST \/big/);
});

test.each(["http://app/list", "/list", "%2Flist"])(
  "a page that puts its Referer into a form as %s keeps it",
  (back) => {
    const page = `<form action=/a><input type=hidden name=back value="${back}"><input type=hidden name=v value=7>`;
    const [read] = stepsOf([exchange("GET /new", page, { referer: "http://app/list" }), exchange("POST /a v=7")]);
    expect(read.headers.referer).toMatch(/\/list$/);
  },
);
