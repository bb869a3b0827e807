/**
 * Liveness conditions on what the participants report after healing. The participants are polled in rounds, up to a
 * deadline.
 */
import type { Mismatch } from "../checkers/differences.ts";
import type { PlainJson } from "../checkers/history.ts";
import { callLogOf } from "./calls/call-log.ts";
import { simulatedClients } from "../run/clients/client-stage.ts";
import { running } from "../run/minority.ts";
import type { Eventually, ScenarioContext } from "../run/scenario.ts";
import { stateOf } from "../run/scenario-extension.ts";
import type { Control } from "../sim/control.ts";
import { type Definition, TIMEOUT_US, WITHIN_US } from "./definition.ts";
import type { Answer, Participant } from "./participant.ts";

type Participants = {
  /** The latest boot of each participant, by host. */
  readonly latest: Map<string, Participant<unknown>>;
  /** The attempts of all boots for each operation value, with which `Participant.unique` makes a retry's value unique. */
  readonly attempts: Map<string, number>;
};

export const PARTICIPANTS = { state: (): Participants => ({ latest: new Map(), attempts: new Map() }) };

/** A condition must hold in every polling round for this long, so that a momentary agreement does not count. */
const STABLE_US = 1_000_000;
const PAUSE_US = { min: 100_000, max: 2_000_000 };

const UNREADABLE = "a participant cannot be read";
const UNREPORTED: Problem = { text: "no participant has reported yet", kinds: [UNREADABLE] };

/**
 * A violated condition: a sentence, and the objects that it concerns. Users store `kinds`, so do not change their
 * wording.
 */
export type Problem = Mismatch & { readonly text: string; readonly kinds: readonly string[] };

export type Poll<Functions> = {
  readonly name: string;
  /** Queries one participant. It runs in the participant's process. */
  readonly ask: (participant: Participant<Functions>) => Promise<Answer<PlainJson>>;
  /** Returns what is wrong with the responses of one polling round, or null. */
  readonly problemWith: (answers: ReadonlyMap<string, PlainJson>) => Problem | null;
  /** If true, the condition must be shown again after further operations, such as the last writes. */
  readonly isRepeated?: boolean;
  /** Called before the first round. Returns the participants to poll. Default: all running participants. */
  readonly begin?: () => readonly string[];
};

export type Stage = {
  readonly control: Control;
  readonly context: ScenarioContext;
  readonly definition: Pick<Definition<never>, "timeoutUs" | "withinUs">;
};

/** A poll that queries hosts by name, so that it can reach servers as well as participants. */
type HostPoll = Omit<Poll<never>, "ask"> & { readonly askHost: (host: string) => Promise<Answer<PlainJson>> };

export function polled<F>({ control, context, definition }: Stage, poll: Poll<F> | HostPoll): Eventually {
  const { withinUs = WITHIN_US, timeoutUs = TIMEOUT_US } = definition;
  const clients = simulatedClients(control);
  let members: readonly string[] | null = null;
  let round: Map<string, Answer<PlainJson>> | null = null;
  let problem: Problem | null = UNREPORTED;
  let firstUs = 0;
  let dueUs = 0;
  let trueSinceUs = 0;
  let isProven = false;
  let isLate = false;
  /** The number of operations that the run had invoked when the condition was last polled. */
  let invoked = 0;

  const reopenAfterOperations = (): void => {
    const count = callLogOf(control)?.run.workload.callRecords.length ?? 0;
    if (isProven && count > invoked)
      [members, round, problem, dueUs, isProven, isLate] = [null, null, UNREPORTED, 0, false, false];
    invoked = count;
  };
  const startRound = (asked: readonly string[]): void => {
    const answers = new Map<string, Answer<PlainJson>>();
    round = answers;
    dueUs = control.nowUs + 2 * timeoutUs;
    for (const host of asked)
      clients.schedule(host, 0, () => {
        const participant = stateOf(PARTICIPANTS, context).latest.get(host) as Participant<F> | undefined;
        const asking = "askHost" in poll ? poll.askHost(host) : participant && poll.ask(participant);
        void asking?.then((answer) => answers.set(host, answer));
      });
  };
  const problemIn = (asked: readonly string[], answers: Map<string, Answer<PlainJson>>): Problem | null => {
    const values = new Map<string, PlainJson>();
    for (const host of asked) {
      const answer = answers.get(host) ?? { type: "fail", error: "it is down, or does not answer" };
      if (answer.type !== "ok") return unreadable(host, answer.error);
      values.set(host, answer.value);
    }
    return poll.problemWith(values);
  };
  const pending = (): string | null => {
    const { nowUs } = control;
    if (members === null) {
      members = poll.begin?.() ?? context.clients;
      firstUs = nowUs;
    }
    // Recompute the running members each time, because a member with a damaged disk may refuse to run at any point.
    const hosts = running(control, members);
    if (round !== null && (hosts.every((host) => round!.has(host)) || nowUs >= dueUs)) {
      const wasTrue = problem === null;
      problem = problemIn(hosts, round);
      if (!wasTrue) trueSinceUs = nowUs;
      isProven = problem === null && nowUs - trueSinceUs >= STABLE_US;
      const sinceUs = nowUs - firstUs;
      const retryUs = isLate ? sinceUs / 40 : Math.min(sinceUs / 4, withinUs / 20, PAUSE_US.max);
      const pauseUs = problem === null ? STABLE_US / 2 : retryUs;
      round = null;
      dueUs = nowUs + Math.max(PAUSE_US.min, pauseUs);
    }
    // At the deadline there is no time left to confirm that the condition is stable, so the latest round decides.
    if (!isLate && nowUs - firstUs >= withinUs) {
      isLate = true;
      isProven = problem === null;
    }
    if (isProven) return null;
    if (round === null && nowUs >= dueUs) startRound(hosts);
    return problem?.text ?? "the result is being confirmed";
  };
  return {
    name: poll.name,
    withinUs,
    measuredUs: withinUs,
    pending: () => {
      if (poll.isRepeated === true) reopenAfterOperations();
      return isProven ? null : pending();
    },
    mismatch: () => problem ?? {},
  };
}

export function unreadable(host: string, error: string): Problem {
  return { text: `${host} cannot be read: ${error}`, about: [host], kinds: [UNREADABLE] };
}

/** Joins a list, abbreviating it if it has more than four items: "a, b, c and 4 more". */
export function some(items: readonly string[]): string {
  return items.length <= 4 ? items.join(", ") : `${items.slice(0, 3).join(", ")} and ${items.length - 3} more`;
}
