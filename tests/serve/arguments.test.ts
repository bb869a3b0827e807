import { expect, test } from "vitest";
import { SERVER as balancer } from "../../systems/balancer/node/command.ts";
import { nodesOf, serverOptions } from "../../systems/kit/node/arguments.ts";
import { SERVER as ranges } from "../../systems/ranges/node/command.ts";

const NONE = { clientCertAuth: false, service: [], backend: [], join: [] };

test("without flags, and with ports alone, every address is on loopback", () => {
  const options = serverOptions({ system: "membership", httpPort: 7180, peerPort: 7100 }, { ...NONE, listenPeer: "9" });
  expect(options).toMatchObject({ http: { host: "127.0.0.1", port: 7180 }, name: "127.0.0.1:9", tls: null });
  expect(nodesOf("--join", ["9, LocalHost:9", "10"], options)).toEqual(["127.0.0.1:9", "127.0.0.1:10"]);
});

test.each([
  [{ listenHttp: ":80" }, "--listen-http: expected a port"],
  [{ listenHttp: "65536" }, "--listen-http: expected a port"],
  [{ listenPeer: "0.0.0.0:1" }, "needs --advertise-peer"],
  [{ advertisePeer: "0.0.0.0:1" }, "not the address of a host"],
  [{ join: ["http://a:1"] }, "--join: expected a port"],
  [{ join: ["192.0.2.1:1"] }, "Set --listen-peer"],
  [{ clusterName: "a b" }, "--cluster-name"],
  [{ service: ["8080"] }, "such as web=8080"],
  [{ service: ["web=1", "web=2"] }, "web is given twice"],
  [{ service: ["web=1", "api=1"] }, "port 1 is given twice"],
  [{ backend: ["web=1,2"] }, "expected one address"],
  [{ backend: ["web=1,weight=65536"] }, "expected one address"],
  [{ backend: ["web=1", "web=localhost:1"] }, "given twice"],
  [{ maxConnections: "0" }, "--max-connections"],
  [{ idleTimeout: "30" }, "--idle-timeout"],
  [{ clientCertAuth: true }, "TLS needs --cert-file and --key-file"],
  [{ clientCertAuth: true, certFile: "a", keyFile: "b" }, "needs --trusted-ca-file"],
  [{ certFile: import.meta.filename, keyFile: "b" }, "contains no certificate"],
])("%j is refused", async (flags, message) => {
  // A directory that cannot be created, in case the flags are accepted.
  const started = balancer.run({ ...NONE, dataDir: import.meta.filename, ...flags });
  await expect(started).rejects.toMatchObject({ name: "UsageError", message: expect.stringContaining(message) });
});

test.each([
  [{ replicas: "0" }, "--replicas: expected an integer from 1 to 7"],
  [{ splitBytes: "4MiB" }, "--split-bytes: expected an integer"],
  [{ maxOffset: "250" }, "--max-offset: expected a positive duration"],
  [{ init: true, join: ["1"] }, "cannot have --join"],
  [{ listenPeer: "0.0.0.0:1", advertisePeer: "1", acceptOpenAccess: true }, "or --init to found a new one"],
])("%j is refused by serve ranges", async (flags, message) => {
  const started = ranges.run({ ...NONE, dataDir: import.meta.filename, ...flags });
  await expect(started).rejects.toMatchObject({ name: "UsageError", message: expect.stringContaining(message) });
});
