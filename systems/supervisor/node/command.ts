/** Defines `seedbed serve supervisor`. */
import { type Command, command } from "../../../runtime/command/definition.ts";
import { list, text, toggle } from "../../../runtime/command/flags.ts";
import { ACCEPT_OPEN_ACCESS, ALLOW_HOST, CLUSTER_KEY_FILE } from "../../kit/node/flags.ts";

export const SERVER: Command = command({
  name: "supervisor",
  summary: "run an etcd cluster on this machine, and repair it",
  flags: {
    "data-dir": text("the directory for the supervisor and all members (default supervisor-data)"),
    size: text("the number of members, from 1 to 7 (default 3)"),
    etcd: text("run this etcd 3.4 binary (default: `seedbed serve etcd`)"),
    "member-flag": list("a flag for every member: name=value"),
    ...CLUSTER_KEY_FILE,
    "client-port": text("the first of the size + 1 ports on which members serve clients (default 2479)"),
    "listen-http": text("[host:]port of /status and /health (default 127.0.0.1:7580)"),
    ...ALLOW_HOST,
    ...ACCEPT_OPEN_ACCESS,
    "reseed-timeout": text("found a new cluster once the majority has been lost for this long (default 10s)"),
    "replace-timeout": text("replace a member that runs but does not answer for this long (default 60s)"),
    "keep-members": toggle("leave the members running after SIGTERM or SIGINT"),
  },
  run: async (args) => (await import("./start.ts")).start(args),
});
