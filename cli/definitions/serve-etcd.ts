/** `seedbed serve etcd`, whose flags are etcd's, and `seedbed backup`. */
import { ETCD_FLAGS } from "../../systems/etcd/node/flags.ts";
import { type Command, command } from "./command.ts";
import { JSON_OUTPUT, required, type TextFlag, text } from "./flags.ts";
import { ACCEPT_DATA_LOSS, TLS_FLAGS } from "./serve-flags.ts";

const flags = Object.fromEntries(Object.entries(ETCD_FLAGS).map(([name, about]) => [name, text(about)]));

export const SERVE_ETCD: Command = command({
  name: "etcd",
  summary: "run a member of the etcd store, with etcd's gRPC API",
  flags: { ...(flags as Record<keyof typeof ETCD_FLAGS, TextFlag>), ...ACCEPT_DATA_LOSS, ...TLS_FLAGS },
  run: async (args) => {
    const { serveWithEnvironment } = await import("../serve/etcd-environment.ts");
    return serveWithEnvironment(args, (await import("../serve/etcd.ts")).serveEtcdCommand);
  },
});

export const BACKUP: Command = command({
  name: "backup",
  summary: "save the data of a stopped member of `serve etcd`",
  positionals: { directory: required("the member's data directory, which is only read") },
  flags: { out: text("the new file (default: only print where the log ends)"), json: JSON_OUTPUT },
  run: async (args) => (await import("../serve/backup.ts")).backupCommand(args),
});
