import * as fs from "node:fs";
import { expect, test } from "vitest";
import { isUnedited } from "./earlier-files.ts";
import { clientText, type Found, scenarioText, withDefaultTimeout } from "./files.ts";

const FOUND: Found = {
  service: "./server.js",
  client: "./server.client.mjs",
  name: "server",
  env: {},
  replicas: 1,
  operations: [{ f: "GET /" }],
  remembers: null,
};
const PUT = { method: "PUT", path: "/", fields: [], body: "text", status: 200, keeps: null } as const;

/** A file as an earlier version generated it. */
const fixture = (name: string): string => fs.readFileSync(new URL(`fixtures/${name}.txt`, import.meta.url), "utf8");

test.each([
  ["scenario", scenarioText(FOUND)],
  ["http", clientText("server.js", 80, { speaks: "http", requests: [PUT] })],
  ["websocket", clientText("server.js", 80, { speaks: "websocket" })],
  ["tcp", clientText("server.js", 80, { speaks: "tcp" })],
])("the %s file of any version is accepted unless it was edited", (name, generated) => {
  const earlier = fixture(name);
  for (const text of [generated, earlier, withDefaultTimeout(earlier), earlier.replaceAll("\n", "\r\n")]) {
    expect(isUnedited(text, generated)).toBe(true);
    expect(isUnedited(`${text}// mine\n`, generated)).toBe(false);
  }
});

test("a variable that contains a reworded phrase is accepted, and one with another value is not", () => {
  const earlier = fixture("scenario").replace("{ mustRun", '{ env: {"TIMEOUT_MS":"5"}, mustRun');
  expect(isUnedited(earlier, scenarioText({ ...FOUND, env: { TIMEOUT_MS: "5" } }))).toBe(true);
  expect(isUnedited(earlier, scenarioText({ ...FOUND, env: { TIMEOUT_MS: "6" } }))).toBe(false);
});
