/** Has a service looked at by a process of its own, and says what is wrong when there is nothing to go on with. */
import { spawnSync } from "node:child_process";
import * as path from "node:path";
import type { Looked, LookRequest } from "../../runtime/guests/look/looked.ts";
import { EXIT, UsageError } from "../../runtime/errors.ts";
import { ownProgram } from "../../runtime/spawn.ts";

/** Bundling a large program takes most of it. */
const LOOK_MS_MAX = 120_000;
const OUTPUT_BYTES_MAX = 10_000_000;

/** Throws UsageError for a service that does not start, or that nobody can use. */
export function lookAt(request: LookRequest): Looked {
  const name = path.basename(request.entry);
  const { status, stdout, stderr, error } = spawnSync(
    process.execPath,
    [...ownProgram("../../runtime/guests/look/main", import.meta.url), JSON.stringify(request)],
    { encoding: "utf8", timeout: LOOK_MS_MAX, killSignal: "SIGKILL", maxBuffer: OUTPUT_BYTES_MAX },
  );
  if ((error as NodeJS.ErrnoException | undefined)?.code === "ETIMEDOUT")
    throw new UsageError(
      `${name} did not give the thread back within ${LOOK_MS_MAX / 1000} s, without any fault: it loops without an end.`,
    );
  if (status === EXIT.usage) throw new UsageError(stderr);
  if (status !== 0) throw new Error(`Looking at ${name} ended with ${status}: ${stderr}`);
  const looked = JSON.parse(stdout) as Looked;
  if (looked.trouble === null && looked.ports.length > 0) return looked;
  throw new UsageError(whyNot(name, looked));
}

function whyNot(name: string, { trouble, printed, missing }: Looked): string {
  const lines = [trouble ?? `${name} listens to no port, so there is nothing that a client could ask.`];
  if (printed.length > 0) lines.push("It printed:", ...printed.map((line) => `  ${line}`));
  if (missing.length > 0)
    lines.push(
      `It wanted ${missing.join(", ")}, where nothing listens. Only the service itself runs here; docs/guests.md`,
      "shows how a scenario gives the other program a host of its own.",
    );
  else lines.push("Settings that it needs are given with --env NAME=value.");
  return lines.join("\n");
}
