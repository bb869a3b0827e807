// Three members of an unmodified etcd 3.4, through its JSON gateway. ETCD_SOURCE is the folder of its main package.
import { go } from "seedbed/guests";
import { keyValue } from "seedbed/workloads";

const peerUrl = (name) => `http://${name}:2380`;

export const etcd = keyValue({
  name: "etcd",
  server: go(process.env.ETCD_SOURCE, {
    env: { ETCD_UNSUPPORTED_ARCH: "wasm" },
    argv: ({ name, servers }) => [
      `--name=${name}`,
      "--listen-client-urls=http://0.0.0.0:2379",
      `--advertise-client-urls=http://${name}:2379`,
      "--listen-peer-urls=http://0.0.0.0:2380",
      `--initial-advertise-peer-urls=${peerUrl(name)}`,
      `--initial-cluster=${servers.map((server) => `${server}=${peerUrl(server)}`)}`,
    ],
  }),
  servers: 3,
  participant: "./etcd-client.mjs",
  hasCas: true,
  faults: { also: { servers: ["kill", "power-loss"] } },
  disk: { tearPerMillion: 0, syncCommitsNames: true },
});
