/** The commands of the systems. Each is defined in systems/<name>/node/command.ts, and loads its code only to run. */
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

/** `SERVER` becomes `seedbed serve <name>`, and `COMMAND` a command of its own. `npm run layers` adds a new system. */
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
