/** Finds out how many replicas of a program the project declares, in Docker Compose or for pm2. */
import * as path from "node:path";
import { composeIn } from "./env-file.ts";
import { type Launch, launchesOf, launchOf } from "./launches.ts";
import type { Project } from "./project.ts";
import { commandsIn } from "./scripts.ts";

const ECOSYSTEMS = ["ecosystem.config.js", "ecosystem.config.cjs", "ecosystem.json", "pm2.config.js", "pm2.json"];
/** Maximum number of declared replicas that are started. More replicas cost time, and a race needs only two. */
const DECLARED_MAX = 3;

export function declaredReplicas({ root, launches }: Project, launch: Launch): { count: number; isPm2: boolean } {
  const startedBy = (text: string): Launch[] =>
    commandsIn(text, { ...launchOf("", root), words: [] })
      .flatMap(launchesOf)
      .filter(({ entry }) => entry === launch.entry);
  const ofPm2 = [launch, ...ECOSYSTEMS.flatMap((name) => startedBy(`pm2 start ${name}`))].find(
    (each) => each.instances !== undefined,
  )?.instances;
  // pm2's counts "max", 0 and -1 depend on the number of CPUs, so use 2 for them.
  const counts = [ofPm2 === undefined ? 1 : Number(ofPm2) >= 1 ? Number(ofPm2) : 2];
  for (const [name, { build, image, command, deploy, scale }] of composeIn(root)?.services ?? []) {
    const given = /(\d+)\}?$/.exec(String(deploy?.replicas ?? scale))?.[1];
    const isOfProject =
      build !== undefined ||
      /^(?:app|api|web|server|backend)$/.test(name) ||
      String(image).includes(path.basename(root));
    if (given === undefined) continue;
    if (
      command
        ? startedBy(
            [command]
              .flat()
              .join(" ")
              .replace(/^(?:ba)?sh -c /, "")
              .replace(/["']/g, ""),
          ).length > 0
        : isOfProject && launch === launches[0]
    )
      counts.push(Number(given));
  }
  return { count: Math.min(DECLARED_MAX, Math.floor(Math.max(...counts))), isPm2: ofPm2 !== undefined };
}
