/**
 * The roster says who should be in a group, and Raft's configuration says who is. One log entry replaces the roster,
 * which decides a change. Each leader then moves the configuration towards it, so no crash leaves a change half done.
 *
 * An id is given out once, to the ticket of one waiting process. A ticket is random and never stored, so a disk that
 * is lost or damaged cannot get its id again.
 */
import { U16, U48 } from "../../kit/fixed-shapes.ts";
import { FLAG, listOf, type Shape, struct, TEXT, UINT } from "../../kit/shape.ts";
import type { MembershipChange } from "../changes.ts";
import { type Configuration, membersOf } from "../configuration.ts";
import type { NodeId } from "../message.ts";

/** The place of one disk in the group. */
export type Seat = {
  readonly id: NodeId;
  readonly name: string;
  /** 0 for a founder. */
  readonly ticket: number;
  /** It is being removed or replaced. This is never undone. */
  readonly isLeaving: boolean;
};

export type Roster = {
  /** 0 until the first change. An entry takes effect only if it has the next version. */
  readonly version: number;
  readonly nextId: NodeId;
  // Invariant: each name has at most one seat that is not leaving.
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

/** The seats, without those that have left. The roster and the configuration must be of the same log index. */
export function presentSeats({ seats }: Roster, configuration: Configuration): readonly Seat[] {
  const members = membersOf(configuration);
  // A member that joined knows no configuration until it has applied the first change.
  return seats.filter(({ id, isLeaving }) => !isLeaving || members.length === 0 || members.includes(id));
}

export function hasLeft(roster: Roster, configuration: Configuration, id: NodeId): boolean {
  return id < roster.nextId && !presentSeats(roster, configuration).some((seat) => seat.id === id);
}

/** The next version, in which the present disk of `name` leaves, and the holder of `ticket`, if any, succeeds it. */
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

/** The changes that bring the configuration closer to the roster. Raft may refuse some of them for now. */
export function stepsTowards({ seats }: Roster, configuration: Configuration): readonly MembershipChange[] {
  const members = membersOf(configuration);
  const staying = seats.filter(({ isLeaving }) => !isLeaving);
  const leaving = members.filter((id) => !staying.some((seat) => seat.id === id));
  const steps: MembershipChange[] = [];
  const replaced: NodeId[] = [];
  for (const { id, name } of staying) {
    if (configuration.voters.includes(id)) continue;
    // A successor gets its vote in the step in which its predecessor loses it, so that no host has two.
    const remove = leaving.filter((other) => seats.some((seat) => seat.id === other && seat.name === name));
    replaced.push(...remove.filter((other) => configuration.voters.includes(other)));
    steps.push(members.includes(id) ? { promote: [id], remove } : { add: [id] });
  }
  return [...leaving.filter((id) => !replaced.includes(id)).map((id) => ({ remove: [id] })), ...steps];
}
