/** The optional packages that the programs of each built-in guest scenario import. */

const GATEWAY = ["@grpc/grpc-js", "cloudevents", "etcd3"];

export const GUEST_PACKAGES: { readonly [scenario: string]: readonly string[] } = {
  "guest-redis": ["ioredis"],
  "guest-bullmq": ["bullmq", "ioredis"],
  "guest-ws": ["ws"],
  "guest-socket-io": ["socket.io", "socket.io-client"],
  "guest-mqtt": ["aedes", "mqtt"],
  "guest-yjs": ["ws", "y-websocket", "yjs"],
  "guest-automerge": [
    "@automerge/automerge",
    "@automerge/automerge-repo",
    "@automerge/automerge-repo-network-websocket",
    "@automerge/automerge-repo-storage-nodefs",
    "ws",
  ],
  "guest-nedb": ["@seald-io/nedb", "express"],
  "guest-write-file-atomic": ["express", "write-file-atomic"],
  "guest-postgres": ["@electric-sql/pglite", "pg"],
  "guest-etcd": ["@grpc/grpc-js", "etcd3"],
  ...Object.fromEntries(
    ["bank", "append", "unique", "queue", "served", "joined"].map((name) => [`sql-${name}`, ["pg"]]),
  ),
  gateway: GATEWAY,
  "gateway-calm": GATEWAY,
  "gateway-cluster": GATEWAY,
};
