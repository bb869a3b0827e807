/**
 * Stamps a recorded flow's `source` with a checksum of its steps, so that `seedbed record` replaces only flows that the
 * user has not edited.
 */
import { crc32 } from "node:zlib";
import type { Flow } from "../flows/flow.ts";

/** Returns the flow with the checksum appended to its `source`, which must be the command that was recorded. */
export function stamped(flow: Flow): Flow {
  return { ...flow, source: sourceOf(flow.source ?? "", flow) };
}

export function isRecorded({ source = "" }: Flow): boolean {
  return /, recorded \([\da-f]{8}\)$/.test(source);
}

export function isUneditedRecording(flow: Flow, command: string): boolean {
  return flow.source === sourceOf(command, flow);
}

function sourceOf(command: string, { steps }: Flow): string {
  return `${command}, recorded (${crc32(JSON.stringify(steps)).toString(16).padStart(8, "0")})`;
}
