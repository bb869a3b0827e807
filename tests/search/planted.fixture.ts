import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { onTestFinished, vi } from "vitest";
import { loadUserFile } from "../../campaign/load-file.ts";
import { learnTiming } from "../../run/execute.ts";
import { copySystems, PLANTED } from "../bench/planted.ts";

/** A system of tests/bench with its profile. A module reads `BUG` once, so each gets a copy. */
export async function planted(system, bug = "") {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-search-"));
  onTestFinished(() => {
    fs.rmSync(folder, { recursive: true });
    vi.unstubAllEnvs();
  });
  copySystems(folder);
  vi.stubEnv("BUG", bug);
  const file = Object.keys(PLANTED).find((name) => name.includes(`/${system}.scenario.`));
  const [scenario] = Object.values(await loadUserFile(path.join(folder, file)));
  return learnTiming(scenario);
}

/** The committed figures of one row. With SEEDBED_RENEW_SEARCH=1, it first stores the measured ones. */
export function committed(name, row, measured) {
  const file = new URL(name, import.meta.url);
  const table = JSON.parse(fs.readFileSync(file, "utf8"));
  if (process.env.SEEDBED_RENEW_SEARCH !== "1") return table[row];
  fs.writeFileSync(file, `${JSON.stringify({ ...table, [row]: measured }, null, 2)}\n`);
  return measured;
}
