/** Defines `seedbed serve sql`. */
import { type Command, command } from "../../../runtime/command/definition.ts";
import { list, text } from "../../../runtime/command/flags.ts";
import { ACCEPT_DATA_LOSS, ACCEPT_OPEN_ACCESS, TLS_FLAGS } from "../../kit/node/flags.ts";

export const SERVER: Command = command({
  name: "sql",
  summary: "run a SQL server for Postgres clients",
  flags: {
    listen: text("[host:]port for clients; beyond loopback, they must authenticate (default 127.0.0.1:5432)"),
    "password-file": text("a file with the password of all users (default: $SEEDBED_SQL_PASSWORD, or none)"),
    "max-connections": text("further clients are refused (default 100)"),
    "data-dir": text("the directory for the data, unless --join is given (default sql-data)"),
    ...ACCEPT_DATA_LOSS,
    join: list("keep the data on these nodes of serve ranges, with commas"),
    "cluster-name": text("with --join: as on those nodes (default seedbed)"),
    "cluster-key-file": text("with --join: as on those nodes"),
    "max-offset": text("with --join: as on those nodes (default 250ms)"),
    ...TLS_FLAGS,
    ...ACCEPT_OPEN_ACCESS,
  },
  run: async (args) => (await import("./start.ts")).start(args),
});
