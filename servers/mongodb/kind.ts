/** The server kind for the locally installed MongoDB (docs/servers/mongodb.md). */
import type { ServerKind } from "../kind.ts";
import { loginFlags, selectOnMongodb } from "./query.ts";
import { mongodbServer } from "./real/program.ts";
import { MongodbStore } from "./store.ts";
import { isMongodb } from "./wire.ts";

export const MONGODB: ServerKind = {
  title: "MongoDB",
  port: 27_017,
  host: "mongo",
  detection: { recognizes: isMongodb, ports: [27_017], isCluster: true },
  urls: { mongodb: "mongodb://app@localhost/app" },
  real: () => mongodbServer,
  program: ({ definition: { argv = [] }, environments }, { image }) =>
    mongodbServer.program([...loginFlags(environments), ...argv], image),
  store: (context, server) => new MongodbStore(context, server),
  query: {
    field: "mongodb",
    run: (host, { address }, { mongodb, inDatabase }) => selectOnMongodb(host, address, mongodb!, inDatabase),
  },
  example: '{ name: "no negative balance", mongodb: { collection: "accounts", filter: { balance: { $lt: 0 } } } }',
};
