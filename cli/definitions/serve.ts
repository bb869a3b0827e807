/**
 * Collects the commands that run built-in systems as real servers. Each is defined in systems/<name>/node/command.ts,
 * and imports its system only when it runs.
 */
import type { Command, CommandGroup } from "../../runtime/command/definition.ts";
import * as etcd from "../../systems/etcd/node/command.ts";
import * as supervisor from "../../systems/supervisor/node/command.ts";
import * as ranges from "../../systems/ranges/node/command.ts";
import * as sql from "../../systems/sql/node/command.ts";
import * as membership from "../../systems/membership/node/command.ts";
import * as balancer from "../../systems/balancer/node/command.ts";
import * as crdtStore from "../../systems/crdt-store/node/command.ts";
import * as gateway from "../../systems/gateway/node/command.ts";
import * as mysql from "../../systems/mysql/node/command.ts";
import * as organizer from "../../systems/organizer/node/command.ts";

/**
 * The command modules of the systems. A `SERVER` export becomes `seedbed serve <name>`, and a `COMMAND` export a
 * top-level command. `npm run layers` adds a new system to this list.
 */
const SYSTEMS: readonly { readonly SERVER?: Command; readonly COMMAND?: Command }[] = [
  etcd,
  supervisor,
  ranges,
  sql,
  membership,
  balancer,
  crdtStore,
  gateway,
  mysql,
  organizer,
];

export const SERVING: CommandGroup = {
  title: "Run as real servers (experimental)",
  commands: [
    {
      name: "serve",
      summary: "run one of the simulated systems as a real server",
      subcommands: SYSTEMS.flatMap(({ SERVER }) => SERVER ?? []),
    },
    ...SYSTEMS.flatMap(({ COMMAND }) => COMMAND ?? []),
  ],
};
