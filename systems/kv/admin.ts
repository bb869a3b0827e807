/** The operator's client of the KV store. It calls the administrative methods of a server's replica over TCP. */
import type { Host } from "../../sim/host.ts";
import { concatenate } from "../kit/bytes.ts";
import { untilHostEnds } from "../kit/host-end.ts";
import type { Configuration } from "../raft/configuration.ts";
import { type ReplicaBackup, ReplicaError, type ReplicaHealth, type ReplicaStatus } from "../raft/index.ts";
import type { NodeId } from "../raft/message.ts";
import { demandMember, type KvOptions, type KvSettings, settingsOf } from "./options.ts";
import type { AdminCall } from "./protocol.ts";
import { dialStreams } from "./transport.ts";

/** A server's report of its id, its term, whether it leads, and its configuration. */
export type GroupView = {
  /** The server's member id, or 0 while it waits to be added. A server that has lost its disk gets a new id. */
  readonly member: NodeId;
  /** True if the server believes that it leads the group. */
  readonly isLeader: boolean;
  /** The server's current Raft term. */
  readonly term: number;
  /** The latest configuration in the server's log, which may not be committed yet. */
  readonly configuration: Configuration;
};

/**
 * An operator's client, which inspects, changes and backs up a store. Every call takes the name of a server, and
 * rejects with RangeError if that is not in `members`. Other failures are a ReplicaError of `seedbed/raft`.
 */
export type KvAdmin = {
  /**
   * Returns a server's role, its leader and any reason why it cannot serve, or null if it does not reply within
   * `timeoutUs`.
   */
  status(server: string): Promise<ReplicaStatus | null>;
  /** Returns a server's health metrics, or null if it does not reply. Only the leader reports each member's lag. */
  health(server: string): Promise<ReplicaHealth | null>;
  /** Returns a server's member id and its Raft configuration, or null if it does not reply. */
  group(server: string): Promise<GroupView | null>;
  /**
   * Adds a server that was started with an empty folder. Resolves when it has caught up and is a voter. `removeMember`
   * and `replaceMember` have the same errors.
   *
   * @throws {ReplicaError} With the code "indeterminate" if the change may still complete. Otherwise the group has not
   * changed: "unavailable" means that a retry may succeed, and "refused" that it will not.
   */
  addMember(server: string): Promise<void>;
  /** Removes a server, which may be down or the leader. */
  removeMember(server: string): Promise<void>;
  /** Replaces a server whose disk is lost, damaged or out of date. The server erases its folder and joins again. */
  replaceMember(server: string): Promise<void>;
  /** Asks the leader to hand over to a server. Returns false if that server leads already, or the leader refuses. */
  transferLeadership(server: string): Promise<boolean>;
  /**
   * Takes a backup that has every write that was acknowledged before this call. The server keeps serving meanwhile.
   */
  backup(server: string): Promise<ReplicaBackup>;
};

/** A server's reply. It has either a `result` or an `error`. */
type Answer<T> = {
  readonly result: T;
  readonly error?: Pick<ReplicaError, "code" | "message">;
  readonly bytes: Uint8Array;
};

/** While it looks for the leader, the client pauses this long after each server that turns out not to lead. */
const PAUSE_US = 20_000;

/**
 * Creates an operator's client of the KV store. It holds a connection only during a call.
 *
 * @throws {RangeError} If an option is invalid.
 * @example
 * ```ts
 * import type { Program } from "seedbed/host";
 * import { createKvAdmin } from "seedbed/kv";
 *
 * export const operator: Program = async (host) => {
 *   const admin = createKvAdmin(host, { members: ["n1", "n2", "n3"], raftPort: 7000, clientPort: 7001 });
 *   if ((await admin.status("n3"))?.role === "waiting") await admin.replaceMember("n3");
 * };
 * ```
 */
export function createKvAdmin(host: Host, options: KvOptions): KvAdmin {
  const settings = settingsOf(options);
  const remote = new RemoteReplicas(host, settings);
  const named =
    <T>(call: (server: string) => Promise<T>) =>
    async (server: string): Promise<T> => {
      demandMember(settings, "server", server);
      return await untilHostEnds(host, () => call(server), throwEnded);
    };
  return {
    status: named((server) => remote.inspect<ReplicaStatus>(server, "status")),
    health: named((server) => remote.inspect<ReplicaHealth>(server, "health")),
    group: named((server) => remote.inspect<GroupView>(server, "group")),
    addMember: named((server) => remote.atLeader<void>("addMember", server)),
    removeMember: named((server) => remote.atLeader<void>("removeMember", server)),
    replaceMember: named((server) => remote.atLeader<void>("replaceMember", server)),
    transferLeadership: named((server) => remote.atLeader<boolean>("transferLeadership", server)),
    backup: named((server) => remote.backup(server)),
  };
}

function throwEnded(hasBegun: boolean): never {
  throw new ReplicaError(hasBegun ? "indeterminate" : "unavailable", "The host has ended.");
}

class RemoteReplicas {
  readonly #host: Host;
  readonly #settings: KvSettings;
  /** The position in `members` of the presumed leader. */
  #position = 0;

  constructor(host: Host, settings: KvSettings) {
    this.#host = host;
    this.#settings = settings;
  }

  async inspect<T>(server: string, method: AdminCall["method"], waitUs = this.#settings.timeoutUs): Promise<T | null> {
    return (await this.#ask<T>(server, { method, name: "", timeoutUs: waitUs }, waitUs))?.result ?? null;
  }

  async backup(server: string): Promise<ReplicaBackup> {
    const { timeoutUs, attemptTimeoutUs } = this.#settings;
    const call = { method: "backup", name: "", timeoutUs } as const;
    const answer = await this.#ask<ReplicaBackup>(server, call, timeoutUs + attemptTimeoutUs);
    if (answer === null) throw new ReplicaError("unavailable", `${server} has not sent a whole backup in time.`);
    return { ...resultOf(answer), bytes: answer.bytes };
  }

  /** Finds the leader, and makes one call there. The call is never repeated, because it may have taken effect. */
  async atLeader<T>(method: AdminCall["method"], name: string): Promise<T> {
    const { clock, timers } = this.#host;
    const { members, timeoutUs, attemptTimeoutUs } = this.#settings;
    for (const deadlineUs = clock.monotonicUs() + timeoutUs; clock.monotonicUs() < deadlineUs; ) {
      const position = this.#position;
      const server = members[position]!;
      const status = await this.inspect<ReplicaStatus>(server, "status", attemptTimeoutUs);
      if (status?.role === "leader") {
        const answer = await this.#ask<T>(server, { method, name, timeoutUs }, timeoutUs + attemptTimeoutUs);
        if (answer !== null) return resultOf(answer);
        throw new ReplicaError("indeterminate", `${server} has not replied. The call may or may not take effect.`);
      }
      const named = members.indexOf(status?.leader ?? "");
      this.#position = named >= 0 ? named : (position + 1) % members.length;
      await timers.sleep(PAUSE_US);
    }
    throw new ReplicaError("unavailable", "The group has not changed. No leader has answered in time.");
  }

  /**
   * Sends a call to `server` on a new connection. Resolves with null if the connection fails, or if the server sends
   * nothing for `waitUs`.
   */
  #ask<T>(server: string, call: Omit<AdminCall, "kind">, waitUs: number): Promise<Answer<T> | null> {
    const { timers } = this.#host;
    return new Promise((resolve) => {
      const pieces: Uint8Array[] = [];
      const end = (answer: Answer<T> | null): void => {
        timer.cancel();
        channel.close();
        resolve(answer);
      };
      let timer = timers.after(waitUs, () => end(null));
      const channel = dialStreams(this.#host, (message) => {
        if (message?.kind !== "admin-reply") return end(null);
        if (message.json !== "") return end({ ...JSON.parse(message.json), bytes: concatenate(pieces) });
        pieces.push(message.bytes);
        timer.cancel();
        timer = timers.after(waitUs, () => end(null));
      });
      channel.send({ host: server, port: this.#settings.clientPort }, { kind: "admin", ...call });
    });
  }
}

function resultOf<T>({ result, error }: Answer<T>): T {
  if (error !== undefined) throw new ReplicaError(error.code, error.message);
  return result;
}
