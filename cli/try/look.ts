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
      `${name} blocked the event loop for ${LOOK_MS_MAX / 1000} s without any fault. Check it for an infinite loop.`,
    );
  if (status === EXIT.usage) throw new UsageError(stderr);
  if (status !== 0) throw new Error(`Probing ${name} failed with exit code ${status}: ${stderr}`);
  const looked = JSON.parse(stdout) as Looked;
  if (looked.trouble === null && looked.ports.length > 0) return looked;
  throw new UsageError(whyNot(name, looked));
}

function whyNot(name: string, { trouble, printed, missing }: Looked): string {
  const lines = [trouble ?? `${name} does not listen on any TCP port, so a client cannot connect to it.`];
  if (printed.length > 0) lines.push("It printed:", ...printed.map((line) => `  ${line}`));
  if (missing.length > 0)
    lines.push(
      `It could not connect to ${missing.join(", ")}. try runs only the service, without its dependencies.`,
      "docs/guests-redis.md shows a scenario that runs a database on a second host.",
    );
  else lines.push("If it needs environment variables, pass them with --env NAME=value.");
  return lines.join("\n");
}
