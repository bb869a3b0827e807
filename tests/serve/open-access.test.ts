/** No server listens beyond loopback without protection. Each case ends before any port is bound. */
import dgram from "node:dgram";
import net from "node:net";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { NO_DIRECTORY, resolveOptions } from "../../runtime/real/options.ts";
import { openClientHost } from "../../runtime/real/host.ts";
import { SERVER as balancer } from "../../systems/balancer/node/command.ts";
import { SERVER as crdtStore } from "../../systems/crdt-store/node/command.ts";
import { SERVER as etcd } from "../../systems/etcd/node/command.ts";
import { SERVER as gateway } from "../../systems/gateway/node/command.ts";
import { settingsOf } from "../../systems/gateway/node/options.ts";
import { serverOptions } from "../../systems/kit/node/arguments.ts";
import { SERVER as membership } from "../../systems/membership/node/command.ts";
import { SERVER as ranges } from "../../systems/ranges/node/command.ts";
import { SERVER as sql } from "../../systems/sql/node/command.ts";
import { frontEndOptions } from "../../systems/sql/node/start.ts";
import { SERVER as supervisor } from "../../systems/supervisor/node/command.ts";

const NONE = { clientCertAuth: false, service: [], backend: [], join: [], peers: [], memberFlag: [] };
const SERVERS = { balancer, crdtStore, etcd, gateway, membership, ranges, sql, supervisor };
const ALL = "0.0.0.0:1";
const KEY = "Xq3vT8mZ1rLk9WbN5cYd2HsJ7fGa4UeP";

beforeEach(() => {
  const refuse = (): never => {
    throw new Error("A port was about to be bound.");
  };
  vi.spyOn(net.Server.prototype, "listen").mockImplementation(refuse);
  vi.spyOn(dgram.Socket.prototype, "bind").mockImplementation(refuse);
});
afterEach(() => void vi.restoreAllMocks());

test.each([
  ["crdtStore", { listenHttp: ALL }, "--listen-http: .*--trusted-ca-file"],
  ["crdtStore", { listenPeer: ALL, advertisePeer: "1" }, "--listen-peer: .*--cluster-key-file"],
  ["membership", { listenHttp: "127.example:1", listenPeer: "192.0.2.1:1" }, "--listen-http: .*--listen-peer: "],
  ["ranges", { listenPeer: "192.0.2.1:1" }, "--listen-peer: "],
  ["balancer", { service: [`web=${ALL}`] }, "--service web: .*no authentication"],
  ["etcd", { listenClientUrls: "http://[::]:1", advertiseClientUrls: "http://a:1" }, "--listen-client-urls: .*https"],
  ["etcd", { listenMetricsUrls: `http://${ALL}` }, "--listen-metrics-urls: "],
  ["etcd", { listenPeerUrls: "http://192.0.2.1:1" }, "--listen-peer-urls: .*--cluster-key-file"],
  ["gateway", { listenConfig: ALL }, "--listen-config: .*--trusted-ca-file"],
  ["gateway", { listenEvents: ALL }, "--listen-events: "],
  ["sql", { listen: ALL }, "--listen: .*--password-file"],
  ["supervisor", { listenHttp: ALL }, "--listen-http: "],
] as const)("serve %s refuses %j", async (name, flags, problem) => {
  const message = expect.stringMatching(new RegExp(`^${problem}.*give --accept-open-access`));
  await expect(SERVERS[name].run({ ...NONE, ...flags })).rejects.toMatchObject({ code: "options", message });
  expect(SERVERS[name].flags).toHaveProperty("accept-open-access");
});

test("protection or the operator's acceptance allows any address", () => {
  const flags = { ...NONE, listenHttp: ALL, listenPeer: ALL, advertisePeer: "1", acceptOpenAccess: true };
  expect(serverOptions({ system: "a", httpPort: 1, peerPort: 2 }, flags).acceptsOpenAccess).toBe(true);
  for (const given of [{ acceptOpenAccess: true }, { trustedCaFile: "ca.pem" }])
    expect(frontEndOptions({ ...NONE, listen: ALL, ...given }, undefined).listen.host).toBe("0.0.0.0");
  const config = { host: "::", port: 1 };
  expect(settingsOf({ config, tls: { cert: "a", key: "b", ca: "c" } }).config).toEqual(config);
  expect(() => settingsOf({ config, tls: { cert: "a", key: "b", ca: null } })).toThrow("give acceptsOpenAccess");
});

test.each([
  { address: "0.0.0.0" },
  { address: "::" },
  { name: "n1", peers: { n1: "192.0.2.1" } },
  { ports: { udp: [{ port: 1, address: "0.0.0.0" }] } },
])("the production host needs a key or an acceptance for %j", async (options) => {
  for (const more of [{}, { clusterKey: undefined }, { acceptsOpenAccess: "false" }])
    await expect(openClientHost({ ...options, ...more })).rejects.toThrow(/clusterKey.*acceptsOpenAccess: true/);
  for (const more of [{ clusterKey: KEY }, { acceptsOpenAccess: true }])
    await expect(resolveOptions({ ...options, ...more, directory: NO_DIRECTORY })).resolves.toHaveProperty("own");
});
