/**
 * The process that looks at a service: `main.ts REQUEST`, a LookRequest as JSON. Prints what it found (Looked) as JSON;
 * exit code 64 with a message on stderr for a program that cannot be bundled. In a process of its own, since a program
 * may never give the thread back.
 */
import { EXIT, UsageError } from "../../errors.ts";
import { look } from "./look.ts";
import type { LookRequest } from "./looked.ts";

try {
  const looked = await look(JSON.parse(process.argv[2]!) as LookRequest);
  process.stdout.write(`${JSON.stringify(looked)}\n`);
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  process.stderr.write(error.message);
  process.exitCode = EXIT.usage;
}
