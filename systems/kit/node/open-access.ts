/** Refuses to start a server that anyone on the network could use. See "Security and limits" in docs/systems/serve.md. */
import { StartError } from "../../../runtime/real/errors.ts";
import { isLoopback } from "../../../runtime/real/names.ts";

export type OpenAccessArguments = { readonly acceptOpenAccess?: boolean };

/** A port that a server is about to open. */
export type PlannedListener = {
  /** The name of the flag or option that sets the port's listen address. */
  readonly setting: string;
  readonly host: string;
  /** True if only clients with a key, a password or a certificate can use the port. */
  readonly isProtected: boolean;
  /** The flags or options that would enable authentication on the port, or null if there are none. */
  readonly protection: string | null;
};

export const CLIENT_CERTIFICATES = "--cert-file, --key-file and --trusted-ca-file";

/**
 * Throws StartError if a port would listen beyond loopback without authentication, unless `isAccepted`. The message
 * lists all such ports, and names `acceptance`, the flag or option with which an operator allows them.
 */
export function refuseOpenAccess(
  listeners: readonly PlannedListener[],
  isAccepted: boolean | undefined,
  acceptance = "--accept-open-access",
): void {
  const open = listeners.filter(({ host, isProtected }) => !isProtected && !isLoopback(host));
  if (open.length === 0 || isAccepted === true) return;
  const problems = open.map(({ setting, host, protection }) => {
    const remedy = protection === null ? "It has no authentication." : `Protect it with ${protection}.`;
    return `${setting}: anyone who reaches ${host} could use this port. ${remedy}`;
  });
  const step = `If that is intended, or a firewall keeps others out, give ${acceptance}.`;
  throw new StartError("options", [...new Set(problems), step].join(" "));
}
