import * as fs from "node:fs";
import * as path from "node:path";
import fc from "fast-check";
import { expect, test } from "vitest";
import { temporaryFolder } from "../../tests/cli/seedbed.ts";
import { callRoute, hasEffectByDefault } from "./call.ts";
import { describedResponse } from "./described.ts";
import { readRecorded, recordedResponse, recordedText } from "./recorded.ts";
import { responderOf } from "./responder.ts";
import { parseRequest } from "./wire.ts";

const asked = (method, path, body = null) => ({ method, host: "pay.example", path, query: {}, headers: {}, body });
const ID = "ch_3Nx7Qa2eZvKYlo2C";
const CALLS = [
  { request: "POST pay.example/charges", sent: { card: "bad" }, status: 402, body: { error: "declined" } },
  { request: "POST pay.example/charges", sent: { card: "good" }, body: { id: ID, url: `/charges/${ID}` } },
  { request: "GET pay.example/orders/7", body: { id: 7, amount: 7 } },
];

test("a recorded response is chosen by the request, and gets new ids", () => {
  expect(recordedResponse(CALLS, asked("POST", "/charges", { card: "bad" }), 1).status).toBe(402);
  expect(recordedResponse(CALLS, asked("POST", "/charges", { card: "other" }), 12).body).toEqual({
    id: "ch_3Nx7Qa2eZv000012",
    url: "/charges/ch_3Nx7Qa2eZv000012",
  });
  expect(recordedResponse(CALLS, asked("GET", "/orders/9"), 1).body).toEqual({ id: 9, amount: 7 });
  expect(recordedResponse(CALLS, asked("GET", "/refunds/7"), 1)).toBeUndefined();
});

test("a file of responses is read back, and a mistake has its place", () => {
  const file = path.join(temporaryFolder(), "a.outside.json");
  const read = (text) => {
    fs.writeFileSync(file, text);
    return readRecorded(file);
  };
  expect(read(recordedText(CALLS))).toEqual(CALLS);
  expect(() => read(recordedText([{ request: "/charges" }]))).toThrow("calls[0].request: expected a call such as");
  expect(() => read('{ "format": 2 }')).toThrow("needs a newer version");
  expect(() => read("{\n,")).toThrow("line 2");
});

test("routes have no ids, and logins have no effect", () => {
  expect(callRoute(asked("POST", `/v1/charges/${ID}/refunds`))).toBe("POST pay.example/v1/charges/*/refunds");
  expect(["/charges", "/oauth/token"].map((each) => hasEffectByDefault(asked("POST", each), 200))).toEqual([
    true,
    false,
  ]);
});

test("a request is incomplete until its last byte, and other bytes never throw", () => {
  const head = "POST /a?b=1 HTTP/1.1\r\nHost: X.example:80\r\nContent-Type: application/x-www-form-urlencoded\r\n";
  for (const text of [
    `${head}Content-Length: 3\r\n\r\nc=2`,
    `${head}Transfer-Encoding: chunked\r\n\r\n3\r\nc=2\r\n0\r\n\r\n`,
  ]) {
    const bytes = Buffer.from(text);
    for (let end = 1; end < bytes.length; end++) expect(parseRequest(bytes.subarray(0, end))).toBe("incomplete");
    expect(parseRequest(bytes).request).toMatchObject({ host: "x.example", query: { b: "1" }, body: { c: "2" } });
    const damage = fc.property(fc.nat(bytes.length - 1), fc.uint8Array({ maxLength: 4 }), (at, other) => {
      parseRequest(Buffer.concat([bytes.subarray(0, at), other, bytes.subarray(at + 1)]));
    });
    fc.assert(damage, { seed: 1, numRuns: 300 });
  }
  expect(parseRequest(Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"))).toEqual({ refused: "HTTP/2 or gRPC" });
});

const CHARGE = { $ref: "#/components/schemas/charge" };
const ok = (media) => ({ responses: { 400: {}, 201: { content: { "application/json": media } } } });
const DOCUMENT = {
  openapi: "3.0.0",
  servers: [{ url: "https://pay.example/v1/" }],
  paths: {
    "/charges": { post: ok({ schema: CHARGE }) },
    "/charges/{id}": { get: ok({ schema: CHARGE }) },
    "/charges/total": { get: ok({ example: { total: 3 } }) },
  },
  components: {
    schemas: {
      charge: {
        required: ["id"],
        properties: {
          id: { type: "string" },
          amount: { type: "integer" },
          status: { enum: ["failed", "paid"] },
          last: CHARGE,
        },
      },
    },
  },
};

test("an OpenAPI document answers with an example, or with a sample that has the request's values", () => {
  const answer = (...request) => describedResponse(DOCUMENT, asked(...request), 7);
  expect(answer("POST", "/v1/charges", { amount: "500" })).toEqual({
    status: 201,
    body: { id: "text000007", amount: 500, status: "paid", last: { id: "text000007" } },
  });
  expect(answer("GET", "/v1/charges/ch_1").body.id).toBe("ch_1");
  expect(answer("GET", "/v1/charges/total").body).toEqual({ total: 3 });
  expect([answer("DELETE", "/v1/charges/1"), answer("POST", "/charges")]).toEqual([undefined, undefined]);
});

test("a document of any shape never throws, and one without an address is refused", () => {
  const keys = fc.constantFrom(
    ..."type items properties allOf oneOf required enum examples content schema responses 200".split(" "),
  );
  const { part } = fc.letrec((tie) => ({
    part: fc.oneof(
      { maxDepth: 4 },
      fc.constantFrom(null, 1, "array", CHARGE),
      fc.array(tie("part"), { maxLength: 2 }),
      fc.dictionary(keys, tie("part"), { maxKeys: 4 }),
    ),
  }));
  const places = fc.constantFrom(
    (post) => post,
    (response) => ({ responses: { 200: response } }),
    ok,
    (schema) => ok({ schema }),
  );
  const answers = fc.property(part, places, (given, place) => {
    describedResponse({ ...DOCUMENT, paths: { "/charges": { post: place(given) } } }, asked("POST", "/v1/charges"), 1);
  });
  fc.assert(answers, { seed: 1, numRuns: 500 });
  const file = path.join(temporaryFolder(), "pay.yaml");
  fs.writeFileSync(file, "openapi: 3.0.0\npaths: {}\n");
  expect(() => responderOf({ openapi: [file] })).toThrow("servers: expected the address of the service");
});
