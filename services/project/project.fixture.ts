import * as fs from "node:fs";
import * as path from "node:path";
import { temporaryFolder } from "../../tests/cli/seedbed.ts";

/** A temporary directory with these files. Plain objects are written as JSON. */
export function folderWith(files) {
  const folder = temporaryFolder();
  for (const [name, contents] of Object.entries(files)) {
    fs.mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    fs.writeFileSync(path.join(folder, name), contents.constructor === Object ? JSON.stringify(contents) : contents);
  }
  return folder;
}
