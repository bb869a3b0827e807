/**
 * The process that looks at a service: reads a LookRequest as JSON on stdin. Prints what it found (Looked or Refused) as JSON;
 * exit code 64 with a message on stderr for a program that cannot be loaded. In a process of its own, since a program
 * may never give the thread back.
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
