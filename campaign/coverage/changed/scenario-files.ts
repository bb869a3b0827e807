/** Finds the files that a scenario loads, from the text of its imports. A mistake only changes the order of the runs. */
import * as fs from "node:fs";
import * as path from "node:path";
import { toolRoot } from "../../../runtime/sources/version.ts";
import { importsOf } from "../../../runtime/user-code/imports.ts";
import { forgettable } from "../../../runtime/user-code/reload.ts";
import { SYSTEMS } from "../../../scenarios/index.ts";
import type { ScenarioRef } from "../../catalog.ts";
import { userFilesOf } from "../../corpus/quoted-names.ts";

const known = forgettable(new Map<string, readonly string[]>());

/** Returns real paths. For a built-in scenario, they are the systems and scenarios that its folder imports. */
export function filesOf({ name, file }: ScenarioRef): readonly string[] {
  if (file !== null) return userFilesOf(file).flatMap((each) => (fs.existsSync(each) ? fs.realpathSync(each) : []));
  const root = fs.realpathSync(toolRoot());
  const folder = Object.keys(SYSTEMS).find((each) => SYSTEMS[each]!.SCENARIOS.some((it) => it.name === name));
  if (folder === undefined) return [];
  const index = path.join(root, "scenarios", folder, "index.ts");
  // An installed package has no sources.
  if (!fs.existsSync(index)) return [];
  const isFollowed = (each: string): boolean =>
    /^(?:systems|scenarios)[\\/].+[\\/](?!declaration\.ts$)/.test(path.relative(root, each));
  return known.get(index) ?? known.set(index, importsOf(index, isFollowed).files).get(index)!;
}
