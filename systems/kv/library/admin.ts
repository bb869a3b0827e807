/** The operator's client of `seedbed/kv`, which validates its arguments and runs ../admin.ts on TCP. */
import type { Address, Host } from "../../../sim/host.ts";
import { demand, demandLike } from "../../kit/demands.ts";
import { untilHostEnds } from "../../kit/host-end.ts";
import type { ChangeRefusal, MembershipChange } from "../../raft/changes.ts";
import { createKvAdmin as createAdmin, type GroupView, type KvAdmin as Admin } from "../admin.ts";
import { MEMBER_ID_MAX } from "../server.ts";
import { dialStreams } from "../transport.ts";
import { type KvOptions, placeOf, settingsOf } from "./options.ts";

/**
 * An operator's client, which reads and changes the membership of the group. Each call sends one request to the named
 * server, and is not retried. It rejects if the name is not in `members`, or if the client's host has ended.
 */
export type KvAdmin = {
  /** Returns a server's member id and its view of the group, or null if it does not reply within `timeoutUs`. */
  group(server: string): Promise<GroupView | null>;
  /**
   * Asks the leader for a membership change. Returns null if the change has begun, and otherwise the reason for the
   * refusal. After "no-answer" (a timeout), the change may have begun too.
   *
   * @throws {RangeError} If the options have no `founders`, or the change is malformed.
   */
  change(server: string, change: MembershipChange): Promise<ChangeRefusal | "no-answer" | null>;
};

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
 *   const admin = createKvAdmin(host, { members: ["n1"], raftPort: 7000, clientPort: 7001 });
 *   const view = await admin.group("n1");
 *   host.log(view === null ? "n1 does not reply." : `n1 is in term ${view.term}.`);
 * };
 * ```
 */
export function createKvAdmin(host: Host, options: KvOptions): KvAdmin {
  const settings = settingsOf(options);
  const { clientPort: port, founders, timeoutUs } = settings;
  const ask = <T>(server: string, request: (admin: Admin, address: Address) => Promise<T>): Promise<T> => {
    placeOf(settings, "server", server);
    const call = (): Promise<T> => {
      const admin = createAdmin(host, { timeoutUs, random: host.random, transport: dialStreams });
      return request(admin, { host: server, port }).finally(() => admin.close());
    };
    return untilHostEnds(host, call, () => {
      throw new Error("The host has ended.");
    });
  };
  return {
    group: async (server) => await ask(server, (admin, address) => admin.group(address)),
    change: async (server, change) => {
      demand(founders !== undefined, "options.founders", "a number, which enables membership changes", founders);
      checkChange(change);
      return await ask(server, (admin, address) => admin.change(address, change));
    },
  };
}

function checkChange(change: MembershipChange): void {
  demandLike("change", change, {});
  for (const [name, ids = []] of Object.entries(change)) {
    demand(["add", "promote", "remove"].includes(name), "change", "the keys add, promote and remove", name);
    demand(Array.isArray(ids), `change.${name}`, "an array", ids);
    for (const id of ids)
      demand(Number.isInteger(id) && id >= 1 && id <= MEMBER_ID_MAX, `change.${name}`, "member ids from `group`", id);
  }
}
