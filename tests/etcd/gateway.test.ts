import { expect, test } from "vitest";
import { gatewayAnswer } from "./gateway.ts";

const message = "etcdserver: requested lease not found";
const header = { revision: "4" };

test.each([
  ["grpc-gateway 1", 404, { error: message, message, code: 5 }],
  ["grpc-gateway 2", 404, { code: 5, message }],
  ["grpc-gateway 2, with details", 404, { code: 5, message, details: [] }],
  ["a stream of grpc-gateway 1", 404, { error: { grpc_code: 5, http_code: 404, message, http_status: "Not Found" } }],
  ["a stream of grpc-gateway 2", 404, { error: { code: 5, message } }],
  ["a stream that has already sent its status", 200, { error: { code: 5, message } }],
])("an error of %s is a refusal", (_name, status, body) => {
  expect(gatewayAnswer(status, JSON.stringify(body))).toEqual({ refused: { code: 5, message } });
});

test.each([
  ["a call", { header }],
  ["a stream", { result: { header } }],
])("a response to %s is its message", (_name, body) => {
  expect(gatewayAnswer(200, JSON.stringify(body))).toEqual({ ok: { header } });
});

test.each([
  [404, "Not Found\n"],
  [503, "{}"],
  [200, ""],
])("status %i with the body %j is neither a success nor a refusal", (status, text) => {
  expect(() => gatewayAnswer(status, text)).toThrow(`HTTP status ${status}`);
});
