/** The program of an application's server: an emulator, or an installed database. */
import { etcd, guest, postgres, redisServer } from "../../servers/index.ts";
import type { Program } from "../../sim/host.ts";
import type { ServerHost } from "../definition.ts";
import { realServerOf } from "./real-servers.ts";
import { smtpServer } from "../../servers/smtp/server.ts";

/** Acknowledged writes survive a crash, so that a failure is the application's and not its configuration's. */
const REDIS_FLAGS = {
  appendonly: "yes",
  appendfsync: "always",
  "aof-load-corrupt-tail-max-size": "1000000",
  "any-login": "yes",
  "log-expiries": "yes",
};

export function serverOf(definition: ServerHost, channels: readonly string[], image?: string): Program {
  const { server, engine, argv = [] } = definition;
  const real = realServerOf(definition);
  if (real !== undefined) return real.program(argv, image);
  if (engine === "seedbed") return postgres({ engine, argv, channels });
  if (server === "postgres") return postgres({ argv });
  if (server === "smtp") return smtpServer(argv);
  if (server === "etcd") return etcd({ argv });
  const flags = Object.entries(REDIS_FLAGS).flatMap(([name, value]) => [`--${name}`, value]);
  return guest(redisServer, { argv: [...flags, ...argv] });
}
