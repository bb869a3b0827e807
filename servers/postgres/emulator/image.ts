/**
 * Packs the data directory that initdb creates into one image file, and unpacks it. Running initdb takes seconds,
 * whereas unpacking is fast.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { deserialize, serialize } from "node:v8";
import { openDatabase, sync } from "./database.ts";

/**
 * The entries of a data directory: each relative path with its contents, parents first. Null contents mean a folder.
 */
type Image = readonly (readonly [string, Uint8Array | null])[];

/**
 * Runs initdb, and writes the result to `file`. Concurrent processes are safe: the file is replaced atomically, and the
 * last writer wins.
 */
export async function writeImage(file: string): Promise<void> {
  fs.mkdirSync(path.dirname(file), { recursive: true });
  const folder = fs.mkdtempSync(`${file}.`);
  const database = await openDatabase(folder, ["fsync=off"]);
  await database.close();
  const image: Image = fs
    .readdirSync(folder, { recursive: true, encoding: "utf8" })
    // Omit the two template databases. They are two thirds of the files, and the single backend could not connect to a
    // copy of them anyway.
    .filter((name) => !/^base\/[14]\//.test(name))
    .sort((a, b) => (a < b ? -1 : 1))
    .map((name) => [name, fs.statSync(`${folder}/${name}`).isFile() ? fs.readFileSync(`${folder}/${name}`) : null]);
  fs.writeFileSync(`${folder}/image`, serialize(image));
  fs.renameSync(`${folder}/image`, file);
  fs.rmSync(folder, { recursive: true });
}

/**
 * Unpacks the image into `folder`, unless that exists. After a crash at any moment, the folder is either complete or
 * absent.
 */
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
