/** Finds the files that a scenario loads, from the text of its imports. A mistake only changes the order of the runs. */
import * as fs from "node:fs";
import * as path from "node:path";
import { toolRoot } from "../../../runtime/sources/version.ts";
import { importsOf } from "../../../runtime/user-code/imports.ts";
import { forgettable } from "../../../runtime/user-code/reload.ts";
import type { ScenarioRef } from "../../catalog.ts";
import { userFilesOf } from "../../corpus/quoted-names.ts";

const known = forgettable(new Map<string, readonly string[]>());

/** Returns real paths. For a built-in scenario, they are the systems and scenarios that its folder imports. */
export function filesOf({ name, file }: ScenarioRef): readonly string[] {
  if (file !== null) return userFilesOf(file).flatMap((each) => (fs.existsSync(each) ? fs.realpathSync(each) : []));
  const root = fs.realpathSync(toolRoot());
  const indexes = fs
    .readdirSync(path.join(root, "scenarios"))
    .map((it) => path.join(root, "scenarios", it, "index.ts"));
  const listing = (text: string): string | undefined =>
    indexes.find((index) => fs.existsSync(index) && fs.readFileSync(index, "utf8").includes(text));
  // Some names are computed from the name of their family. An installed package has no sources, and so no index.
  const index = listing(`name: "${name}"`) ?? listing(`"${name}"`) ?? listing(`\`${name.split("-")[0]}-`);
  if (index === undefined) return [];
  const isFollowed = (each: string): boolean =>
    /^(?:systems|scenarios)[\\/].+[\\/](?!declaration\.ts$)/.test(path.relative(root, each));
  return known.get(index) ?? known.set(index, importsOf(index, isFollowed).files).get(index)!;
}
