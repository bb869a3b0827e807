/**
 * Computes the hash that identifies the code a guest has run. Results record it, so that a replay can report changed
 * files.
 */
import { createHash } from "node:crypto";
import { eventHooks } from "../../engine/event-hooks.ts";
import type { Host } from "../../../sim/host.ts";
import { packageOf } from "../../user-code/caller.ts";
import { runAs } from "../../guards/guards.ts";
import { guestUse, OWN_CODE } from "../../guest-bridge/guest-use.ts";
import { withVerbatimHash, withLineFeeds } from "../../sources/line-endings.ts";
import { manifestOf } from "./project.ts";

/** A file's two hashes. `hash` treats CRLF in code as LF, and `verbatim` covers the exact bytes. */
export type FileHash = readonly [hash: bigint, verbatim: bigint];

/** Adds the hash of a file that the guest has loaded or read to the program's fingerprint. */
export type Fingerprint = (hash: FileHash) => void;

const BITS = 256;
const PACKAGE_BITS = 48;

guestUse.isLoaded = true;

/**
 * Each program's fingerprint in this run. It accumulates over boots, as a later boot may load less than an earlier one.
 */
const sums = new Map<string, { readonly parts: Set<bigint>; sum: bigint; verbatim: bigint }>();

/**
 * A top-level function, because a closure inside `startFingerprint` would keep each boot in memory until the run ends.
 */
function forgetSums(): void {
  sums.clear();
}

/**
 * Hashes a file. A string is code, whose line endings are normalized. Bytes are data, which the guest sees unchanged.
 */
export function hashOf(contents: string | Uint8Array): FileHash {
  const verbatim = sha256(contents);
  return [
    typeof contents === "string" && contents.includes("\r\n") ? sha256(withLineFeeds(contents)) : verbatim,
    verbatim,
  ];
}

function sha256(contents: string | Uint8Array): bigint {
  return BigInt(`0x${createHash("sha256").update(contents).digest("hex")}`);
}

/**
 * Returns the function that adds a file to a program's fingerprint. The fingerprint is a sum, so it is independent of
 * the files' order and paths. Call this in the first event of a boot.
 */
export function startFingerprint(host: Host, name: string): Fingerprint {
  guestUse.boots++;
  eventHooks().afterRun.push(forgetSums);
  const state = sums.get(name) ?? { parts: new Set(), sum: 0n, verbatim: 0n };
  sums.set(name, state);
  const hex = (sum: bigint): string =>
    BigInt.asUintN(BITS, sum)
      .toString(16)
      .padStart(BITS / 4, "0");
  return ([hash, verbatim]) => {
    if (state.parts.has(verbatim)) return;
    state.parts.add(verbatim);
    state.sum += hash;
    state.verbatim += verbatim;
    host.identify(name, withVerbatimHash(hex(state.sum), hex(state.verbatim)));
  };
}

/** The hashes of the modules that the present run has loaded. */
const modules = new Set<bigint>();

function forgetModules(): void {
  modules.clear();
  guestUse.packages.clear();
}

/** Adds a module to the hash of its package, so that a replay can name the package that has changed. */
export function noteModule({ file, hash: [hash] }: { readonly file: string; readonly hash: FileHash }): void {
  if (modules.has(hash)) return;
  if (modules.size === 0) eventHooks().afterRun.push(forgetModules);
  modules.add(hash);
  const folder = packageOf(file);
  const name = folder?.replaceAll("\\", "/").split("/node_modules/").at(-1) ?? OWN_CODE;
  const before = guestUse.packages.get(name);
  const version = before?.version ?? runAs(null, () => manifestOf(folder ?? null).version ?? "");
  const sum = BigInt.asUintN(PACKAGE_BITS, BigInt(`0x${before?.hash ?? 0}`) + hash);
  guestUse.packages.set(name, { version: `${version}`, files: (before?.files ?? 0) + 1, hash: sum.toString(16) });
}
