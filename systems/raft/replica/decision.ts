/** What a call that changes the group does next, given what its member has applied and what the hosts have reported. */
import { type Configuration, configurationOf, isJoint, isQuorum } from "../configuration.ts";
import type { NodeId } from "../message.ts";
import { MEMBERS_MAX } from "./options.ts";
import type { Report } from "./port.ts";
import { nextRoster, presentSeats, type Roster, type Seat } from "./roster.ts";

export type Request = { readonly kind: "add" | "remove" | "replace"; readonly name: string };

export type Situation = {
  readonly roster: Roster;
  readonly configuration: Configuration;
  /** By name. They respond to questions that were asked after this version of the roster was applied. */
  readonly reports: ReadonlyMap<string, Report | "old">;
  /** Whether a host that is up has had the time to respond. */
  readonly isSurveyOver: boolean;
  /** The roster's `nextId` when the call first found its change under way; 0 before that. */
  readonly begunAt: NodeId;
};

export type Decision =
  | { readonly kind: "done" }
  | { readonly kind: "propose"; readonly roster: Roster }
  | { readonly kind: "refuse" | "wait" | "under-way"; readonly reason: string };

/** Raft stores ids in 16 bits. */
const ID_MAX = 0xffff;

export function decide(request: Request, situation: Situation): Decision {
  const { roster, configuration } = situation;
  if (configuration.voters.length === 0) return wait("This member has not caught up.");
  const seats = presentSeats(roster, configuration);
  const decision = (request.kind === "remove" ? decideRemoval : decideAdmission)(request, situation, seats);
  return decision.kind === "propose" && roster.version === 0
    ? (checkUpgraded(request, situation) ?? decision)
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
    return report !== "old" && report?.id !== seat.id;
  });
  if (!isQuorum(configurationOf(others.map(({ id }) => id)), (id) => !silent.some((seat) => seat.id === id)))
    return wait(`The group would have no quorum without ${name}, because ${namesOf(silent)} did not respond.`);
  return { kind: "propose", roster: nextRoster(roster, configuration, name, null) };
}

function decideAdmission({ kind, name }: Request, situation: Situation, seats: readonly Seat[]): Decision {
  const { roster, configuration, reports, begunAt } = situation;
  const seat = seats.find((each) => each.name === name && !each.isLeaving);
  const isVoting = seat !== undefined && configuration.voters.includes(seat.id);
  const underWay: Decision = { kind: "under-way", reason: `${name} has not caught up yet.` };
  if (begunAt !== 0 && isVoting) return isJoint(configuration) ? underWay : { kind: "done" };
  if (begunAt !== 0 && seat === undefined) return refuse(`Another call has removed ${name}.`);
  if (kind === "add" && isVoting) return refuse(`${name} is a member already. If it lost its disk, use replaceMember.`);
  if (kind === "replace" && seat === undefined) return refuse(`${name} is not a member. Use addMember.`);
  const report = reports.get(name);
  const howToJoin = "Start it with an empty folder and the option join.";
  if (report === "old") return refuse(`${name} runs an earlier version. ${howToJoin}`);
  // A report with an id that this member has not read of yet will make sense later.
  if (report === undefined || (report.id >= roster.nextId && !situation.isSurveyOver))
    return seat === undefined || isVoting ? wait(`${name} did not respond. ${howToJoin}`) : underWay;
  if (seat !== undefined && (report.id === 0 ? report.ticket === seat.ticket : report.id === seat.id))
    return isVoting ? refuse(`${name} votes with its present disk, so there is nothing to replace.`) : underWay;
  if (report.id !== 0) return refuse(`${name} has the disk of a removed member, or of another group. ${howToJoin}`);
  if (!seats.some((each) => report.contacts.includes(each.name)))
    return refuse(
      `${name} waits for a group with ${report.contacts.join(" or ")}, but this has ${namesOf(seats)}. ` +
        "Start it with one of these in the option join.",
    );
  if (roster.nextId > ID_MAX) return refuse(`The group has used all of its ${ID_MAX} ids.`);
  if (seat === undefined && seats.length >= MEMBERS_MAX) return refuse(`A group has at most ${MEMBERS_MAX} members.`);
  return { kind: "propose", roster: nextRoster(roster, configuration, name, report.ticket) };
}

/** The first change writes formats that 0.9.0 cannot read. Only a member that is being removed may be down then. */
function checkUpgraded({ name }: Request, { roster, reports, isSurveyOver }: Situation): Decision | null {
  const rule = "Before the first change, every member must run this version with canChange";
  const unfit = roster.seats.filter((seat) => {
    const report = reports.get(seat.name);
    return report === "old" || (report?.canChange === false && seat.name !== name);
  });
  if (unfit.length > 0) return refuse(`${rule}. Upgrade and restart ${namesOf(unfit)}.`);
  // A group of two needs both to commit, so the other is not down.
  const mayBeDown = isSurveyOver && roster.seats.length > 2;
  const silent = roster.seats.filter((seat) => !reports.has(seat.name) && !(mayBeDown && seat.name === name));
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
