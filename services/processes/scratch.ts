/** The one temporary folder of this process's sandboxes. It is removed however the process ends. */
import { execFile, spawn, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import type { Socket } from "node:net";
import * as os from "node:os";
import * as path from "node:path";
import { promisify } from "node:util";
import { WAIT_MS_MAX, WORK_MS_MAX, within } from "./time-limit.ts";

/** Overlays leave folders without any permission, and a dying server may still create a file. */
const REMOVAL = 'for i in 1 2 3 4 5 6 7 8; do chmod -R u+rwX "$0"; rm -rf "$0" && break; sleep 0.2; done';
/** It holds Unix sockets, whose paths have at most 103 bytes, and overlays, whose options have separators. */
const USABLE = /^\/[\w./-]{1,40}$/;
/** Such as the volume of a container, whose files belong to another user, and come and go. */
const LEFT_OUT = /: (?:Permission denied|Operation not permitted|No such file or directory)$/;

let root: string | undefined;

export function scratchParent(): string {
  return fs.realpathSync(USABLE.test(os.tmpdir()) && fs.existsSync(os.tmpdir()) ? os.tmpdir() : "/tmp");
}

export function scratchFolder(): string {
  if (root === undefined) {
    const folder = fs.mkdtempSync(path.join(scratchParent(), "seedbed-real-"));
    // Without isolation, root runs the servers as another user.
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

/** What it leaves is removed at the end of this process. */
export async function remove(folder: string): Promise<void> {
  const removal = promisify(execFile)("/bin/sh", ["-c", REMOVAL, folder], { timeout: WAIT_MS_MAX });
  await within(WAIT_MS_MAX, `${folder} was not removed`, removal).catch(() => {});
}

/** Copies the contents of a folder into another. Links stay links. It leaves out what this user cannot read or create. */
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
