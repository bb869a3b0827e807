/**
 * A helper program that loads the given file as a campaign's runner process does. Its last line of output lists all
 * loaded files, as JSON.
 */
import { Session } from "node:inspector";
import { fileURLToPath, pathToFileURL } from "node:url";
import { EXIT } from "../../runtime/command/errors.ts";
import { prepareForUserFiles } from "../../runtime/user-code/user-files.ts";

process.on("disconnect", () => process.exit(EXIT.interrupted));
await prepareForUserFiles(process.argv.at(-1));
try {
  await import(pathToFileURL(process.argv.at(-1)!).href);
} catch (error) {
  process.stderr.write(error instanceof Error ? error.message : String(error));
  process.exit(EXIT.usage);
}

// Collect the loaded files from the debugger, which lists ES modules and CommonJS modules regardless of their loader.
const files: string[] = [];
const session = new Session();
session.connect();
session.on("Debugger.scriptParsed", ({ params: { url } }) =>
  files.push(url.startsWith("file:") ? fileURLToPath(url) : url),
);
session.post("Debugger.enable");
session.disconnect();
process.stdout.write(`\n${JSON.stringify(files)}`, () => process.exit());
