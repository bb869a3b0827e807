import { expect, test } from "vitest";
import { configOf } from "./config.ts";
import type { EtcdFlags } from "./flags.ts";

test("without flags there is one member on loopback", () => {
  expect(configOf({})).toMatchObject({
    directory: "default.etcd",
    peerAddress: "localhost",
    clientUrls: [{ host: "localhost", port: 2379, isSecure: false }],
    member: { peerPort: 2380, initialCluster: [{ name: "default", peerURLs: ["http://localhost:2380"] }] },
  });
  expect(configOf({}, { cert: "", key: "", ca: null }).member.clientURLs).toEqual(["https://localhost:2379"]);
});

test("flags reach the settings", () => {
  const { member, peerAddress, retention, stallMsMax } = configOf({
    name: "b",
    "initial-cluster": "a=http://a:1,b=http://[::1]:2,a=http://a:3",
    "election-timeout": "3000",
    "max-txn-ops": "7",
    "auto-compaction-retention": "2",
    "grpc-keepalive-timeout": "1m30s",
  });
  expect(member.initialCluster[0]).toEqual({ name: "a", peerURLs: ["http://a:1", "http://a:3"] });
  expect(member.settings).toMatchObject({ operationsMax: 7, ttlMin: 5, raft: { electionTimeoutUsMax: 6_000_000 } });
  expect([peerAddress, retention, stallMsMax]).toEqual(["::1", { durationUs: 7_200_000_000 }, 90_000]);
});

test.each(["", "experimental-"])("--%swatch-progress-notify-interval sets the interval", (prefix) => {
  const everyUs = (text: string): number =>
    configOf({ [`${prefix}watch-progress-notify-interval`]: text }).member.settings.progressEveryUs;
  expect([everyUs("5s"), everyUs("0s")]).toEqual([5_000_000, 600_000_000]);
  expect(() => everyUs("5")).toThrow(`--${prefix}watch-progress-notify-interval: expected a duration`);
});

test("etcd's values for a default are accepted", () => {
  const given = { "quota-backend-bytes": "0", "snapshot-count": "0", "auto-compaction-mode": "revision" };
  expect(configOf({ ...given, "log-level": "debug" })).toEqual(configOf({}));
});

test.each<[EtcdFlags, string]>([
  [{ "initial-cluster": "default=http://localhost:1," }, 'expected name=URL, found ""'],
  [{ "initial-cluster": "default=localhost:2380" }, "expected a URL such as"],
  [{ "initial-cluster": "default=http://localhost:65536" }, "expected a URL such as"],
  [{ "initial-cluster": "default=https://localhost:1" }, "members do not use TLS"],
  [{ "initial-cluster": "a=http://a:1,b=http://a:1" }, "http://a:1 is listed twice"],
  [{ "initial-cluster": "a=http://a:1" }, 'it lists a, but this member is "default"'],
  [{ "initial-cluster": "default=http://10.0.0.1:1" }, "is not on loopback. Set --listen-peer-urls"],
  [{ "initial-cluster": "default=http://a:1", "initial-advertise-peer-urls": "http://a:2" }, "has http://a:1"],
  [{ "initial-cluster-state": "old" }, "expected new or existing"],
  [{ "listen-client-urls": "http://0.0.0.0:1" }, "--advertise-client-urls: others cannot connect"],
  [{ "listen-client-urls": "https://localhost:1" }, "needs --cert-file"],
  [{ "election-timeout": "400" }, "at least 5 times"],
  [{ "quota-backend-bytes": "8e9" }, "expected an integer from 1024 to 3221225472"],
  [{ "watch-progress-notify-interval": "5s", "experimental-watch-progress-notify-interval": "6s" }, "another value"],
  [{ "log-level": "loud" }, "expected one of debug, info"],
  [{ "host-whitelist": "a:1" }, "expected a host name without a port"],
  [{ "grpc-keepalive-timeout": "5 s" }, "expected a duration"],
])("refuses %j", (flags, message) => {
  expect(() => configOf(flags)).toThrow(message);
});
