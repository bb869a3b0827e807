/** Builds the list of faults for a run's HTML page. */
import type { Fault, Plan } from "../../../nemesis/index.ts";
import type { TraceRecord } from "../../../sim/trace.ts";
import type { PageFault } from "./page-data.ts";

/**
 * Returns the faults that the trace shows as injected. `plan` supplies their details, and is undefined if the plan is
 * not known. `from` and `to` delimit the records that the page contains.
 */
export function faultsOf(
  trace: readonly TraceRecord[],
  hosts: readonly string[],
  plan: Plan | undefined,
  { from, to }: { readonly from: number; readonly to: number },
): PageFault[] {
  const faults = new Map<number, PageFault>();
  for (const [at, { action, timeUs, data }] of trace.entries()) {
    if (action === "nemesis.strike") {
      const links = (data!["links"] as readonly string[]).flatMap((link) => link.split(/[^\w.-]+/));
      const struck = new Set([...(data!["hosts"] as readonly string[]), ...links]);
      const places = hosts.flatMap((host, i) => (struck.has(host) ? [i] : []));
      faults.set(Number(data!["fault"]), {
        kind: String(data!["kind"]),
        record: at >= from && at < to ? at - from : null,
        startUs: timeUs,
        endUs: null,
        hosts: places,
        effects: 0,
        details: detailsOf(plan?.faults[Number(data!["fault"])]),
      });
    }
    if (action !== "nemesis.heal") continue;
    const fault = faults.get(Number(data!["fault"]));
    if (fault !== undefined)
      faults.set(Number(data!["fault"]), { ...fault, endUs: timeUs, effects: Number(data!["effects"]) });
  }
  return [...faults.values()];
}

/** The fields that every planned fault may have. `detailsOf` omits them, because the page shows them in other ways. */
const COMMON = new Set(["kind", "atUs", "forUs", "when", "struck", "hosts", "groups", "links"]);

/** Describes the parameters specific to a fault's kind, such as the length of a delay or of a clock jump. */
export function detailsOf(fault: Fault | undefined): string {
  const fields = Object.entries(fault ?? {}).filter(([name]) => !COMMON.has(name));
  return fields.map(([name, value]) => detailOf(name, value)).join(", ");
}

function detailOf(name: string, value: unknown): string {
  if (name === "shape") return String(value);
  if (typeof value === "boolean") return value ? name : `not ${name}`;
  if (typeof value !== "number") return `${name} ${typeof value === "string" ? value : JSON.stringify(value)}`;
  if (name.endsWith("Us")) return `${name.slice(0, -2)} ${value / 1000} ms`;
  return name === "perMillion" ? `${value / 10_000} %` : `${name} ${value}`;
}
