/** `seedbed dashboard`: shows the running and finished campaigns of a folder in the terminal. */
import * as fs from "node:fs";
import { EXIT, quoted, UsageError } from "../../runtime/command/errors.ts";
import { Dashboard } from "../dashboard.ts";
import { makeTerminal } from "../terminal.ts";

export type DashboardArguments = { readonly folder: string; readonly color?: boolean | undefined };

export async function dashboardCommand(args: DashboardArguments): Promise<number> {
  if (fs.statSync(args.folder, { throwIfNoEntry: false })?.isDirectory() !== true)
    throw new UsageError(
      `dashboard: there is no folder ${quoted(args.folder)}. Start a campaign, or give its --out directory.`,
    );
  const dashboard = await Dashboard.load(makeTerminal(args));
  await dashboard.show(args.folder);
  return EXIT.held;
}
