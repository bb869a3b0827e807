/** Manages the single temporary folder for all sandboxes of this process. It is removed however the process ends. */
import { execFile, spawn, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import type { Socket } from "node:net";
import * as os from "node:os";
import * as path from "node:path";
import { promisify } from "node:util";
import { WAIT_MS_MAX, WORK_MS_MAX, within } from "./time-limit.ts";

/**
 * The shell command that removes a folder. It resets permissions, because overlays leave folders without any, and
 * retries, because a dying server may still create a file.
 */
const REMOVAL = 'for i in 1 2 3 4 5 6 7 8; do chmod -R u+rwX "$0"; rm -rf "$0" && break; sleep 0.2; done';
/**
 * Matches a usable temporary directory. It must be short, since Unix socket paths have at most 103 bytes, and free of
 * the separators in overlay options.
 */
const USABLE = /^\/[\w./-]{1,40}$/;
/**
 * Matches the errors of `cp` that are ignored. They occur, for example, in a container's volume, whose files belong to
 * another user and may vanish.
 */
const LEFT_OUT = /: (?:Permission denied|Operation not permitted|No such file or directory)$/;

let root: string | undefined;

export function scratchParent(): string {
  return fs.realpathSync(USABLE.test(os.tmpdir()) && fs.existsSync(os.tmpdir()) ? os.tmpdir() : "/tmp");
}

export function scratchFolder(): string {
  if (root === undefined) {
    const folder = fs.mkdtempSync(path.join(scratchParent(), "seedbed-real-"));
    // Let other users enter the folder: without isolation, a root process runs the servers as another user.
    fs.chmodSync(folder, 0o711);
    const janitor = spawn("/bin/sh", ["-c", `read -r _; ${REMOVAL}`, folder], {
      cwd: "/",
      stdio: ["pipe", "ignore", "ignore"],
      detached: true,
    });
    janitor.unref();
    (janitor.stdin as Socket).unref();
    process.once("exit", () => {
      if (spawnSync("/bin/sh", ["-c", REMOVAL, folder], { timeout: WAIT_MS_MAX }).status === 0) janitor.kill();
    });
    root = folder;
  }
  return fs.mkdtempSync(`${root}/`);
}

/** Removes a scratch folder, and ignores failures. Anything left is removed when this process ends. */
export async function remove(folder: string): Promise<void> {
  const removal = promisify(execFile)("/bin/sh", ["-c", REMOVAL, folder], { timeout: WAIT_MS_MAX });
  await within(WAIT_MS_MAX, `${folder} was not removed`, removal).catch(() => {});
}

/**
 * Copies the contents of a folder into another, preserving symbolic links. Files that this user cannot read or create
 * are skipped.
 */
export async function copy(from: string, to: string): Promise<void> {
  const options = { env: { PATH: process.env["PATH"], LC_ALL: "C" }, maxBuffer: Number.POSITIVE_INFINITY };
  const copying = promisify(execFile)("cp", ["-a", `${from}/.`, to], { ...options, timeout: WORK_MS_MAX }).catch(
    (error) => {
      const lines: string[] = error.stderr.trim().split("\n");
      error.stderr = lines.filter((line) => !LEFT_OUT.test(line)).join("\n");
      if (error.code !== 1 || error.stderr !== "") throw error;
    },
  );
  await within(WORK_MS_MAX, "the copy did not end", copying);
}
