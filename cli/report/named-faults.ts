/** Names the faults of a run with their hosts or links, for the line `faults:` and for the output of `run`. */
import { listed } from "../../explain/story/lines/words.ts";
import { isHoldOfScript } from "../../nemesis/execute/scripted.ts";
import { familyOf, isFaultKind } from "../../nemesis/kinds/registry.ts";
import type { Plan } from "../../nemesis/plan.ts";
import type { FaultWindow } from "../../run/result.ts";

/** A fault with a label such as "kill (n2)". For an instantaneous fault, the window's end equals its start. */
export type NamedFault = FaultWindow & { readonly text: string };

export function namedFaults(windows: readonly FaultWindow[], plan: Plan | null | undefined): NamedFault[] {
  // Fault windows do not name network links, so take the links from the plan's injected faults, which are in the same
  // order.
  const injected = plan?.faults.filter(({ struck }) => struck !== undefined) ?? [];
  return windows.map((window, i) => {
    const { name, hosts = [], children, isKeptDown, startUs } = window;
    const { links = [], order = [] } = injected[i]?.struck ?? {};
    const isEverywhere = injected[i] !== undefined && isFaultKind(window.kind) && familyOf(window.kind) === "network";
    const scope = isHoldOfScript(injected[i]) ? "by the script" : "all links";
    const targets = [children ?? [...hosts, ...links], order].find(({ length }) => length > 0);
    const kind = name !== undefined ? `action ${name}` : window.kind;
    const text = `${isKeptDown ? "kept down by healing=core" : kind}${placeText(targets ?? (isEverywhere ? [scope] : []))}`;
    const isInstant = name !== undefined || kind === "kill-child";
    return { ...window, kind, text, endUs: isInstant ? startUs : window.endUs };
  });
}

export function placeText(targets: readonly string[]): string {
  return targets.length === 0 ? "" : ` (${listed(targets).replaceAll(">", "→")})`;
}
