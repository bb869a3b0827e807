/**
 * Decides the next step of a call that adds, removes or replaces a member. The decision is a pure function of the
 * roster and configuration that this member has applied, and of the hosts' reports.
 */
import { type Configuration, configurationOf, isJoint, isQuorum } from "../configuration.ts";
import type { NodeId } from "../message.ts";
import type { Advice } from "./advice.ts";
import type { Sighting } from "./group-record.ts";
import { MEMBERS_MAX } from "./options.ts";
import type { Report } from "./port.ts";
import { nextRoster, presentSeats, type Roster, type Seat } from "./roster.ts";

export type Request = { readonly kind: "add" | "remove" | "replace"; readonly name: string };

export type Situation = {
  readonly roster: Roster;
  readonly configuration: Configuration;
  /**
   * For each initial member, in the order of their ids: whether a leader has ever heard from it, and whether it then
   * had `canChange`. Empty if the group has not recorded this.
   */
  readonly founders: readonly Sighting[];
  /**
   * The hosts' replies to status queries that were sent after this version of the roster was applied, by host name.
   * "foreign" means that the host's disk belongs to another group.
   */
  readonly reports: ReadonlyMap<string, Report | "foreign">;
  /** The group's version of the state machine. */
  readonly version: number;
  /**
   * The state machine version that each host's code declares, by host name. Only replies since the last applied change
   * of the intended membership count.
   */
  readonly versions: ReadonlyMap<string, number>;
  /** True once every running host has had enough time to reply to the status query. */
  readonly isSurveyOver: boolean;
  /** The roster's `nextId` at the time when the call first saw its change in progress, or 0 before that. */
  readonly begunAt: NodeId;
  readonly advice: Advice;
};

export type Decision =
  | { readonly kind: "done" }
  | { readonly kind: "propose"; readonly roster: Roster }
  | { readonly kind: "refuse" | "wait" | "under-way"; readonly reason: string };

/** The highest member id. Raft stores ids in 16 bits. */
const ID_MAX = 0xffff;

export function decide(request: Request, situation: Situation): Decision {
  const { roster, configuration } = situation;
  if (configuration.voters.length === 0) return wait("This member has not caught up.");
  const seats = presentSeats(roster, configuration);
  const decision = (request.kind === "remove" ? decideRemoval : decideAdmission)(request, situation, seats);
  return decision.kind === "propose" && roster.version === 0
    ? (checkChangeable(request, situation) ?? decision)
    : decision;
}

function decideRemoval({ name }: Request, situation: Situation, seats: readonly Seat[]): Decision {
  const { roster, configuration, reports, begunAt } = situation;
  const own = seats.filter((seat) => seat.name === name && (begunAt === 0 || seat.id < begunAt));
  if (own.length === 0) return begunAt === 0 ? refuse(`${name} is not a member.`) : { kind: "done" };
  if (own.every(({ isLeaving }) => isLeaving)) return { kind: "under-way", reason: `${name} has not left yet.` };
  const others = seats.filter((seat) => seat.name !== name && configuration.voters.includes(seat.id));
  if (others.every(({ isLeaving }) => isLeaving)) return refuse(`${name} is the last voter. Add another member first.`);
  const silent = others.filter((seat) => {
    const report = reports.get(seat.name);
    return report === "foreign" || report?.id !== seat.id;
  });
  if (!isQuorum(configurationOf(others.map(({ id }) => id)), (id) => !silent.some((seat) => seat.id === id)))
    return wait(`The group would have no quorum without ${name}, because ${namesOf(silent)} did not respond.`);
  return { kind: "propose", roster: nextRoster(roster, configuration, name, null) };
}

function decideAdmission({ kind, name }: Request, situation: Situation, seats: readonly Seat[]): Decision {
  const { roster, configuration, reports, begunAt, advice } = situation;
  const seat = seats.find((each) => each.name === name && !each.isLeaving);
  const isVoting = seat !== undefined && configuration.voters.includes(seat.id);
  const underWay: Decision = { kind: "under-way", reason: `${name} has not caught up yet.` };
  if (begunAt !== 0 && isVoting) return isJoint(configuration) ? underWay : { kind: "done" };
  if (begunAt !== 0 && seat === undefined) return refuse(`Another call has removed ${name}.`);
  if (kind === "add" && isVoting) return refuse(`${name} is a member already. If it lost its disk, use replaceMember.`);
  if (kind === "replace" && seat === undefined) return refuse(`${name} is not a member. Use addMember.`);
  const report = reports.get(name);
  if (report === "foreign")
    return refuse(`${name} has the disk of another group, which no call erases. ${advice.wrongFolder}`);
  // Wait if there is no report yet, or if it has an id that is newer than this member's roster, which may be about to
  // catch up.
  const silence =
    `${name} did not respond. ${advice.silentHost} If it is running, check that it can reach every member by name, ` +
    "and that its release of Seedbed is not older than the group's.";
  if (report === undefined || (report.id >= roster.nextId && !situation.isSurveyOver))
    return seat === undefined || isVoting ? wait(silence) : underWay;
  if (seat !== undefined && (report.id === 0 ? report.ticket === seat.ticket : report.id === seat.id))
    return isVoting ? refuse(`${name} votes with its present disk, so there is nothing to replace.`) : underWay;
  if (report.id !== 0)
    return refuse(`${name} has the disk of a removed member, or of another group. ${advice.wrongFolder}`);
  if (!seats.some((each) => report.contacts.includes(each.name)))
    return refuse(
      `${name} waits for a group with ${report.contacts.join(" or ")}, but this has ${namesOf(seats)}. ` +
        advice.wrongContacts,
    );
  const { version, versions } = situation;
  const declared = versions.get(name);
  if (version > 0 && declared === undefined) return wait(silence);
  if (declared !== undefined && declared < version)
    return refuse(
      `${name} has code of version ${declared}. Restart it with the group's version, ${version}, or a later one.`,
    );
  if (roster.nextId > ID_MAX) return refuse(`The group has used all of its ${ID_MAX} ids.`);
  if (seat === undefined && seats.length >= MEMBERS_MAX) return refuse(`A group has at most ${MEMBERS_MAX} members.`);
  return { kind: "propose", roster: nextRoster(roster, configuration, name, report.ticket) };
}

/**
 * Checks that all members have `canChange` before the first membership change, because a member without it may lack
 * PreVote or CheckQuorum. Every member must reply, except the host that the call names and initial members that a
 * leader has already seen running with `canChange`. Returns null if the change may proceed.
 */
function checkChangeable({ name }: Request, situation: Situation): Decision | null {
  const { roster, founders, reports, isSurveyOver, advice } = situation;
  const rule = `Before the first change, every member must run with ${advice.changeOptions}`;
  const unfit = roster.seats.filter((seat) => {
    const report = reports.get(seat.name);
    return report !== "foreign" && report?.canChange === false && seat.name !== name;
  });
  if (unfit.length > 0) return refuse(`${rule}. Set that, and restart ${namesOf(unfit)}.`);
  // In a group of two, both members are needed to commit, so the named member must be up and must report.
  const mayBeDown = isSurveyOver && roster.seats.length > 2;
  const isExcused = (seat: Seat): boolean =>
    mayBeDown && (seat.name === name || founders[seat.id - 1] === "changeable");
  const silent = roster.seats.filter((seat) => !reports.has(seat.name) && !isExcused(seat));
  return silent.length > 0 ? wait(`${rule}, but ${namesOf(silent)} did not respond.`) : null;
}

function refuse(reason: string): Decision {
  return { kind: "refuse", reason };
}

function wait(reason: string): Decision {
  return { kind: "wait", reason };
}

function namesOf(seats: readonly Seat[]): string {
  return seats.map(({ name }) => name).join(", ");
}
