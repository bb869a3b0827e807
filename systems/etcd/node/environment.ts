/** Reads the flags of `serve etcd` from `ETCD_*` variables, as etcd does. */
import { argumentName } from "../../../runtime/command/flags.ts";
import { quoted, UsageError } from "../../../runtime/command/errors.ts";
import { logLine } from "../../../runtime/real/log.ts";
import { ETCD_FLAGS } from "./flags.ts";

/**
 * The parsed command-line flags, by their names in camel case. An absent switch is false, and any other absent flag is
 * undefined.
 */
type Arguments = { readonly [name: string]: unknown };

const SWITCHES = ["client-cert-auth", "mark-compacted", "accept-open-access"];
const SUPPORTED = [
  ...Object.keys(ETCD_FLAGS),
  "cert-file",
  "key-file",
  "trusted-ca-file",
  "cluster-key-file",
  ...SWITCHES,
];

/** The flags of etcd 3.4 and later that this server may not support. A final * matches any suffix. */
const OF_ETCD = `auth-token* auto-tls backend-* bcrypt-cost bootstrap-defrag-* cipher-suites client-cert-* client-crl-file
  client-key-file compact-hash-check-time compaction-* config-file corrupt-check-time cors debug discovery*
  distributed-tracing-* downgrade-check-time enable-distributed-tracing enable-grpc-gateway enable-log-rotation
  enable-pprof enable-v2 experimental-* feature-gates force-new-cluster grpc-keepalive-* initial-election-tick-advance
  listen-client-http-urls log-format log-output* log-package-levels log-rotation-* logger max-concurrent-streams
  max-learners max-snapshots max-wals memory-mlock metrics peer-auto-tls peer-cert-* peer-client-* peer-crl-file
  peer-key-file peer-skip-* peer-trusted-ca-file pre-vote proxy* raft-read-timeout raft-write-timeout
  self-signed-cert-validity snapshot-catchup-entries socket-reuse-* strict-reconfig-check tls-m* unsafe-no-fsync
  v2-deprecation wal-dir warning-*`;
const UNSUPPORTED = new RegExp(`^(${OF_ETCD.replaceAll("*", ".*").split(/\s+/).join("|")})$`);
/**
 * Matches `ETCD_*` variables that are not flags: those that container images set, and those that Kubernetes sets for a
 * service whose name begins with "etcd".
 */
const NO_FLAG =
  /^ETCD_(VERSION|VER|UNSUPPORTED_ARCH|(?!SOCKET_REUSE)(.*_)?(SERVICE_HOST|SERVICE_PORT(_.*)?|PORT(_\d+_.*)?))$/;

/**
 * Adds the `ETCD_*` variables to the given flags, and runs `serve`. Rejects with UsageError for an unsupported or
 * conflicting variable.
 */
export async function serveWithEnvironment<Given extends Arguments>(
  given: Given,
  serve: (args: Given) => Promise<number>,
): Promise<number> {
  const { args, read, ignored } = readEnvironment(given, process.env);
  if (ignored.length > 0) {
    const time = new Date().toISOString();
    const host = String(args["name"] ?? "default");
    const message = "ignored variables that are no settings of etcd";
    process.stderr.write(logLine({ time, level: "warn", host, message, details: { ignored } }));
  }
  return serve(args).catch((error: unknown) => {
    // The message names a flag that the user may have set through a variable, so list the variables that were read.
    if (error instanceof Error && read.length > 0 && /(^| )--[a-z]/.test(error.message))
      error.message += ` These variables are read as flags: ${read.join(", ")}.`;
    throw error;
  });
}

/**
 * Merges the `ETCD_*` variables into the given flags. `read` names the variables used, and `ignored` those that match
 * no flag of etcd. Throws UsageError for an unsupported or conflicting variable.
 */
export function readEnvironment<Given extends Arguments>(
  given: Given,
  env: NodeJS.ProcessEnv,
): { args: Given; read: string[]; ignored: string[] } {
  const values: { [name: string]: unknown } = {};
  const read: string[] = [];
  const ignored: string[] = [];
  const refused: string[] = [];
  for (const [variable, text = ""] of Object.entries(env)) {
    if (!/^ETCD_[A-Z\d_]+$/.test(variable) || text === "" || NO_FLAG.test(variable)) continue;
    const flag = variable.slice("ETCD_".length).toLowerCase().replaceAll("_", "-");
    if (!SUPPORTED.includes(flag)) {
      (UNSUPPORTED.test(flag) ? refused : ignored).push(variable);
      continue;
    }
    const name = argumentName(flag);
    const value = SWITCHES.includes(flag) ? booleanOf(variable, text) : text;
    if (given[name] !== undefined && given[name] !== false && given[name] !== value)
      throw new UsageError(`${variable} and --${flag} have different values. Unset the variable, or omit the flag.`);
    values[name] = value;
    read.push(variable);
  }
  if (refused.length > 0)
    throw new UsageError(
      `${refused.sort().join(", ")}: serve etcd does not support ${refused.length === 1 ? "this setting of etcd. Unset it" : "these settings of etcd. Unset them"}.`,
    );
  return { args: { ...given, ...values }, read: read.sort(), ignored: ignored.sort() };
}

/**
 * Parses a Boolean environment variable. Accepts the spellings of Go's `ParseBool`, and throws UsageError otherwise.
 */
function booleanOf(variable: string, text: string): boolean {
  if (/^(1|t|true)$/i.test(text)) return true;
  if (/^(0|f|false)$/i.test(text)) return false;
  throw new UsageError(`${variable}: expected true or false, found ${quoted(text)}.`);
}
