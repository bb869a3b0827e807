/**
 * The two programs that can run as members: `seedbed serve etcd` and etcd itself. Both take etcd's flags and serve its
 * gRPC API, but their data directories differ.
 */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { codeOf, messageOf, StartError } from "../../../runtime/real/errors.ts";
import { configOf } from "../../etcd/node/config.ts";
import { ETCD_FLAGS } from "../../etcd/node/flags.ts";
import { readStoppedMember, saveStoppedMember } from "../../etcd/node/stopped-member.ts";
import { describeLog } from "../../etcd/open/offline-backup.ts";
import type { LogEnd, MemberStatus } from "../driver.ts";
import { CALL_MS_MAX, call } from "./calls.ts";
import { logEndOf } from "../lost-writes.ts";
import { etcdPosition, reseedEtcd } from "./etcd-directory.ts";

type LocalStatus = Omit<MemberStatus, "hasLeader">;

export type MemberProgram = {
  readonly kind: "seedbed" | "etcd";
  /** The command that starts a member, including the user's `--member-flag` values. */
  readonly command: readonly string[];
  /**
   * Returns the last entry of a stopped member's log, or null if it has none. Rejects if it is damaged or unreadable.
   */
  positionOf(directory: string): Promise<LogEnd | null>;
  /**
   * Prepares `target` to start a new cluster from the data in `source`. Returns extra flags for that member, and
   * `indexMin`: a log in the new cluster that ends before this index lacks some of the initial data.
   */
  reseed(
    source: string,
    target: string,
    seed: { readonly peerUrl: string; readonly bump: number },
  ): Promise<{ flags: readonly string[]; indexMin: number }>;
  /** Returns a running member's local view of the voters and its log, which needs no quorum. */
  localStatusOf(url: string): Promise<LocalStatus>;
};

/** Flags that users may not pass to members, because the supervisor sets them itself or cannot work with them. */
const RESERVED =
  /^(name|data-dir|wal-dir|config-file|restore-from|bump-revision|force-new-cluster|proxy|(listen|advertise|initial-(advertise|cluster)|discovery|peer)(-.*)?)$/;
const CHECK_MS_MAX = 30_000;

function refuse(problem: string): never {
  throw new StartError("options", `--member-flag: ${problem}`);
}

/** Parses `--member-flag` values of the form name=value. Throws StartError for a malformed or reserved flag. */
function flagsOf(texts: readonly string[]): (readonly [string, string])[] {
  return texts.map((text) => {
    const [, name, value = ""] = /^([a-z][a-z\d-]*)=(.+)$/.exec(text) ?? [];
    if (name === undefined) refuse(`expected name=value, such as snapshot-count=1000, found ${JSON.stringify(text)}.`);
    if (RESERVED.test(name)) refuse(`${name} cannot be set for a supervised member.`);
    return [name, value];
  });
}

/**
 * Returns the member program for `seedbed serve etcd`, whose command line is `serve`. Throws UsageError or StartError
 * for a bad flag.
 */
export function seedbedProgram(serve: readonly string[], flags: readonly string[]): MemberProgram {
  const named = flagsOf(flags);
  for (const [i, [name]] of named.entries()) {
    if (!Object.hasOwn(ETCD_FLAGS, name)) refuse(`${name} is not a flag of a supervised \`seedbed serve etcd\`.`);
    if (named.findIndex(([other]) => other === name) !== i) refuse(`${name} is given twice.`);
  }
  configOf(Object.fromEntries(named));
  return {
    kind: "seedbed",
    command: [...serve, ...flags.map((flag) => `--${flag}`)],
    positionOf: (directory) =>
      readStoppedMember(directory, (host) => describeLog(host, logEndOf)).catch((error: unknown) => {
        if (codeOf(error) === "empty") return null;
        throw error;
      }),
    reseed: async (source, target, { bump }) => {
      const saved = await saveStoppedMember(source, `${target}.backup`);
      if (saved === null) throw new Error(`${source} holds no log.`);
      const bumping = bump === 0 ? [] : [`--bump-revision=${bump}`, "--mark-compacted"];
      // No minimum index is needed, because new members receive the initial state in one snapshot.
      return { flags: [`--restore-from=${target}.backup`, ...bumping], indexMin: 0 };
    },
    localStatusOf: (url) =>
      fetch(`${url}/voters`, { signal: AbortSignal.timeout(CALL_MS_MAX) })
        .then((response) => response.json() as Promise<LocalStatus>)
        .catch(() => ({ voters: null })),
  };
}

/**
 * Returns the member program for real etcd. Rejects with StartError unless `binary` is etcd 3.4 and accepts the flags.
 */
export async function etcdProgram(binary: string, flags: readonly string[]): Promise<MemberProgram> {
  flagsOf(flags);
  const words = flags.map((flag) => `--${flag}`);
  const failure = (problem: string): StartError => new StartError("options", `--etcd: ${binary} ${problem}`);
  const { stdout } = await promisify(execFile)(binary, [...words, "--version"], { timeout: CHECK_MS_MAX }).catch(
    (error: { readonly stderr?: string }) => {
      if (codeOf(error) === "ENOENT") throw failure("was not found. Install etcd, or omit the flag.");
      const reason = (error.stderr || messageOf(error)).split("\n")[0]!;
      if (/^(flag provided but not defined|invalid (boolean )?value)/.test(reason))
        throw new StartError("options", `--member-flag: ${binary} reports: ${reason}`);
      throw failure(`cannot be run: ${reason}`);
    },
  );
  const version = /^etcd Version: (\S+)/.exec(stdout)?.[1];
  if (version === undefined) throw failure("is not etcd: --version printed no version of etcd.");
  // Reject other versions now. A reseed rewrites etcd's log, and must not be where a changed format first shows up.
  if (!version.startsWith("3.4.")) throw failure(`is etcd ${version}. Only etcd 3.4 is supported.`);
  return {
    kind: "etcd",
    command: [binary, "--logger=zap", "--log-level=warn", ...words],
    positionOf: async (directory) => etcdPosition(directory),
    // The revision is not bumped, because real etcd stores it in the bbolt file, which a reseed only copies.
    reseed: async (source, target, { peerUrl }) => ({ flags: [], indexMin: reseedEtcd(source, target, peerUrl) }),
    localStatusOf: async (url) => {
      const { members } = (await call(url, "cluster/member/list")) ?? {};
      return { voters: members?.flatMap(({ ID, isLearner }) => (isLearner ? [] : ID)) ?? null };
    },
  };
}
