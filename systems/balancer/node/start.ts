/** Checks the flags of `seedbed serve balancer`, and starts the server. */
import { integerOf, microsecondsOf } from "../../../runtime/command/values.ts";
import { quoted, UsageError } from "../../../runtime/command/errors.ts";
import type { Address } from "../../../sim/host.ts";
import { addressOf, destinationOf } from "../../kit/node/addresses.ts";
import { type DataLossArguments, type NodeArguments, nodesOf, serverOptions } from "../../kit/node/arguments.ts";
import type { NodeDefaults } from "../../kit/node/flags.ts";
import { runServer } from "../../kit/node/server.ts";
import { isServiceName, type Registration } from "../directory.ts";
import { PROXY_DEFAULTS } from "../proxy-options.ts";
import { keyOf } from "../registry.ts";
import { WEIGHT_MAX } from "../vip.ts";
import { balancerSystem } from "./server.ts";

type BalancerArguments = NodeArguments &
  DataLossArguments &
  Readonly<Record<"service" | "backend" | "join", readonly string[]>> &
  Readonly<Record<"maxConnections" | "connectTimeout" | "idleTimeout", string | undefined>>;

const CONNECTIONS_MAX = 9_999_999;

export async function start(args: BalancerArguments, defaults: NodeDefaults): Promise<number> {
  const listens = listensOf(args.service);
  const services = [...listens].map(([name, { host }]) => ({
    setting: `--service ${name}`,
    host,
    isProtected: false,
    protection: null,
  }));
  const options = serverOptions(defaults, args, services);
  const system = balancerSystem({
    contacts: nodesOf("--join", args.join, options),
    listens,
    backends: backendsOf(args.backend),
    skipsDamage: args.acceptDataLoss === true,
    options: {
      connectionsMax:
        integerOf("--max-connections", args.maxConnections, 1, CONNECTIONS_MAX) ?? PROXY_DEFAULTS.connectionsMax,
      connectTimeoutUs: microsecondsOf("--connect-timeout", args.connectTimeout) ?? PROXY_DEFAULTS.connectTimeoutUs,
      idleUs: microsecondsOf("--idle-timeout", args.idleTimeout) ?? PROXY_DEFAULTS.idleUs,
    },
  });
  await runServer(system, options);
  return 0;
}

/**
 * Splits a flag's value, such as "web=8080", into the service name and the rest. Throws UsageError for an invalid name.
 */
function named(flag: string, value: string): readonly [service: string, rest: string] {
  const [, service = "", rest = ""] = /^([^=]*)=(.*)$/s.exec(value) ?? [];
  if (isServiceName(service)) return [service, rest];
  throw new UsageError(
    `--${flag}: expected a lower-case name and an address, such as web=8080, found ${quoted(value)}.`,
  );
}

function listensOf(values: readonly string[]): Map<string, Address> {
  const listens = new Map<string, Address>();
  for (const [service, text] of values.map((value) => named("service", value))) {
    const address = addressOf("--service", text);
    if (listens.has(service)) throw new UsageError(`--service: ${service} is given twice.`);
    if ([...listens.values()].some(({ port }) => port === address.port))
      throw new UsageError(`--service: port ${address.port} is given twice.`);
    listens.set(service, address);
  }
  return listens;
}

function backendsOf(values: readonly string[]): Registration[] {
  const backends = new Map<string, Registration>();
  for (const [service, text] of values.map((value) => named("backend", value))) {
    const [, address, weight = "1"] = /^([^,]*)(?:,weight=(\d+))?$/.exec(text) ?? [];
    if (address === undefined || Number(weight) > WEIGHT_MAX)
      throw new UsageError(
        `--backend: expected one address and at most ",weight=<0 to ${WEIGHT_MAX}>", found ${quoted(text)}.`,
      );
    const backend = { service, ...destinationOf("--backend", address), weight: Number(weight) };
    if (backends.has(keyOf(backend))) throw new UsageError(`--backend: ${keyOf(backend)} is given twice.`);
    backends.set(keyOf(backend), backend);
  }
  return [...backends.values()];
}
