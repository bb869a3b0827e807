/**
 * Runs a flow once without faults, and records a profile of each step: its response, messages and changes to the data.
 */
import { type Change, type Changed, changeOf } from "../../checkers/states/change.ts";
import { type Flow, isExpected, isSetup, isWriteStep, routeOfStep, type Step } from "../flows/flow.ts";
import type { HttpResponse } from "../flows/http.ts";
import { Session } from "../flows/session.ts";
import { uses } from "./footprints.ts";
import { type Harness, type Sent, type Snapshots, stateOf } from "./harness.ts";
import type { Message } from "./tap.ts";

/**
 * A starting point for executions: the data and the session before a step. `boots` and `madeUs` determine whether that
 * session is still valid.
 */
export type Point = {
  readonly snapshots: Snapshots;
  readonly session: Session;
  readonly boots: number;
  readonly madeUs: number;
  /** The requests that led to this state. Present only if it was reached by a replay of the flow. */
  readonly history?: readonly Sent[];
};

export type Profile = {
  readonly point: Point;
  readonly sent: Sent;
  readonly status: number | null;
  /** True if the step got the response that it expects. */
  readonly works: boolean;
  readonly change: Change;
  readonly messages: readonly Message[];
  /** The messages of the request itself, without those of workers and timers. */
  readonly requested: readonly Message[];
  /** True if the step's background work resumes after the programs have gone quiet. */
  readonly isLate: boolean;
  /** True if the step crashed a program, or left a transaction open. */
  readonly crashesOrLeaks: boolean;
};

/**
 * The number behind `$id` and `$n` in episodes. It is the same in every replay of a flow, so that those values are not
 * mistaken for noise.
 */
export const NUMBER = 1;

export const TOO_MANY_REQUESTS = 429;
const TOKEN_US_MIN = 20_000_000;

/** True if a step that should succeed was refused because its credentials are not valid. */
export function isLoggedOut({ status: expected }: Step, response: HttpResponse | undefined): boolean {
  // An application with HTML forms redirects to its login page instead of responding with 401.
  if (response !== undefined && response.status === expected && "refusal" in response) return true;
  return (response?.status === 401 || response?.status === 403) && response.status !== expected;
}

/**
 * Returns the key-value collections that a request changed in its first execution but not in the `later` one, which
 * still changed other data. These are taken to be caches.
 */
export function cachesFilledBy({ change, messages }: Profile, later: Change): string[] {
  const isKeys = ({ collection }: Changed): boolean =>
    messages.some((each) => each.advice?.isKeyValue && uses(each, collection));
  const names = (later.changed.every(isKeys) ? [] : change.changed.filter(isKeys)).map(
    ({ collection }) => collection.name,
  );
  return names.filter((name) => !later.changed.some(({ collection }) => collection.name === name));
}

/**
 * Replays the first steps of a flow, and returns the state that they reach. With `stopsIfBootNeeded`, it returns null
 * if a step fails in a way that a restart may fix, such as a rate limit.
 */
export async function replayed(
  harness: Harness,
  steps: readonly Step[],
  profiles: readonly Profile[],
  stopsIfBootNeeded: boolean,
): Promise<Point | null> {
  const madeUs = harness.nowUs;
  let session = new Session(NUMBER);
  const history: Sent[] = [];
  for (const [i, step] of steps.entries()) {
    const { crashesOrLeaks, isLate, status, works } = profiles[i]!;
    // Skip a step that crashes the program without a response. The rest of the flow does not need it.
    if (crashesOrLeaks && status === null) continue;
    history.push(harness.send(step, session));
    const response = await harness.responseOf(history.at(-1)!);
    const isStale = !harness.pace.rules.restoresFiles && works && !isExpected(step, response);
    if ((isStale || (response.status === TOO_MANY_REQUESTS && status !== TOO_MANY_REQUESTS)) && stopsIfBootNeeded)
      return null;
    session = session.after(step, response);
    await harness.untilQuiet();
    if (isLate) await harness.sleep(harness.settleUs);
    if (!(await harness.untilClosed())) await harness.kill(harness.programs);
    await harness.untilUp();
  }
  return { snapshots: await harness.read(), session, boots: harness.boots, madeUs, history };
}

/** Runs the flow without faults, and returns the profile of each step. The application's data must equal `initial`. */
export async function profilesOf(
  harness: Harness,
  flow: Flow,
  initial: Snapshots,
  onStep?: (step: Step, sent: Sent, profile: Profile) => void,
): Promise<Profile[]> {
  const { tap } = harness;
  const profiles: Profile[] = [];
  let snapshots = initial;
  let session = new Session(NUMBER);
  let madeUs = harness.nowUs;
  for (const [i, step] of flow.steps.entries()) {
    let point: Point = { snapshots, session, boots: harness.boots, madeUs };
    tap.begin();
    let sent = harness.send(step, session);
    let response = await harness.responseOf(sent);
    if (isLoggedOut(step, response) && harness.nowUs - madeUs > TOKEN_US_MIN) {
      // The session's token may have expired during the waits after each step, so replay the flow without them.
      await harness.restore(initial, await harness.needsBoot(initial), "to replay");
      point = (await replayed(harness, flow.steps.slice(0, i), profiles, false))!;
      ({ session, madeUs } = point);
      tap.begin();
      sent = harness.send(step, session);
      response = await harness.responseOf(sent);
    }
    if (isSetup(step) && !isExpected(step, response))
      harness.onGap({
        subject: routeOfStep(step),
        kind: "routes",
        reason: "it fails without any fault, and later steps may need it",
      });
    const answered = tap.messages;
    await harness.untilQuiet();
    const early = await harness.peek();
    const { activity, version } = tap;
    await harness.observe(!isWriteStep(step));
    const { messages } = tap;
    // If the program kept sending messages, those after the response may come from a timer, so they are not attributed
    // to the request.
    const requested = (tap.activity === activity ? tap.messages : answered).filter(({ from }) =>
      tap.listening.has(from),
    );
    if (!(await harness.untilClosed())) await harness.kill(harness.programs);
    await harness.untilUp();
    snapshots =
      early !== null && tap.version === version && harness.boots === point.boots ? early : await harness.read();
    const isLate = early === null || changeOf(stateOf(early), stateOf(snapshots)).changed.length > 0;
    const change = changeOf(stateOf(point.snapshots), stateOf(snapshots));
    profiles.push({
      point,
      sent,
      status: response.status,
      works: isExpected(step, response),
      change,
      messages,
      requested,
      isLate,
      crashesOrLeaks: harness.boots > point.boots,
    });
    onStep?.(step, sent, profiles[i]!);
    session = session.after(step, response);
  }
  await harness.counters.moveTo("highest");
  // Read the catalogues again, since a step may have changed the schema.
  await harness.readCatalogs();
  for (const each of profiles.flatMap(({ messages }) => messages)) each.statement = tap.resolve(each.statement);
  return profiles;
}
