/**
 * The schema of a scenario's field `faults`, and the checks that its fields agree with each other and with the host
 * names.
 */
import { z } from "zod";
import { CONDITIONS } from "../../nemesis/draw/fitted/conditions.ts";
import { showValue, suggestion } from "../../nemesis/issue.ts";
import { type FaultKind, KNOWN_KINDS } from "../../nemesis/kinds/registry.ts";
import { type Spared, sparedHostsOf } from "../../nemesis/reach.ts";
import { OPERATIONS } from "../../sim/disk/service-queue.ts";

const SEE = "docs/simulation/nemesis.md describes it.";

export const anyFunction: z.ZodType<(...args: never) => unknown> = z.custom<(...args: never) => unknown>(
  (value) => typeof value === "function",
);
const texts = z.array(z.string().min(1));
const kinds = z.array(z.enum(KNOWN_KINDS));

type Names = z.ZodOptional<z.ZodArray<z.ZodString>>;

export const pointsSchema: z.ZodObject<{ disk: Names; message: Names; mark: Names; state: Names }> = z.strictObject({
  disk: texts.optional(),
  message: texts.optional(),
  mark: texts.optional(),
  state: texts.optional(),
});

export const faultsSchema: z.ZodType<Faults> & { readonly shape: object } = z.strictObject({
  kinds,
  clientKinds: kinds.optional(),
  clientTargets: texts.optional(),
  spared: z
    .union(
      [texts, z.record(z.string(), kinds)],
      'expected hosts, as in ["db"], or kinds by host, as in { db: ["kill"] }',
    )
    .optional(),
  lastingHarmMax: anyFunction.optional(),
  selfQuarantined: kinds.optional(),
  mayRefuseDamage: z.boolean().optional(),
  favouredKinds: kinds.optional(),
  classes: z.array(z.looseObject({})).optional(),
  hasActions: z.boolean().optional(),
  impliedKinds: z.strictObject({ nodes: kinds, clients: kinds }).optional(),
  addedKinds: z.looseObject({}).optional(),
  trials: z.array(z.looseObject({})).optional(),
  kindsOfParts: z.strictObject({ nodes: kinds, clients: kinds }).optional(),
  uncrashed: texts.optional(),
  points: pointsSchema.optional(),
  episodes: anyFunction.optional(),
  timing: z.union([z.literal("auto"), anyFunction], 'expected "auto" or a function').optional(),
  conditions: z.array(z.enum(CONDITIONS)).optional(),
  storms: z.boolean().optional(),
  coldStarts: z
    .strictObject({ replicas: z.union([z.literal(true), texts]).optional(), readsFirst: z.boolean().optional() })
    .optional(),
  killsClients: z.boolean().optional(),
  childKillsPerMillion: z.int().min(0).max(1_000_000).optional(),
  intensityPerMille: z.int().min(0).max(1_000_000).optional(),
  variant: anyFunction.optional(),
  learnsTiming: z.boolean().optional(),
  profile: z.looseObject({}).optional(),
});

type Faults = {
  readonly kinds: readonly FaultKind[];
  readonly clientKinds?: readonly FaultKind[] | undefined;
  readonly killsClients?: boolean | undefined;
  readonly spared?: Spared | undefined;
  readonly conditions?: readonly string[] | undefined;
  readonly timing?: unknown;
  readonly learnsTiming?: boolean | undefined;
  readonly points?: { readonly disk?: readonly string[] | undefined } | undefined;
};

export function isOnlyForNodes(kind: string): boolean {
  return kind === "upgrade" || kind === "group-crash" || kind.startsWith("http-");
}

export function requireFaults(
  { clientKinds = [], spared, points, conditions = [], timing, learnsTiming }: Faults,
  nodeNames: readonly string[] | undefined,
  complain: (path: string, what: string, next: string) => never,
): void {
  if (conditions.length > 0 && timing !== "auto" && !learnsTiming)
    complain("faults.conditions", 'are drawn only with timing: "auto".', SEE);
  const disk = [...OPERATIONS, ...OPERATIONS.map((name) => `${name}-done`)] as readonly string[];
  points?.disk?.forEach((name, i) => {
    if (disk.includes(name)) return;
    complain(`faults.points.disk[${i}]`, `no disk operation ${showValue(name)}.`, suggestion(name, disk, "Operations"));
  });
  clientKinds.forEach((kind, i) => {
    if (isOnlyForNodes(kind)) complain(`faults.clientKinds[${i}]`, `${showValue(kind)} applies only to nodes.`, SEE);
  });
  for (const host of sparedHostsOf(spared)) {
    if (nodeNames?.includes(host) || (nodeNames ? /^c[1-9]\d*$/ : /^[nc][1-9]\d*$/).test(host)) continue;
    const next = nodeNames ? suggestion(host, nodeNames, "Nodes") : "Hosts are n1, n2, … and c1, c2, ….";
    complain("faults.spared", `no host ${showValue(host)}.`, next);
  }
}
