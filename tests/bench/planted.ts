/** The systems of protocols/ and systems/. Each is correct unless the environment variable `BUG` names one of its bugs. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";

export const FOLDERS = ["protocols", "systems"];

/** By the file of each scenario. */
export const PLANTED: { readonly [file: string]: readonly string[] } = {
  "protocols/raft.scenario.mjs": [
    "vote-not-persisted",
    "stale-reply-counted",
    "truncate-on-duplicate",
    "read-without-quorum",
    "snapshot-drops-sessions",
  ],
  "protocols/primary-backup.scenario.mjs": [
    "read-not-forwarded",
    "promoted-before-ack",
    "transfer-drops-sessions",
    "old-transfer-installed",
    "ack-before-sync",
    "compaction-not-durable",
  ],
  "protocols/lease.scenario.mjs": [
    "lease-from-reply",
    "no-wait-after-boot",
    "grant-before-sync",
    "stale-release",
    "reply-counted-twice",
    "late-grant-counted",
  ],
  "systems/chain/chain.scenario.ts": [
    "tail-reads-early",
    "no-resend",
    "no-lease-wait",
    "old-epoch-accepted",
    "rejoin-keeps-log",
  ],
  "systems/saga/saga.scenario.ts": [
    "dual-write",
    "marked-before-sent",
    "inbox-checked-early",
    "refund-leaves-no-mark",
    "ids-restart",
  ],
  "systems/seats/seats.scenario.ts": [
    "sweep-unconditional",
    "second-seat-unchecked",
    "answer-stored-later",
    "timeout-means-no",
    "wall-clock-expiry",
  ],
  "systems/quorum/quorum.scenario.ts": [
    "no-write-back",
    "retry-new-tag",
    "copy-from-one",
    "seal-in-memory",
    "ids-restart",
  ],
};

export type Project = { readonly folder: string; readonly main: string };

/** Copies the systems and their scenarios into `folder`. */
export function copySystems(folder: string): void {
  fs.writeFileSync(path.join(folder, "package.json"), '{ "type": "module" }');
  for (const name of FOLDERS) fs.cpSync(new URL(name, import.meta.url), path.join(folder, name), { recursive: true });
}

/** A temporary project with an installed package. */
export function projectWith(installed: string): Project {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-bench-"));
  process.once("exit", () => fs.rmSync(folder, { recursive: true, force: true }));
  copySystems(folder);
  fs.mkdirSync(path.join(folder, "node_modules"));
  fs.symlinkSync(path.resolve(installed), path.join(folder, "node_modules/seedbed"));
  return { folder, main: path.resolve(installed, "dist/cli/main.js") };
}
