// The settings of a command-line tool, one file for each key. Several instances of the tool may run at once.
import fs from "node:fs";

const FOLDER = "/root/.settings";
fs.mkdirSync(FOLDER, { recursive: true });

export function read(key) {
  const file = `${FOLDER}/${key}.json`;
  return fs.existsSync(file) ? JSON.parse(fs.readFileSync(file, "utf8")) : null;
}

// Writes a draft and renames it, so that a reader never sees half of a value.
export function write(key, value) {
  const draft = `${FOLDER}/${key}.draft`;
  fs.writeFileSync(draft, JSON.stringify(value));
  fs.renameSync(draft, `${FOLDER}/${key}.json`);
}
