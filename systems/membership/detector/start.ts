/** Starts the failure detector that the options select. */
import type { Host } from "../../../sim/host.ts";
import type { Detector, DetectorCallbacks } from "./detector.ts";
import type { DetectorOptions } from "./options.ts";
import { startPing } from "./ping.ts";
import { startSwim } from "./swim.ts";

/** Starts the ping or SWIM detector. Resolves once the detector has loaded any state that it keeps on disk. */
export async function startDetector(
  host: Host,
  options: DetectorOptions,
  callbacks: DetectorCallbacks,
): Promise<Detector> {
  if (options.kind === "swim") return startSwim(host, options.swim, callbacks);
  return startPing(host, options.ping, callbacks);
}
