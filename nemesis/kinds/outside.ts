/**
 * The fault kinds of the host that simulates external HTTP services. For each call, that host checks which of the
 * active faults apply.
 */
import { z } from "zod";
import type { Control } from "../../sim/control.ts";
import type { ActiveFault } from "../../sim/kernel.ts";
import type { Random } from "../../sim/random.ts";
import { type OnHosts, onHosts, rate } from "./fields.ts";
import type { Executor, RecordsOf } from "./record.ts";

type OfCalls = OnHosts & { readonly perMillion: number };

export type OutsideFaults = {
  "http-429": OfCalls;
  "http-5xx": OfCalls;
  "http-slow": OfCalls & { readonly delayUs: number };
  "http-lost-reply": OfCalls;
  "http-5xx-applied": OfCalls;
};

export type OutsideFault = {
  readonly kind: keyof OutsideFaults;
  /** The hosts to which the fault applies. An empty list means all hosts. */
  readonly hosts: readonly string[];
  readonly perMillion: number;
  readonly delayUs: number;
  readonly active: ActiveFault;
};

/** Range of the delay of a slow HTTP response. Client timeouts range from a few seconds to 80 s (Stripe's client). */
const SLOW_US = { min: 500_000, max: 90_000_000 };
const DIRECTED = { perMillion: 1_000_000, forUs: 10_000_000 };

const inForce = new WeakMap<Control, Set<OutsideFault>>();

/** Returns the live set of the active faults of external HTTP services, in the order of their injection. */
export function outsideFaults(control: Control): Set<OutsideFault> {
  if (!inForce.has(control)) inForce.set(control, new Set());
  return inForce.get(control)!;
}

const inject: Executor<Pick<OutsideFault, "kind" | "perMillion"> & { readonly delayUs?: number }> = (
  { kind, perMillion, delayUs = 0 },
  { hosts },
  active,
  { control },
) => {
  const fault = { kind, hosts, perMillion, delayUs, active };
  outsideFaults(control).add(fault);
  return () => void outsideFaults(control).delete(fault);
};

/** Half of the faults affect every call, so that they outlast the retries of a client. */
const draw = (random: Random): OfCalls => ({ perMillion: random.pick([200_000, 500_000, 1_000_000, 1_000_000]) });

const ofCalls = {
  family: "network",
  effective: "a call was affected",
  harm: "passing",
  isOptIn: true,
  resource: null,
  fields: () => ({ ...onHosts, perMillion: rate }),
  // The faults last for seconds, because calls to external services are seconds apart.
  frequency: { perMille: 1_500, minUs: 1_000_000, maxUs: 8_000_000 },
  draw,
  directed: () => DIRECTED,
  inject,
} as const;

export const outsideKinds: RecordsOf<OutsideFaults> = {
  "http-429": { ...ofCalls, does: "The service does not act, and responds with 429 and Retry-After: 1." },
  "http-5xx": { ...ofCalls, does: "The service does not act, and responds with 500, 502 or 503." },
  "http-slow": {
    ...ofCalls,
    does: "The service acts at once, and responds late.",
    fields: () => ({ ...onHosts, perMillion: rate, delayUs: z.int().min(1) }),
    draw: (random) => ({ ...draw(random), delayUs: random.logarithmic(SLOW_US.min, SLOW_US.max) }),
    directed: () => ({ ...DIRECTED, delayUs: 3_000_000 }),
  },
  "http-lost-reply": { ...ofCalls, does: "The service acts, and resets the connection instead of responding." },
  "http-5xx-applied": { ...ofCalls, does: "The service acts, and responds with 500, 502 or 503." },
};

export const OUTSIDE_KINDS: readonly (keyof OutsideFaults)[] = Object.keys(outsideKinds) as (keyof OutsideFaults)[];
