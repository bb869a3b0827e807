/** `seedbed serve balancer` */
import { quoted, UsageError } from "../../runtime/errors.ts";
import type { Address } from "../../sim/host.ts";
import { isServiceName, type Registration } from "../../systems/balancer/directory.ts";
import { balancerSystem } from "../../systems/balancer/node/server.ts";
import { PROXY_DEFAULTS } from "../../systems/balancer/proxy-options.ts";
import { keyOf } from "../../systems/balancer/registry.ts";
import { WEIGHT_MAX } from "../../systems/balancer/vip.ts";
import { runServer } from "../../systems/kit/node/server.ts";
import {
  addressOf,
  destinationOf,
  microsecondsOf,
  type NodeArguments,
  nodesOf,
  serverOptions,
} from "./node-arguments.ts";

export type BalancerArguments = NodeArguments &
  Readonly<Record<"service" | "backend" | "join", readonly string[]>> &
  Readonly<Record<"maxConnections" | "connectTimeout" | "idleTimeout", string | undefined>>;

export async function serveBalancer(args: BalancerArguments): Promise<number> {
  const options = serverOptions("balancer", args);
  const system = balancerSystem({
    contacts: nodesOf("join", args.join, options),
    listens: listensOf(args.service),
    backends: backendsOf(args.backend),
    options: {
      connectionsMax: connectionsOf(args.maxConnections) ?? PROXY_DEFAULTS.connectionsMax,
      connectTimeoutUs: microsecondsOf("connect-timeout", args.connectTimeout) ?? PROXY_DEFAULTS.connectTimeoutUs,
      idleUs: microsecondsOf("idle-timeout", args.idleTimeout) ?? PROXY_DEFAULTS.idleUs,
    },
  });
  await runServer(system, options);
  return 0;
}

/** Splits "web=8080". */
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
    const address = addressOf("service", text);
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
    const backend = { service, ...destinationOf("backend", address), weight: Number(weight) };
    if (backends.has(keyOf(backend))) throw new UsageError(`--backend: ${keyOf(backend)} is given twice.`);
    backends.set(keyOf(backend), backend);
  }
  return [...backends.values()];
}

function connectionsOf(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (/^[1-9]\d{0,6}$/.test(text)) return Number(text);
  throw new UsageError(`--max-connections: expected an integer from 1 to 9999999, found ${quoted(text)}.`);
}
