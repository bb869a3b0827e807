/**
 * Every command, in the order of `--help`. To add one, define it in its group and document it in docs/reference/cli.md.
 */
import { MORE_CAMPAIGNS, RUNNING } from "./campaigns.ts";
import { CHECKING } from "./checks.ts";
import type { Command, CommandGroup } from "../../runtime/command/definition.ts";
import { DEBUGGING } from "./failures.ts";
import { LIVE } from "./live.ts";
import { SERVING } from "./serve.ts";
import { OTHER, STARTING } from "./setup.ts";

export const GROUPS: readonly CommandGroup[] = [
  STARTING,
  RUNNING,
  DEBUGGING,
  MORE_CAMPAIGNS,
  CHECKING,
  LIVE,
  SERVING,
  OTHER,
];

export const DEFINITIONS: readonly Command[] = GROUPS.flatMap(({ commands }) => commands);
