import { expect, test } from "vitest";
import { readEnvironment } from "./environment.ts";

const given = { name: "a", clientCertAuth: false };

test("variables become flags, and those that are no flag of etcd are left alone", () => {
  const env = {
    ...{ ETCD_NAME: "a", ETCD_INITIAL_CLUSTER_STATE: "existing", ETCD_CLIENT_CERT_AUTH: "1", ETCD_WAL_DIR: "" },
    ...{ ETCD_VERSION: "3.5", ETCD_SERVICE_HOST: "h", ETCD_PORT: "tcp://h:1", ETCD_PORT_2379_TCP_ADDR: "h" },
    ...{ ETCD_DISCOVERY_SERVICE_PORT_HTTP: "1", ETCD_NAEM: "b", ETCDCTL_API: "3" },
  };
  const { args, ignored } = readEnvironment(given, env);
  expect(args).toEqual({ name: "a", initialClusterState: "existing", clientCertAuth: true });
  expect(ignored).toEqual(["ETCD_NAEM"]);
});

test.each([
  ["ETCD_NAME", "and --name have different values"],
  ["ETCD_CLIENT_CERT_AUTH", "expected true or false"],
  ...["PEER_CERT_FILE", "CLIENT_CERT_ALLOWED_HOSTNAME", "CONFIG_FILE", "SOCKET_REUSE_PORT", "EXPERIMENTAL_X"].map(
    (name) => [`ETCD_${name}`, "does not support"],
  ),
])("%s is refused", (variable, message) => {
  expect(() => readEnvironment(given, { [variable]: "b" })).toThrow(new RegExp(`^${variable}.*${message}`));
});
