/**
 * One member's part in the changes of its group (roster.ts). It carries out the calls of its user, reports to those
 * of other members, completes changes while it leads, and finds out when it has been added or removed.
 */
import type { Host } from "../../../sim/host.ts";
import type { MembershipChange } from "../changes.ts";
import { type Configuration, isVoter } from "../configuration.ts";
import type { NodeId } from "../message.ts";
import type { RaftNode } from "../node.ts";
import { type Calls, type MemberView, ReplicaError } from "./calls.ts";
import { decide, type Request } from "./decision.ts";
import type { Machine } from "./machine.ts";
import { demandName, type Settings } from "./options.ts";
import { type Greeting, type Note, Port, type PortOwner, type Report } from "./port.ts";
import { hasLeft, presentSeats, type Roster, stepsTowards } from "./roster.ts";

/** A member of a group, as `Replica.members` lists it. */
export type ReplicaMember = {
  /** The name of its host. */
  readonly name: string;
  /** False until a member that was added or replaced has caught up. */
  readonly isVoter: boolean;
};

export type GroupMember = MemberView & {
  readonly calls: Calls;
  readonly machine: Pick<Machine<unknown, unknown>, "id" | "roster" | "submitRoster">;
  /** False while its folder could not open again after a change. */
  readonly isRecorded: boolean;
  /** A note may have changed the member's status. This is called from a synchronous handler. */
  onChange(): void;
};

/** The observation "raft.roster": what a member has applied at `index`, whenever one of the two has changed. */
export type RosterRecord = { readonly roster: Roster; readonly configuration: Configuration; readonly index: number };

/** The questions of one call about one version of the roster. */
type Survey = {
  readonly number: number;
  readonly roster: Roster;
  readonly startUs: number;
  readonly reports: Map<string, Report | "old">;
};

type Review = { readonly roster: Roster; readonly applied: Configuration; readonly isComplete: boolean };

const CHANGES_MAX = 64;
/** In a question that a member asks about itself. */
const NO_SURVEY = 0;

export class Group implements PortOwner {
  readonly port: Port;
  isRemoved = false;
  readonly #host: Host;
  readonly #settings: Settings;
  readonly #member: GroupMember;
  /** The names from greetings. The roster of a member that lags may lack them. */
  readonly #greeted: Map<NodeId, string> = new Map();
  readonly #surveys: Set<Survey> = new Set();
  #waiting: { readonly ticket: number; readonly onId: (id: NodeId) => void } | null = null;
  /** The founders that have not yet confirmed that this one's id is unused; null once one has denied it. */
  #unconfirmed: Set<string> | null = new Set();
  #review: Review | null = null;
  #isStepDue = false;
  /** When it last knew a leader, or asked whether it has been removed. */
  #certainUs: number;

  constructor(host: Host, settings: Settings, member: GroupMember) {
    this.#host = host;
    this.#settings = settings;
    this.#member = member;
    this.#certainUs = host.clock.monotonicUs();
    this.port = new Port(host, settings, this);
  }

  nameOf(id: NodeId): string | undefined {
    if (id !== 0 && id === this.#member.machine.id) return this.#host.name;
    for (const seat of this.#member.machine.roster.seats) if (seat.id === id) return seat.name;
    return this.#greeted.get(id);
  }

  members(): ReplicaMember[] {
    const { node, machine } = this.#member;
    if (node === null) return [];
    const configuration = node.appliedConfiguration;
    const members = new Map<string, ReplicaMember>();
    // A successor comes after its predecessor, and takes its place in the list.
    for (const { id, name, isLeaving } of machine.roster.seats) {
      const votes = isVoter(configuration, id);
      if (votes || !isLeaving) members.set(name, { name, isVoter: votes });
    }
    return [...members.values()];
  }

  /** Opens the port until a leader gives this process an id. `onId` is called from a synchronous handler. */
  awaitId(onId: (id: NodeId) => void): void {
    const { random } = this.#host;
    this.#waiting = { ticket: random.uint32() * 0x1_0000 + random.between(1, 0xffff), onId };
    this.port.open(() => undefined);
  }

  /**
   * For a founder that has just formatted its disk, with a muted port. `isClusterFirst` may have been set by mistake
   * after the disk was lost. Resolves with true if a member that is up remembers the id, and otherwise unmutes the port.
   */
  async isIdUsed(node: RaftNode, founders: readonly string[]): Promise<boolean> {
    const { name, clock, timers } = this.#host;
    const { heartbeatUs, electionTimeoutUsMax } = this.#settings.raft;
    const deadlineUs = clock.monotonicUs() + electionTimeoutUsMax;
    this.#unconfirmed = new Set(founders.filter((founder) => founder !== name));
    // A sole founder has no member to ask, so it listens for a greeting until it elects itself.
    for (; node.term === 0 && this.#member.obstacle === null; await timers.sleep(heartbeatUs)) {
      if (this.#unconfirmed === null) return true;
      if (clock.monotonicUs() >= deadlineUs || (this.#unconfirmed.size === 0 && founders.length > 1)) break;
      this.#ask(this.#unconfirmed, NO_SURVEY);
    }
    this.port.isMuted = false;
    return false;
  }

  greetingFor(to: NodeId): Greeting | null {
    const { id, roster } = this.#member.machine;
    if (roster.version === 0 && id < roster.nextId) return null;
    const ticket = roster.seats.find((seat) => seat.id === to && !seat.isLeaving)?.ticket ?? 0;
    return { kind: "greeting", name: this.#host.name, id, to, ticket };
  }

  onNote(note: Note): void {
    const { id, roster } = this.#member.machine;
    if (note.kind === "question") {
      // The first change waits for every founder's report, so none is still muted when greetings begin.
      const isReady = this.#member.isRecorded && !this.port.isMuted;
      if (isReady || note.survey === NO_SURVEY) this.port.sendNote(note.name, this.#report(note));
    } else if (note.kind === "report") {
      for (const { number, reports } of this.#surveys) if (number === note.survey) reports.set(note.name, note);
      if (note.isIdUsed) this.#unconfirmed = null;
      this.#unconfirmed?.delete(note.name);
      // A host that a call wants to add may belong to another group, whose ids mean nothing here.
      if (id !== 0 && note.removed === id && this.#acquaintances(roster).has(note.name)) this.isRemoved = true;
    } else {
      this.#greeted.set(note.id, note.name);
      this.#unconfirmed = null;
      if (note.ticket === this.#waiting?.ticket) {
        this.#waiting.onId(note.to);
        this.#waiting = null;
      }
    }
    this.#member.onChange();
  }

  onOldMember(id: NodeId): void {
    const name = this.nameOf(id);
    for (const { reports } of this.#surveys) if (name !== undefined) reports.set(name, "old");
  }

  #report(question: { readonly id: NodeId; readonly survey: number }): Report {
    const { node, machine } = this.#member;
    const { canChange, contacts } = this.#settings;
    const isRemoved = node !== null && hasLeft(machine.roster, node.appliedConfiguration, question.id);
    const own = { name: this.#host.name, id: machine.id, canChange, ticket: this.#waiting?.ticket ?? 0, contacts };
    const isIdUsed = machine.roster.version > 0 || this.port.hasEverHeard(question.id);
    return { kind: "report", survey: question.survey, removed: isRemoved ? question.id : 0, isIdUsed, ...own };
  }

  #acquaintances({ seats }: Roster): ReadonlySet<string> {
    return new Set([...seats.map(({ name }) => name), ...this.#settings.contacts, ...this.#greeted.values()]);
  }

  /** To be called after each input of the node. */
  follow(node: RaftNode): void {
    const { roster } = this.#member.machine;
    if (roster.version === 0 && !this.#settings.canChange) return;
    const { raft } = this.#settings;
    const applied = node.appliedConfiguration;
    if (this.#review?.roster !== roster || this.#review.applied !== applied) {
      this.#review = { roster, applied, isComplete: stepsTowards(roster, applied).length === 0 };
      this.isRemoved ||= hasLeft(roster, applied, node.id);
      this.#host.observe("raft.roster", (): RosterRecord => ({ roster, configuration: applied, index: node.applied }));
    }
    if (node.isLeader && !this.#review.isComplete && !this.#isStepDue) {
      this.#isStepDue = true;
      this.#host.timers.after(raft.heartbeatUs, () => this.#takeStep(node));
    }
    // A leader sends nothing to a member that it has removed, so one that hears no leader has to ask.
    const nowUs = this.#host.clock.monotonicUs();
    if (node.leader === 0 && nowUs < this.#certainUs + 2 * raft.electionTimeoutUsMax) return;
    this.#certainUs = nowUs;
    if (node.leader === 0 && !this.isRemoved) this.#ask(this.#acquaintances(roster), NO_SURVEY);
  }

  #takeStep(node: RaftNode): void {
    this.#isStepDue = false;
    const isAccepted = (step: MembershipChange): boolean => node.changeMembers(step) === null;
    if (node.isLeader) stepsTowards(this.#member.machine.roster, node.configuration).some(isAccepted);
  }

  #ask(names: Iterable<string>, survey: number): void {
    const question: Note = { kind: "question", name: this.#host.name, id: this.#member.machine.id, survey };
    for (const name of names) this.port.sendNote(name, question);
  }

  /** Resolves once this member has applied the whole change. */
  async change(request: Request): Promise<void> {
    demandName("name", request.name);
    const { canChange, timeoutUs } = this.#settings;
    const deadlineUs = this.#host.clock.monotonicUs() + timeoutUs;
    if (!canChange) {
      await this.#host.timers.sleep(0);
      throw new ReplicaError("refused", "This member was started without the option canChange.");
    }
    // After this read, the member has applied every change that was decided before the call.
    await this.#member.calls.read(() => null);
    if (this.#surveys.size >= CHANGES_MAX)
      throw new ReplicaError("unavailable", `${CHANGES_MAX} changes are waiting at this member.`);
    try {
      await this.#carryOut(request, deadlineUs);
    } catch (error) {
      // A member that removes itself may learn of the result only from the others.
      const isOwnRemoval = request.kind === "remove" && request.name === this.#host.name;
      if (!(error instanceof ReplicaError && isOwnRemoval && this.isRemoved)) throw error;
    }
  }

  async #carryOut(request: Request, deadlineUs: number): Promise<void> {
    const { clock, timers } = this.#host;
    const { machine, node } = this.#member;
    const { raft, timeoutUs } = this.#settings;
    const surveyUs = Math.min(raft.electionTimeoutUsMax, timeoutUs / 2);
    let begunAt = 0;
    const failure = (code: "refused" | "unavailable", reason: string): ReplicaError =>
      begunAt === 0
        ? new ReplicaError(code, `The group has not changed. ${reason}`)
        : new ReplicaError("indeterminate", `The change has begun, and may still complete. ${reason}`);
    let survey = this.#beginSurvey();
    try {
      for (; ; await timers.sleep(raft.heartbeatUs)) {
        if (survey.roster !== machine.roster) survey = this.#beginSurvey(survey);
        const { roster, reports, startUs } = survey;
        const configuration = node!.appliedConfiguration;
        const isSurveyOver = clock.monotonicUs() - startUs >= surveyUs;
        const decision = decide(request, { roster, configuration, reports, isSurveyOver, begunAt });
        if (decision.kind === "done") return;
        if (decision.kind === "refuse") throw failure("refused", decision.reason);
        if (decision.kind === "under-way") begunAt ||= roster.nextId;
        if (this.#member.obstacle !== null) throw failure("unavailable", this.#member.obstacle);
        const leftUs = deadlineUs - clock.monotonicUs();
        if (leftUs <= 0) throw failure("unavailable", "reason" in decision ? decision.reason : "The time is up.");
        if (decision.kind !== "propose") this.#poll(survey, request.name, configuration);
        else {
          const isAccepted = await machine.submitRoster(decision.roster, leftUs).catch((error: ReplicaError) => {
            if (error.code === "indeterminate") throw new ReplicaError(error.code, "The group may or may not change.");
            throw failure("unavailable", error.message);
          });
          if (isAccepted) begunAt ||= roster.nextId;
        }
      }
    } finally {
      this.#surveys.delete(survey);
    }
  }

  #beginSurvey(previous?: Survey): Survey {
    const { name, random, clock } = this.#host;
    const { id, roster } = this.#member.machine;
    const number = random.uint32() || 1;
    const reports: Survey["reports"] = new Map([[name, this.#report({ id, survey: number })]]);
    const survey = { number, roster, startUs: clock.monotonicUs(), reports };
    if (previous !== undefined) this.#surveys.delete(previous);
    this.#surveys.add(survey);
    return survey;
  }

  #poll({ number, roster }: Survey, subject: string, configuration: Configuration): void {
    const seats = presentSeats(roster, configuration);
    this.#ask(new Set([subject, ...seats.map(({ name }) => name)]), number);
    if (roster.version === 0) for (const seat of seats) this.port.probeVersion(this.#member.machine.id, seat);
  }
}
