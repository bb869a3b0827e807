/** Turns the arguments of `seedbed mysql` into requests to the manager. */
import { integerOf } from "../../../../runtime/command/values.ts";
import { quoted, UsageError } from "../../../../runtime/command/errors.ts";
import type { Child, Request } from "../../topology.ts";
import { checkedServer, ROLES } from "./files.ts";

/** The parsed arguments of all `seedbed mysql` operations. Each subcommand sets only the fields that it needs. */
export type RequestArguments = {
  readonly pool?: string;
  readonly server?: string;
  readonly shard?: string;
  readonly children?: readonly string[];
  readonly to?: string | undefined;
  readonly role?: string | undefined;
  readonly replicas?: string | undefined;
  readonly acceptLoss?: boolean;
  readonly gone?: boolean;
};

function childOf(text: string): Child {
  const [, name, min] = /^(.+)=(.*)$/.exec(text) ?? [];
  if (name === undefined) throw new UsageError(`Expected a shard as name=first id, found ${quoted(text)}.`);
  return { name, min: integerOf(`the first id of ${name}`, min!, 0) };
}

export function requestOf(kind: Request["kind"], args: RequestArguments): Request {
  const { pool = "", server = "", shard = "", children = [], to, acceptLoss = false, gone = false } = args;
  const replicas = integerOf("--replicas", args.replicas ?? "1", 0);
  switch (kind) {
    case "promote":
      return { kind, pool, to: to === undefined ? null : checkedServer(to, "--to") };
    case "failover":
      return { kind, pool, acceptsLoss: acceptLoss };
    case "clone": {
      const role = ROLES.find((one) => one === (args.role ?? "standby"));
      if (role === undefined)
        throw new UsageError(`--role: expected active, standby or backup, found ${quoted(args.role)}.`);
      return { kind, pool, role };
    }
    case "rejoin":
      return { kind, pool, server: checkedServer(server, kind) };
    case "remove":
      return { kind, pool, server: checkedServer(server, kind), isGone: gone };
    case "add-spare":
      return { kind, server: checkedServer(server, kind) };
    case "split":
      return { kind, pool, children: children.map(childOf), replicas };
    case "cutover":
      return { kind, pool, ...childOf(shard), replicas };
    default:
      return { kind, pool };
  }
}
