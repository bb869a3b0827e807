/**
 * The roster is the intended membership of a group, whereas Raft's configuration is the current membership. A change is
 * decided by one log entry, which replaces the roster. Each leader then moves the configuration towards the roster, so
 * no crash leaves a change half done.
 *
 * Each member id is assigned once, to the ticket of one waiting process. A ticket is a random number that the process
 * never stores, so a host whose disk is lost or damaged cannot claim its old id again.
 */
import { U16, U48 } from "../../kit/fixed-shapes.ts";
import { FLAG, listOf, type Shape, struct, TEXT, UINT } from "../../kit/shape.ts";
import type { MembershipChange } from "../changes.ts";
import { type Configuration, membersOf } from "../configuration.ts";
import type { NodeId } from "../message.ts";

/** One member in the roster. A member is one disk, so a host that has lost its disk gets a new seat with a new id. */
export type Seat = {
  readonly id: NodeId;
  readonly name: string;
  /** The random number that identified the process to which this id was assigned, or 0 for an initial member. */
  readonly ticket: number;
  /** True if the member is being removed or replaced. The flag is never cleared. */
  readonly isLeaving: boolean;
};

export type Roster = {
  /**
   * The number of changes so far. A roster in the log takes effect only if its version is one above the current
   * version.
   */
  readonly version: number;
  readonly nextId: NodeId;
  // The members. Invariant: each host name has at most one seat that is not leaving.
  readonly seats: readonly Seat[];
};

export const ROSTER: Shape<Roster> = struct({
  version: UINT,
  nextId: UINT,
  seats: listOf(struct<Seat>({ id: U16, name: TEXT, ticket: U48, isLeaving: FLAG })),
});

export function firstRoster(founders: readonly string[]): Roster {
  const seats = founders.map((name, i) => ({ id: i + 1, name, ticket: 0, isLeaving: false }));
  return { version: 0, nextId: founders.length + 1, seats };
}

/**
 * Derives a roster from the Raft configuration, for a group whose membership changed before it had a roster. `nameOf`
 * returns the host of a member id. If a host has several ids, all but the highest are marked as leaving.
 */
export function adoptedRoster(configuration: Configuration, nameOf: (id: NodeId) => string): Roster {
  const ids = membersOf(configuration);
  const seats = ids.map((id) => {
    const isLeaving = ids.some((other) => other > id && nameOf(other) === nameOf(id));
    return { id, name: nameOf(id), ticket: 0, isLeaving };
  });
  return { version: 1, nextId: Math.max(...ids) + 1, seats };
}

/**
 * Returns the roster's seats, without the leaving members that are already out of the configuration. The roster and the
 * configuration must be from the same log index.
 */
export function presentSeats({ seats }: Roster, configuration: Configuration): readonly Seat[] {
  const members = membersOf(configuration);
  // Keep all seats if the configuration is empty, which it is on a joining member until that has applied a
  // configuration entry.
  return seats.filter(({ id, isLeaving }) => !isLeaving || members.length === 0 || members.includes(id));
}

export function hasLeft(roster: Roster, configuration: Configuration, id: NodeId): boolean {
  return id < roster.nextId && !presentSeats(roster, configuration).some((seat) => seat.id === id);
}

/**
 * Returns the next version of the roster, in which the current seat of the host `name` is marked as leaving. Unless
 * `ticket` is null, the host also gets a new seat with the next id.
 */
export function nextRoster(roster: Roster, configuration: Configuration, name: string, ticket: number | null): Roster {
  const { version, nextId } = roster;
  const seats = presentSeats(roster, configuration).map((it) => (it.name === name ? { ...it, isLeaving: true } : it));
  if (ticket === null) return { version: version + 1, nextId, seats };
  return {
    version: version + 1,
    nextId: nextId + 1,
    seats: [...seats, { id: nextId, name, ticket, isLeaving: false }],
  };
}

/**
 * Returns the membership changes that would bring the configuration closer to the roster, in the order in which to try
 * them. Raft may refuse some of them for now.
 */
export function stepsTowards({ seats }: Roster, configuration: Configuration): readonly MembershipChange[] {
  const members = membersOf(configuration);
  const staying = seats.filter(({ isLeaving }) => !isLeaving);
  const leaving = members.filter((id) => !staying.some((seat) => seat.id === id));
  const steps: MembershipChange[] = [];
  const replaced: NodeId[] = [];
  for (const { id, name } of staying) {
    if (configuration.voters.includes(id)) continue;
    // Promote a replacement in the same change that removes the member it replaces, so that no host has two votes.
    const remove = leaving.filter((other) => seats.some((seat) => seat.id === other && seat.name === name));
    replaced.push(...remove.filter((other) => configuration.voters.includes(other)));
    steps.push(members.includes(id) ? { promote: [id], remove } : { add: [id] });
  }
  return [...leaving.filter((id) => !replaced.includes(id)).map((id) => ({ remove: [id] })), ...steps];
}
