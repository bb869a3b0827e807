/** The hash by which a result names the code that a guest has run, so that a replay can report changed files. */
import { createHash } from "node:crypto";
import { eventHooks } from "../../event-hooks.ts";
import type { Host } from "../../../sim/host.ts";

/** Adds the hash of a file that the guest has loaded or read. */
export type Fingerprint = (hash: bigint) => void;

const BITS = 256;

/** By program name, for the present run: a later boot may end before it has loaded what an earlier one did. */
const sums = new Map<string, { readonly parts: Set<bigint>; sum: bigint }>();

/** A closure of `startFingerprint` would keep each boot in memory until the run ends. */
function forgetSums(): void {
  sums.clear();
}

export function hashOf(contents: string | Uint8Array): bigint {
  return BigInt(`0x${createHash("sha256").update(contents).digest("hex")}`);
}

/** Called in the first event of a boot. The hash is a sum, so it depends on neither the order nor the paths of files. */
export function startFingerprint(host: Host, name: string): Fingerprint {
  eventHooks().afterRun.push(forgetSums);
  const state = sums.get(name) ?? { parts: new Set(), sum: 0n };
  sums.set(name, state);
  return (hash) => {
    if (state.parts.has(hash)) return;
    state.parts.add(hash);
    state.sum = BigInt.asUintN(BITS, state.sum + hash);
    host.identify(name, state.sum.toString(16).padStart(BITS / 4, "0"));
  };
}
