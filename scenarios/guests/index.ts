/** The scenarios of unmodified Node programs. */
import { type Listed, type Listing, listingIn, OLD_BUILD } from "../listed.ts";

export const SCENARIOS: readonly Listed[] = [
  {
    name: "guest-http",
    title: "unmodified Node programs: a service on node:http, and clients with fetch",
    default: false,
    load: async () => (await import("./http.ts")).guestHttp,
  },
  {
    name: "guest-redis",
    title: "counters in a Redis server, and clients with ioredis",
    default: false,
    packages: ["ioredis"],
    load: async () => (await import("./redis.ts")).guestRedis,
  },
  {
    name: "guest-bullmq",
    title: "BullMQ: no job is lost, or restarted more than maxStalledCount times",
    default: false,
    packages: ["bullmq", "ioredis"],
    load: async () => (await import("./bullmq.ts")).guestBullmq,
  },
  {
    name: "guest-ws",
    title: "a log served over ws to clients that reconnect",
    default: false,
    packages: ["ws"],
    load: async () => (await import("./messaging.ts")).guestWs,
  },
  {
    name: "guest-socket-io",
    title: "socket.io: a recovered connection misses no event",
    default: false,
    packages: ["socket.io", "socket.io-client"],
    load: async () => (await import("./messaging.ts")).guestSocketIo,
  },
  {
    name: "guest-mqtt",
    title: "mqtt on aedes: at most once, at least once, exactly once",
    default: false,
    packages: ["aedes", "mqtt"],
    load: async () => (await import("./messaging.ts")).guestMqtt,
  },
  {
    name: "guest-yjs",
    title: "peers on y-websocket converge after healing",
    default: false,
    packages: ["ws", "y-websocket", "yjs"],
    load: async () => (await import("./documents.ts")).guestYjs,
  },
  {
    name: "guest-automerge",
    title: "peers on automerge-repo converge after healing",
    default: false,
    packages: [
      "@automerge/automerge",
      "@automerge/automerge-repo",
      "@automerge/automerge-repo-network-websocket",
      "@automerge/automerge-repo-storage-nodefs",
      "ws",
    ],
    load: async () => (await import("./documents.ts")).guestAutomerge,
  },
  {
    name: "guest-nedb",
    title: "express on NeDB: acknowledged writes survive a kill",
    default: false,
    packages: ["@seald-io/nedb", "express"],
    load: async () => (await import("./files.ts")).guestNedb,
  },
  {
    name: "guest-write-file-atomic",
    title: "express on write-file-atomic: the file is intact after a power loss",
    default: false,
    packages: ["express", "write-file-atomic"],
    load: async () => (await import("./files.ts")).guestWriteFileAtomic,
  },
  {
    name: "guest-postgres",
    title: "a bank in Postgres (PGlite), and clients with pg",
    default: false,
    packages: ["@electric-sql/pglite", "pg"],
    load: async () => (await import("./postgres.ts")).guestPostgres,
  },
  {
    name: "guest-etcd",
    title: "three members of `serve etcd` on the production host, and clients with etcd3",
    default: false,
    packages: ["@grpc/grpc-js", "etcd3"],
    load: async () => (await import("./etcd.ts")).guestEtcd,
  },
  {
    name: "guest-etcd-upgrade",
    title: `guest-etcd, upgraded from the older Seedbed in $${OLD_BUILD}`,
    default: false,
    packages: ["@grpc/grpc-js", "etcd3"],
    variable: OLD_BUILD,
    load: async () => (await import("./etcd-upgrade.ts")).guestEtcdUpgrade,
  },
];

export const listed: (name: string) => Listing = listingIn(SCENARIOS);
