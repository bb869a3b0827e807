/** Handles the statements that the real MySQL accepts, but that cannot have their usual effect in a simulation. */
import { ServerError } from "../../kit/channel.ts";
import type { LockStep } from "../../kit/real-server.ts";
import { brief, type Statement } from "./statement.ts";
import { ZONEINFO, zoneStatements } from "./zones.ts";

/**
 * Matches an assignment to a global setting that cannot have its usual effect. Either Seedbed emulates or depends on
 * the setting, or the setting does not restrict `root`, the user of all sessions.
 */
const IGNORED_GLOBAL =
  /(?:\b(?:global|persist)\s+|@@(?:global|persist)\.)(max_(?:user_)?connections|read_only|innodb_deadlock_detect|connect_timeout)\s*:?=/;
const PRIVILEGES = /(?:^|;)\s*(?:grant|revoke)\s/;
const NAMED_ZONE = /\bconvert_tz\s*\(|\btime_zone\s*=\s*['"](?!system)[a-z]/i;

/**
 * Handles a statement that uses a MySQL feature which is not simulated. Privileges are only listed as untested. Throws
 * ServerError for a setting or a time zone that cannot take effect, because the program may depend on it.
 */
export function checkOptions({ code, text }: Statement, lockStep: LockStep): void {
  const refuse = (what: string, remedy: string): never => {
    throw new ServerError(`Seedbed cannot simulate ${what} (in: ${brief(text)})`, remedy);
  };
  const setting = IGNORED_GLOBAL.exec(code)?.[1];
  if (setting !== undefined)
    refuse(`SET GLOBAL ${setting}`, "Leave it out. To limit connections, give the server --max-connections.");
  if (PRIVILEGES.test(code)) lockStep.leaveOut("MySQL's privileges, because every session runs as root");
  if (zoneStatements().length === 0 && NAMED_ZONE.test(text))
    refuse(`named time zones without the files in ${ZONEINFO}`, "Install the package tzdata.");
}
