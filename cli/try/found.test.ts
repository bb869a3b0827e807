import { expect, test } from "vitest";
import { failuresOf } from "./coverage.ts";
import { troubleLines, unservedLines } from "./found.ts";
import { requireLoadable } from "./scenario-text.ts";

const looked = (more) => ({
  hosts: { api: { port: 80 } },
  spoken: {},
  missing: [],
  trouble: null,
  printed: [],
  ...more,
});

test.each([
  ["DATABASE_URL is not set", true],
  ['Config validation error: "JWT_SECRET" is required', true],
  ["Invalid environment variables", true],
  ["Missing API_KEY", true],
  ["querySrv ENODATA _mongodb._tcp.cluster0.example.com", true],
  ["Cannot find module './routes'", false],
  ["ENOENT: missing file", false],
  ['TypeError [ERR_INVALID_ARG_TYPE]: The "path" argument must be of type string', false],
])("the hint about environment variables after %j: %s", (line, isGiven) => {
  expect(
    troubleLines(looked({ trouble: "api ended", printed: [line] }))
      .join()
      .includes("--env"),
  ).toBe(isGiven);
});

test.each([
  ["Kafka", { port: 80 }, true],
  ["HTTP", { port: 80 }, false],
  [null, { port: 80 }, false],
  [null, {}, true],
])("a missing %s server stops a program with %j: %s", (protocol, api, stops) => {
  expect(unservedLines(looked({ hosts: { api }, missing: [{ address: "a:1", protocol }] })).length > 0).toBe(stops);
});

test.each([
  [{ status: 500, isGuessed: true }, false],
  [{ status: 500, isGuessed: false }, true],
  [{ status: null, isGuessed: false }, true],
  [{ status: 400, isGuessed: false }, false],
])("the service is blamed for %j: %s", (request, isBlamed) => {
  const spoken = { api: { speaks: "http", requests: [request], crashes: [] } };
  expect(failuresOf(looked({ spoken, replayed: [] })).length > 0).toBe(isBlamed);
});

test("a scenario that could not be loaded is not written", () => {
  const draftAt = (address) => ({
    application: {
      name: "app",
      hosts: { api: { entry: "./a.js", port: 80 }, db: { server: "postgres", at: [address] } },
      requests: { "GET /": {} },
    },
  });
  expect(() => requireLoadable(draftAt("!la-ehol!:5432"))).toThrow(
    /^No scenario was written.*"!la-ehol!:5432".*\n.*--env/,
  );
  requireLoadable(draftAt("db.internal:5432"));
});
