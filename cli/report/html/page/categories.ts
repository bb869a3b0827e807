/** The categories of trace records, which the user can show or hide in the HTML report. */
import type { RunModel } from "./model.ts";

const COMPONENTS = ["client", "net", "disk", "host", "log", "observe", "nemesis"] as const;
export type Category = (typeof COMPONENTS)[number] | "packet" | "polling";

export const LABELS: { readonly [category in Category]: string } = {
  client: "clients",
  net: "network",
  disk: "disk",
  host: "hosts",
  log: "logs",
  observe: "state",
  nemesis: "faults",
  packet: "TCP packets",
  polling: "idle polling",
};

export const HIDDEN_AT_FIRST: ReadonlySet<Category> = new Set(["observe", "packet", "polling"]);

/** Returns the category of each trace record. */
export function categoriesOf({ page, action }: RunModel): readonly Category[] {
  const byAction = page.actions.map(categoryOf);
  return Array.from(action, (each, i) => page.service?.noise[i] || byAction[each]!);
}

function categoryOf(action: string): Category {
  if (action === "host.observe") return "observe";
  if (action === "host.log" || action === "host.print") return "log";
  const component = action.slice(0, action.indexOf("."));
  return COMPONENTS.find((category) => category === component) ?? "host";
}
