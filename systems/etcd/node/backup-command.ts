/** Implements the command `seedbed backup`. */
import fs from "node:fs";
import path from "node:path";
import { UsageError } from "../../../runtime/command/errors.ts";
import { printable } from "../../../runtime/text/printable.ts";
import { StartError } from "../../../runtime/real/errors.ts";
import { saveStoppedMember } from "./stopped-member.ts";

type BackupArguments = { readonly directory: string; readonly out: string | undefined; readonly json: boolean };

export async function backupCommand({ directory, out, json }: BackupArguments): Promise<number> {
  if (out !== undefined && fs.existsSync(out)) throw new UsageError(`--out: ${out} exists. Choose a new file.`);
  if (out !== undefined && path.resolve(out).startsWith(path.resolve(directory) + path.sep))
    throw new UsageError(`--out: ${out} is inside the data directory. Choose a file outside it.`);
  if (fs.existsSync(path.join(directory, "member", "wal")))
    throw new StartError(
      "foreign",
      `${directory} holds data of etcd itself, and this command reads only that of seedbed serve etcd. ` +
        "Run etcdctl snapshot save against a running member.",
    );
  const found = await saveStoppedMember(directory, out);
  if (found === null) throw new StartError("empty", `The data directory ${directory} holds no log.`);
  const { cluster, member, term, index, revision } = found;
  const lines = [
    `Member ${member} of cluster ${cluster}: term ${term}, index ${index}, revision ${revision}.`,
    out === undefined ? "Nothing was saved. Use --out FILE to save a backup." : `Saved to ${out}.`,
  ];
  const text = json ? JSON.stringify({ ...found, file: out ?? null }) : lines.join("\n");
  process.stdout.write(printable(`${text}\n`));
  return 0;
}
