/** Validates the field `upgrade` of a scenario, and what it needs of the other fields. */
import { z } from "zod";
import { showValue, suggestion } from "../../nemesis/issue.ts";

const SEE = "docs/services/upgrades.md has an example.";

export const upgradeSchema: z.ZodObject<{
  from: z.ZodType;
  nodes: z.ZodOptional<z.ZodArray<z.ZodString>>;
  allowsRollbacks: z.ZodOptional<z.ZodBoolean>;
}> = z.strictObject({
  from: z.custom((value) => typeof value === "function"),
  nodes: z.array(z.string()).min(1).optional(),
  allowsRollbacks: z.boolean().optional(),
});

type Shape = {
  readonly upgrade?: z.infer<typeof upgradeSchema> | undefined;
  readonly faults: { readonly kinds: readonly string[] };
  readonly nodeNames?: readonly string[] | undefined;
  readonly livenessOperations?: unknown;
  readonly finalOperations?: unknown;
};

export function requireUpgrade(scenario: Shape, complain: (path: string, what: string, next: string) => never): void {
  const { upgrade, faults, nodeNames } = scenario;
  const isListed = faults.kinds.includes("upgrade");
  if (upgrade === undefined) {
    if (isListed) complain("faults.kinds", '"upgrade" needs an old version in the field upgrade.', SEE);
    return;
  }
  if (!isListed) complain("faults.kinds", 'lacks "upgrade", so only the old version would run.', "Add it.");
  if (scenario.livenessOperations === undefined && scenario.finalOperations === undefined)
    complain("upgrade", "needs finalOperations or livenessOperations, which read what the old version stored.", SEE);
  upgrade.nodes?.forEach((name, i) => {
    if (nodeNames === undefined) complain("upgrade.nodes", "needs nodeNames.", "Omit it to upgrade all nodes.");
    if (!nodeNames.includes(name))
      complain(`upgrade.nodes[${i}]`, `no node ${showValue(name)}.`, suggestion(name, nodeNames, "Nodes"));
  });
}
