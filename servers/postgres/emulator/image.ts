/** What initdb leaves, as one file: running it takes seconds, unpacking its result does not. */
import * as fs from "node:fs";
import * as path from "node:path";
import { deserialize, serialize } from "node:v8";
import { openDatabase, sync } from "./database.ts";

/** Relative paths, parents first; null is a folder. */
type Image = readonly (readonly [string, Uint8Array | null])[];

/** Several processes may do this at once: the last one wins. */
export async function writeImage(file: string): Promise<void> {
  fs.mkdirSync(path.dirname(file), { recursive: true });
  const folder = fs.mkdtempSync(`${file}.`);
  const database = await openDatabase(folder, ["fsync=off"]);
  await database.close();
  const image: Image = fs
    .readdirSync(folder, { recursive: true, encoding: "utf8" })
    // The two templates are two thirds of the files, and the one backend could not connect to a copy of them anyway.
    .filter((name) => !/^base\/[14]\//.test(name))
    .sort((a, b) => (a < b ? -1 : 1))
    .map((name) => [name, fs.statSync(`${folder}/${name}`).isFile() ? fs.readFileSync(`${folder}/${name}`) : null]);
  fs.writeFileSync(`${folder}/image`, serialize(image));
  fs.renameSync(`${folder}/image`, file);
  fs.rmSync(folder, { recursive: true });
}

/** After a crash at any moment the folder is whole or absent. */
export function unpackImage(file: string, folder: string): void {
  if (!fs.existsSync(folder)) {
    const part = `${folder}.part`;
    const image: Image = [["", null], ...deserialize(fs.readFileSync(file))];
    for (const [name, bytes] of image) {
      if (bytes === null) fs.mkdirSync(path.join(part, name), { recursive: true, mode: 0o700 });
      else fs.writeFileSync(path.join(part, name), bytes);
    }
    for (const [name] of image) sync(path.join(part, name));
    fs.renameSync(part, folder);
  }
  sync(path.dirname(folder));
}
