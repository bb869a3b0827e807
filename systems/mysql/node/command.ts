/** Defines `seedbed mysql`. */
import { type Command, command } from "../../../runtime/command/definition.ts";
import { JSON_OUTPUT, oneOrMore, optional, required, text, toggle } from "../../../runtime/command/flags.ts";
import type { Request } from "../topology.ts";
import type { OperationArguments } from "./cli/run.ts";

const CONFIG = { config: text("the file with the database and the accounts (default mysql.json)") };
const COMMON = { ...CONFIG, json: JSON_OUTPUT };
const CHANGING = { ...COMMON, "dry-run": toggle("make the checks, print the steps and change nothing") };
const POOL = { pool: required("the name of a pool") };
const ONE_SERVER = { server: required("a server, as host:port") };
const REPLICAS = { replicas: text("standby replicas of each new shard (default 1)") };

const load = (): Promise<typeof import("./cli/run.ts")> => import("./cli/run.ts");

function operation(
  name: Request["kind"],
  summary: string,
  positionals: NonNullable<Command["positionals"]> = POOL,
  flags: Command["flags"] = {},
): Command {
  const run = async (args: OperationArguments): Promise<number> => (await load()).operationCommand(name, args);
  return { name, summary, positionals, flags: { ...flags, ...CHANGING }, run };
}

export const COMMAND: Command = {
  name: "mysql",
  summary: "manage the replicas and shards of MySQL or MariaDB",
  subcommands: [
    command({
      name: "init",
      summary: "store a topology, and start its replication",
      positionals: { layout: required("a JSON file with the pools and spares") },
      flags: CHANGING,
      run: async (args) => (await load()).initCommand(args),
    }),
    command({
      name: "show",
      summary: "print the topology and the state of its servers",
      flags: COMMON,
      run: async (args) => (await load()).showCommand(args),
    }),
    command({
      name: "routing",
      summary: "write and print the routing configuration, as JSON",
      flags: CONFIG,
      run: async (args) => (await load()).routingCommand(args),
    }),
    operation("add-spare", "add an empty or retired server as a spare", ONE_SERVER),
    operation("clone", "copy a pool to a spare, as a new replica", POOL, {
      role: text("active, standby (default) or backup"),
    }),
    operation("promote", "replace a live primary with a replica", POOL, {
      to: text("the replica (default: a standby)"),
    }),
    operation("failover", "replace a dead primary", POOL, {
      "accept-loss": toggle("proceed even if acknowledged writes may be lost"),
    }),
    operation("rejoin", "attach an old primary or a stopped replica", { ...POOL, ...ONE_SERVER }),
    operation(
      "remove",
      "retire a replica",
      { ...POOL, ...ONE_SERVER },
      {
        gone: toggle("the server will never run again; do not contact it"),
      },
    ),
    operation("reopen", "open the primary again, and abandon what is unfinished"),
    operation(
      "split",
      "step 1 of a split: copy a shard to its children",
      { ...POOL, children: oneOrMore("the new shards, as name=first id") },
      REPLICAS,
    ),
    operation("split-reads", "step 2: route reads to the children"),
    operation("split-writes", "step 3: route writes to the children"),
    operation("split-cleanup", "step 4: delete foreign rows, and retire the parent"),
    operation(
      "cutover",
      "end the last shard, and start a new one",
      { ...POOL, shard: required("the new shard, as name=first id") },
      REPLICAS,
    ),
    command({
      name: "resume",
      summary: "finish operations that were interrupted",
      positionals: { pool: optional("only the operation of this pool") },
      flags: COMMON,
      run: async (args) => (await load()).resumeCommand(args),
    }),
  ],
};
