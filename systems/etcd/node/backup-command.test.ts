import fs from "node:fs";
import os from "node:os";
import path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { backupCommand } from "./backup-command.ts";

test("the refusal of a real etcd's directory names the command that saves it", async () => {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-backup-"));
  onTestFinished(() => fs.rmSync(directory, { recursive: true }));
  fs.mkdirSync(path.join(directory, "member", "wal"), { recursive: true });
  await expect(backupCommand({ directory, out: undefined, json: false })).rejects.toThrow("etcdctl snapshot save");
});
