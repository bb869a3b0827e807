/** Opens a file with the program that the user's desktop has for it. */
import { spawn } from "node:child_process";
import * as path from "node:path";
import { printable } from "../runtime/text/printable.ts";

const OPENERS: { readonly [platform: string]: readonly [string, ...string[]] } = {
  darwin: ["open"],
  // Use explorer.exe rather than `cmd /c start`, which would interpret "&" and "%" in the file's name.
  win32: ["explorer.exe"],
};

export function openInBrowser(file: string): void {
  const [command, ...words] = OPENERS[process.platform] ?? ["xdg-open"];
  const opener = spawn(command, [...words, path.resolve(file)], { detached: true, stdio: "ignore" });
  opener.on("error", () => process.stderr.write(printable(`${command} is missing: open ${file} yourself.\n`)));
  opener.unref();
}
