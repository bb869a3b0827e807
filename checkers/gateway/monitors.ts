/**
 * The checks of the event gateway as monitors, one for each property. systems/gateway/docs/gateway.md lists the
 * properties.
 */
import type { Monitor, Violation } from "../monitor.ts";
import { checkAccounting } from "./accounting.ts";
import { Caches } from "./caches.ts";
import { checkConfiguration, checkReferences } from "./configuration.ts";
import { checkDeliveries } from "./deliveries.ts";
import { checkExactlyOnce } from "./exactly-once.ts";
import { type Demand, PROPERTIES } from "./properties.ts";
import type { GatewayRecords } from "./record.ts";
import { checkResponses } from "./responses.ts";
import type { Traffic } from "./traffic.ts";

export type GatewayMonitors = { readonly monitors: readonly Monitor<GatewayRecords>[]; readonly caches: Caches };

export function gatewayMonitors(traffic: Traffic): GatewayMonitors {
  const { isCalm } = traffic.limits;
  const properties = PROPERTIES.filter((name) => isCalm || name !== "exactly-once");
  const found = new Map(properties.map((name) => [name, { judged: 0, violations: [] as Violation[] }]));
  const demand: Demand = (property, condition, message) => {
    const tally = found.get(property)!;
    tally.judged++;
    if (!condition) tally.violations.push({ message: message(), timeUs: traffic.nowUs });
    return condition;
  };
  const checks = [checkReferences, checkConfiguration, checkDeliveries, checkResponses, checkAccounting];
  const caches = new Caches(traffic, demand);
  traffic.hooks.push(
    caches,
    ...[...checks, ...(isCalm ? [checkExactlyOnce] : [])].map((check) => check(traffic, demand)),
  );
  // Only the first monitor listens to observations. It runs the checks of all properties.
  const shared = { listens: traffic.listens, finish: () => traffic.notify((hooks) => hooks.finished?.()) };
  const monitors = [...found].map(([name, tally], i) => ({
    name,
    violations: tally.violations,
    judged: () => tally.judged,
    ...(i === 0 ? shared : { listens: {} }),
  }));
  return { monitors, caches };
}
