import { expect, test } from "vitest";
import { settingsOf } from "./options.ts";
import { settingsOfFlags } from "./process.ts";

test("both APIs listen on loopback unless a host is given", () => {
  expect(settingsOfFlags({})).toMatchObject({
    events: { host: "127.0.0.1", port: 4000 },
    config: { host: "127.0.0.1", port: 4001 },
  });
  expect(
    settingsOfFlags(
      { "listen-events": "0.0.0.0:80", "listen-config": "81", etcd: "http://a:1, http://b:2" },
      { acceptsOpenAccess: true },
    ),
  ).toMatchObject({
    events: { host: "0.0.0.0", port: 80 },
    config: { host: "127.0.0.1", port: 81 },
    etcd: ["http://a:1", "http://b:2"],
  });
  expect(() => settingsOf({ events: { port: 80 } as never })).toThrow("events: expected a host and a port");
  expect(() => settingsOf({ backlogs: 1 } as never)).toThrow('Did you mean "backlog"?');
  expect(() => settingsOf({ tls: { cert: "", key: "", CA: "" } as never })).toThrow('Did you mean "ca"?');
});

test.each([
  ["etcd", "https://a:1"],
  ["etcd", "http://a:1,"],
  ["prefix", "/no-slash"],
  ["listen-config", "65536"],
  ["max-stale", "10"],
  ["max-stale", "1ms"],
  ["backlog", "0"],
  ["concurrency", "1e3"],
])("--%s %s is refused by name", (flag, text) => {
  expect(() => settingsOfFlags({ [flag]: text })).toThrow(`--${flag}: expected`);
});
