/** Every command, in the order of `--help`. To add one, define it in its group and run `npm run layers`. */
import { MORE_CAMPAIGNS, RUNNING } from "./campaigns.ts";
import { CHECKING } from "./checks.ts";
import type { Command, CommandGroup } from "../../runtime/command/definition.ts";
import { DEBUGGING } from "./failures.ts";
import { LIVE } from "./live.ts";
import { SERVING } from "./serve.ts";
import { OTHER, STARTING } from "./setup.ts";

const BY_SUBJECT = [STARTING, RUNNING, DEBUGGING, MORE_CAMPAIGNS, CHECKING, LIVE, SERVING, OTHER];

/**
 * The main commands, which lead from a campaign to the cause of a failure. `--help` lists them first, instead of in
 * their own groups.
 */
const MAIN = ["start", "init", "campaign", "explain", "replay", "report", "keep", "list"];

export const GROUPS: readonly CommandGroup[] = [
  {
    title: "Campaigns and their failures",
    commands: MAIN.flatMap((name) => BY_SUBJECT.flatMap(({ commands }) => commands.filter((it) => it.name === name))),
  },
  ...BY_SUBJECT.map(({ title, commands }) => ({
    title,
    commands: commands.filter(({ name }) => !MAIN.includes(name)),
  })),
];

export const DEFINITIONS: readonly Command[] = GROUPS.flatMap(({ commands }) => commands);
