/**
 * The events that nodes report to the monitors in the turnover scenario, where nodes leave and are replaced. They
 * describe each node's use of the member list and the service directory.
 */
import { compare } from "../differences.ts";
import type { Violation } from "../monitor.ts";
import type { BoundaryRecord } from "./protocol/boundary.ts";
import type { MembershipRecords } from "./record.ts";

export type Tags = { readonly [name: string]: string };
export type Member = { readonly name: string; readonly status: string; readonly tags: Tags };

/** The monitors' access to one boot of a machine. Each boot may use a new node name. */
export type Instance = {
  readonly name: string;
  members(): readonly Member[];
  /** Returns the backends in the node's replica of the key-value map, each as `node service host:port*weight`. */
  stored(): readonly string[];
};

/**
 * A call of the membership or directory API. `isRefused` is true if the documentation requires the call to throw and
 * change nothing.
 */
export type Call = { readonly name: string; readonly argument?: unknown; readonly isRefused?: boolean };

export type TurnoverRecords = Pick<MembershipRecords, "membership.record" | "membership.kv-taken"> & {
  readonly "membership.boundary": BoundaryRecord;
  readonly "membership.recommended": string;
  /** The node has accepted a peer's reply as the confirmation of its leave or its withdrawal. */
  readonly "membership.confirmed": { readonly call: "leave" | "withdraw"; readonly peer: string };
  readonly "turnover.started": { readonly instance: Instance; readonly tags: Tags };
  readonly "turnover.called": Call;
  /** An API call has completed. `result` is the returned value, or the name of the thrown error. */
  readonly "turnover.returned": { readonly call: Call; readonly result: unknown };
  readonly "turnover.notified": { readonly listener: number; readonly members: readonly Member[] };
  /**
   * The node has changed the backends that it offers to the service directory. Lists the valid ones, each as
   * `node service host:port*weight`.
   */
  readonly "turnover.registered": readonly string[];
  readonly "turnover.polled": null;
};

export function byName(members: readonly Member[]): { readonly [name: string]: Omit<Member, "name"> } {
  return Object.fromEntries(members.map(({ name, status, tags }) => [name, { status, tags }]));
}

/** Returns a violation that shows the first path at which two plain values differ, or null if they are equal. */
export function mismatch(about: string, actual: unknown, expected: unknown): Violation | null {
  if (JSON.stringify(actual) === JSON.stringify(expected)) return null;
  const differences = [{ about, actual, expected }];
  const text = compare({ differences }).differences[0]?.text;
  if (text === undefined) return null;
  // Name the nodes in the difference, so that the explanation shows their calls.
  return { message: `${about} is wrong`, differences, about: text.match(/\bn\d+:\d+/g) ?? [] };
}
