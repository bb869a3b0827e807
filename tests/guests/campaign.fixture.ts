/** Runs a campaign as a user would: files of users are loaded by the tool, not by the test runner. */
import { spawnSync } from "node:child_process";
import { repository } from "../docs/pages.ts";
import { plainEnv } from "../package/pack.ts";

export type CampaignEnd = { readonly exitCode: number | null; readonly said: string };

export function campaign(file: string, ...flags: readonly string[]): CampaignEnd {
  const args = ["runtime/boot.mjs", "cli/main.ts", "campaign", file, "--no-shrink", "--quiet", ...flags];
  // Other tests use the other cores, and each further worker would compile the guests again.
  if (!flags.includes("--workers") && !flags.includes("-j")) args.push("--workers", "1");
  const { status, stdout, stderr } = spawnSync(process.execPath, args, {
    cwd: repository,
    encoding: "utf8",
    env: plainEnv(),
  });
  return { exitCode: status, said: stdout + stderr };
}
