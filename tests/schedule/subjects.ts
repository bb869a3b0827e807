/** Which changes concern a test file. A wrong guess only delays the file until its turn. */
import * as path from "node:path";

/** The code that a folder of tests/ checks, unless that is the system of the same name. */
const FOLDERS_UNDER_TEST: { readonly [folder: string]: readonly string[] } = {
  acceptance: ["cli", "examples", "workloads", "services"],
  broken: ["cli", "run/definition", "campaign/store", "campaign/corpus"],
  cli: ["cli", "campaign"],
  compatibility: ["sim", "run", "campaign", "systems"],
  conformance: ["sim/net", "runtime/real"],
  docs: ["docs"],
  engines: ["systems/storage", "systems/lsm", "systems/blink"],
  explanations: ["explain"],
  guards: ["runtime"],
  guests: ["runtime/guests", "servers", "services"],
  live: ["run/live", "cli/targets"],
  maelstrom: ["workloads/maelstrom"],
  majors: ["runtime/loader", "runtime/guests"],
  rabbitmq: ["servers/rabbitmq"],
  redis: ["servers/redis"],
  runners: ["campaign/workers"],
  search: ["nemesis", "scenarios"],
  serve: ["systems/kit", "systems/kv", "systems/membership", "systems/balancer", "runtime/real"],
  stuck: ["run/stuck"],
};

/** A system has a folder of its name in each of these. */
const SYSTEM_ROOTS: readonly string[] = ["systems", "scenarios", "checkers", "tests"];

/** Whether `changed` is in the folder of the test, or in one whose code it checks. Both paths begin at the root. */
export function concerns(changed: string, testFile: string): boolean {
  if (changed.endsWith(".test.ts")) return changed === testFile;
  return foldersOf(testFile).some((folder) => changed.startsWith(`${folder}/`));
}

function foldersOf(testFile: string): readonly string[] {
  const [root = "", name = ""] = path.posix.dirname(testFile).split("/");
  // The files directly in tests/ check the simulator as a whole.
  if (root === "tests" && name === "") return ["sim", "run"];
  if (name === "" || !SYSTEM_ROOTS.includes(root)) return [path.posix.dirname(testFile)];
  const others = (root === "tests" && FOLDERS_UNDER_TEST[name]) || [];
  return [...SYSTEM_ROOTS.map((each) => `${each}/${name}`), ...others];
}
