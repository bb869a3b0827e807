/** Defines `seedbed serve etcd`, whose flags are etcd's, and `seedbed backup`. */
import { type Command, command } from "../../../runtime/command/definition.ts";
import { JSON_OUTPUT, required, text, textFlags, toggle } from "../../../runtime/command/flags.ts";
import { ACCEPT_DATA_LOSS, ACCEPT_OPEN_ACCESS, CLUSTER_KEY_FILE, TLS_FLAGS } from "../../kit/node/flags.ts";
import { ETCD_FLAGS } from "./flags.ts";

export const SERVER: Command = command({
  name: "etcd",
  summary: "run a member of the etcd store, with etcd's gRPC API",
  flags: {
    ...textFlags(ETCD_FLAGS),
    "mark-compacted": toggle("with --bump-revision: cancel the watches that resume from the former cluster"),
    ...ACCEPT_DATA_LOSS,
    ...CLUSTER_KEY_FILE,
    ...ACCEPT_OPEN_ACCESS,
    ...TLS_FLAGS,
  },
  run: async (args) => {
    const { serveWithEnvironment } = await import("./environment.ts");
    return serveWithEnvironment(args, (await import("./start.ts")).start);
  },
});

export const COMMAND: Command = command({
  name: "backup",
  summary: "save the data of a stopped member of `serve etcd`",
  positionals: { directory: required("the member's data directory, which is only read") },
  flags: { out: text("the new file (default: only print where the log ends)"), json: JSON_OUTPUT },
  run: async (args) => (await import("./backup-command.ts")).backupCommand(args),
});
