/**
 * The entry point of the probe process. Reads a `ProbeRequest` as JSON from stdin, and prints the result (`ProbeResult`
 * or `EngineRefusal`) as JSON. If a program cannot be loaded, exits with code 64 and a message on stderr.
 * The probe has its own process because the application may block the thread forever.
 */
import { readFileSync } from "node:fs";
import { EXIT, UsageError } from "../../runtime/command/errors.ts";
import { loadSecrets } from "../secret-variables.ts";
import { probeApplication } from "./probe-application.ts";
import type { ProbeRequest } from "./probe-result.ts";

try {
  const request = JSON.parse(readFileSync(0, "utf8")) as ProbeRequest;
  loadSecrets([request.flows, request.drafts], "A flow");
  const looked = await probeApplication(request);
  process.stdout.write(`${JSON.stringify(looked)}\n`);
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  process.stderr.write(error.message);
  process.exitCode = EXIT.usage;
}
