/** Loads the flows that an application's definition names. */
import { createHash } from "node:crypto";
import { shownPath, UsageError } from "../../runtime/command/errors.ts";
import type { Host } from "../../sim/host.ts";
import type { Application } from "../definition.ts";
import type { Layout } from "../layout.ts";
import { loadSecrets } from "../secret-variables.ts";
import { readFlows } from "./file.ts";
import type { Flow, Step } from "./flow.ts";
import { databaseOf, NO_DATABASE } from "./sql.ts";

/** Returns the flows in the application's `flows` and `generatedFlows` files. Throws UsageError for an invalid file. */
export function flowsOf({ flows: file, generatedFlows }: Application, layout: Layout): readonly Flow[] {
  if (file === undefined) return [];
  const checkTarget = ({ to, sql }: Step): string | null => {
    if (sql === undefined) {
      const isKnown = to === undefined || layout.programs.some(({ group, port }) => group === to && port !== null);
      return isKnown ? null : `${JSON.stringify(to)} is no program with a port.`;
    }
    return databaseOf(layout, to) === undefined ? NO_DATABASE : null;
  };
  const flows = readFlows(file, checkTarget);
  if (flows.length === 0) throw new UsageError(`${shownPath(file)} has no flow.`);
  const generated = generatedFlows === undefined ? [] : readFlows(generatedFlows, checkTarget);
  loadSecrets([flows, generated], shownPath(file), file);
  // A flow in the user's file overrides a generated flow with the same name.
  return [...flows, ...generated.filter(({ name }) => !flows.some((flow) => flow.name === name))];
}

/** Records a hash of the flows in the run, so that a replay can detect that they have been edited. */
export function identifyFlows(host: Host, flows: readonly Flow[]): void {
  if (flows.length > 0) host.identify("the flows", createHash("sha256").update(JSON.stringify(flows)).digest("hex"));
}

/** Returns a flow that sends the application's `requests` in order, for episodes that have no file of flows. */
export function flowOfRequests({ requests = {} }: Application): Flow {
  const steps = Object.entries(requests).map(([request, { to, headers, body }]) => ({
    request,
    ...(to === undefined ? {} : { to }),
    ...(headers === undefined ? {} : { headers }),
    ...(body === undefined ? {} : { body }),
  }));
  return { name: "requests", steps };
}
