/** The commands that run a system as a real server. */
import { type CommandGroup, command } from "./command.ts";
import { list, text } from "./flags.ts";
import { MYSQL } from "./mysql.ts";
import { BACKUP, SERVE_ETCD } from "./serve-etcd.ts";
import { ACCEPT_DATA_LOSS, nodeFlags, TLS_FLAGS } from "./serve-flags.ts";
import { SERVE_SUPERVISOR } from "./serve-supervisor.ts";
import { SERVE_GATEWAY } from "./serve-gateway.ts";
import { SERVE_RANGES } from "./serve-ranges.ts";
import { SERVE_SQL } from "./serve-sql.ts";

const JOIN = list("the advertised address of a node to join, or several with commas");

const SERVE_MEMBERSHIP = command({
  name: "membership",
  summary: "run a node with a member list and a replicated map",
  flags: { join: JOIN, ...nodeFlags("membership"), ...TLS_FLAGS },
  run: async (args) => (await import("../serve/membership.ts")).serveMembership(args),
});

const SERVE_BALANCER = command({
  name: "balancer",
  summary: "run a node of the TCP load balancer",
  flags: {
    service: list("accept a service's connections: web=[host:]port"),
    backend: list("publish a backend to all nodes: web=[host:]port[,weight=N]"),
    join: JOIN,
    "max-connections": text("connections for each service; further ones are reset (default 1024)"),
    "connect-timeout": text("try another backend after this time (default 2s)"),
    "idle-timeout": text("reset a connection after this time without traffic (default 120s)"),
    ...nodeFlags("balancer"),
    ...TLS_FLAGS,
  },
  run: async (args) => (await import("../serve/balancer.ts")).serveBalancer(args),
});

const SERVE_CRDT_STORE = command({
  name: "crdt-store",
  summary: "run a replica of a store of CRDT documents",
  flags: {
    peers: list("the advertised addresses of all replicas, with commas"),
    ...nodeFlags("crdt-store"),
    ...ACCEPT_DATA_LOSS,
    ...TLS_FLAGS,
  },
  run: async (args) => (await import("../serve/crdt-store.ts")).serveCrdtStore(args),
});

export const SERVING: CommandGroup = {
  title: "Run in production",
  commands: [
    {
      name: "serve",
      summary: "run one of the simulated systems as a real server",
      subcommands: [
        SERVE_ETCD,
        SERVE_SUPERVISOR,
        SERVE_RANGES,
        SERVE_SQL,
        SERVE_MEMBERSHIP,
        SERVE_BALANCER,
        SERVE_CRDT_STORE,
        SERVE_GATEWAY,
      ],
    },
    BACKUP,
    MYSQL,
  ],
};
