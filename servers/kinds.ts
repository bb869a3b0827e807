/** The kinds of server, by the name that scenarios give in `server`. */
import type { ServerKind } from "./kind.ts";
import { AWS } from "./aws/kind.ts";
import { ETCD } from "./etcd/kind.ts";
import { HTTP } from "./http/kind.ts";
import { MONGODB } from "./mongodb/kind.ts";
import { MYSQL } from "./mysql/kind.ts";
import { POSTGRES } from "./postgres/kind.ts";
import { RABBITMQ } from "./rabbitmq/kind.ts";
import { REDIS } from "./redis/kind.ts";
import { SMTP } from "./smtp/kind.ts";

/** The order matters: if several kinds of server can run a query, the first in this list does. */
export const SERVERS = {
  postgres: POSTGRES as ServerKind,
  mysql: MYSQL as ServerKind,
  redis: REDIS as ServerKind,
  mongodb: MONGODB as ServerKind,
  etcd: ETCD as ServerKind,
  rabbitmq: RABBITMQ as ServerKind,
  aws: AWS as ServerKind,
  smtp: SMTP as ServerKind,
  http: HTTP as ServerKind,
} as const;

export type ServerName = keyof typeof SERVERS;

export const SERVER_NAMES = Object.keys(SERVERS) as readonly ServerName[];
