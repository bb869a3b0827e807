/**
 * The entry point of the probe process. Reads a `LookRequest` as JSON from stdin, and prints the result (`Looked` or
 * `Refused`) as JSON. If a program cannot be loaded, exits with code 64 and a message on stderr. The probe has its own
 * process because the application may block the thread forever.
 */
import { readFileSync } from "node:fs";
import { EXIT, UsageError } from "../../runtime/command/errors.ts";
import { loadSecrets } from "../secret-variables.ts";
import { look } from "./look.ts";
import type { LookRequest } from "./looked.ts";

try {
  const request = JSON.parse(readFileSync(0, "utf8")) as LookRequest;
  loadSecrets([request.flows, request.drafts], "A flow");
  const looked = await look(request);
  process.stdout.write(`${JSON.stringify(looked)}\n`);
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  process.stderr.write(error.message);
  process.exitCode = EXIT.usage;
}
