/** One pass through a flow without faults, to see what each step touches. */
import { type Change, changeOf } from "../../../checkers/states/change.ts";
import type { Flow } from "../flows/flow.ts";
import { Session } from "../flows/session.ts";
import { mentions } from "./messages.ts";
import { type Lab, type Snapshots, stateOf } from "./lab.ts";

/** The data and the session before a step. `boots` and `madeUs` tell whether the programs still know that session. */
export type Point = {
  readonly snapshots: Snapshots;
  readonly session: Session;
  readonly boots: number;
  readonly madeUs: number;
};

export type Profile = {
  readonly point: Point;
  readonly status: number | null;
  readonly change: Change;
  /** The texts of its messages. */
  readonly text: string;
  /** Its work goes on after the programs have fallen silent. */
  readonly isLate: boolean;
  /** It ended a program, or left a transaction open. */
  readonly isHarmful: boolean;
};

/** The same in every replay of a flow, so that its values are not taken for noise. */
export const NUMBER = 1;

/** The data must be `initial`. */
export async function profilesOf(lab: Lab, flow: Flow, initial: Snapshots): Promise<Profile[]> {
  const { tap } = lab;
  const profiles: Profile[] = [];
  let [snapshots, session] = [initial, new Session(NUMBER)];
  for (const step of flow.steps) {
    const point = { snapshots, session, boots: lab.boots, madeUs: lab.nowUs };
    tap.begin();
    const response = await lab.responseOf(lab.send(step, session));
    await lab.untilQuiet();
    const [early, activity] = [await lab.peek(), tap.activity];
    await lab.sleep(lab.settleUs);
    const text = tap.messages.map((each) => each.text).join("\n");
    if (!(await lab.untilClosed())) await lab.kill(lab.programs);
    await lab.untilUp();
    snapshots = early !== null && tap.activity === activity && lab.boots === point.boots ? early : await lab.read();
    const isLate = early === null || changeOf(stateOf(early), stateOf(snapshots)).changed.length > 0;
    const change = changeOf(stateOf(point.snapshots), stateOf(snapshots));
    profiles.push({ point, status: response.status, change, text, isLate, isHarmful: lab.boots > point.boots });
    session = session.after(step, response);
  }
  return profiles;
}

/** Whether the one changes data that the other uses. */
export function affects({ change }: Profile, other: Profile): boolean {
  return change.changed.some(
    ({ collection }) =>
      mentions(other.text, collection) || other.change.changed.some((each) => each.collection.name === collection.name),
  );
}
