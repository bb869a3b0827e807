/**
 * The fault kind `action`, which calls one of a program's `actions`. Plans treat the call as a fault, but checks and
 * fault statistics do not.
 */
import { z } from "zod";
import type { Control } from "../../sim/control.ts";
import { type Offer, PART_PREFIX } from "../../sim/handles.ts";
import type { ActiveFault, EventKind, Incarnation } from "../../sim/kernel.ts";
import type { Machine } from "../../sim/machine.ts";
import { type OnHosts, onHosts } from "./fields.ts";
import type { RecordsOf } from "./record.ts";

export type ActionFaults = { action: OnHosts & { readonly name: string; readonly retries?: number } };

type End = { readonly endUs: number; readonly error?: string; readonly isThrown?: true };
type ActionCall = {
  readonly name: string;
  readonly owner: Incarnation;
  readonly startUs: number;
  /**
   * True if Seedbed only presumes that the program's `actions` are meant for it, because the test has not declared so.
   */
  end?: End;
};

const CALL: EventKind = { name: "host.action", sync: false, run: (call: () => Promise<void>) => void call() };
const calls: WeakMap<Control, ActionCall[]> = new WeakMap();

export const actionKind: RecordsOf<ActionFaults> = {
  action: {
    family: "process",
    does: "Calls one of the program's `actions`. The host begins no other until it has ended and `forUs` has passed.",
    effective: "never, since an action is counted as a call",
    harm: "passing",
    isOptIn: true,
    resource: "own",
    hostStates: ["up"],
    fields: () => ({ ...onHosts, name: z.string().min(1), retries: z.int().min(0).max(100).exactOptional() }),
    frequency: { perMille: 0, minUs: 1, maxUs: 1 },
    draw: needsName,
    directed: needsName,
    inject: ({ name, retries = 0 }, { hosts }, active, { control }) => {
      for (const host of hosts) begin(control, control.host(host), name, active, retries);
      return () => {};
    },
  },
};

function needsName(): never {
  throw new RangeError("only the program knows the names of its actions");
}

/**
 * Returns the actions of the host's running program, by name. If the program is composed of parts, a name without a
 * part's prefix calls that action in every part.
 */
export function actionsOf({ offers }: Pick<Machine, "offers">): Map<string, () => unknown> {
  const all = offers.flatMap(offeredBy);
  const callAll = (name: string) => async () => {
    const results = await Promise.all(all.flatMap((each) => (each.name === name ? [each.call()] : [])));
    return results.every((result) => result === "refused") ? "refused" : undefined;
  };
  const unprefixed = all.map(({ name }) => [name, callAll(name)] as const);
  return new Map([...unprefixed, ...all.map(({ fullName, call }) => [fullName, call] as const)]);
}

/** Returns the names of the host's actions that generated plans may call. */
export function drawableActions({ offers }: Machine): string[] {
  const drawable = offers.filter(({ hasForeignActions }) => hasForeignActions !== true).flatMap(offeredBy);
  return [...new Set(drawable.map(({ fullName }) => fullName))];
}

/** Returns the actions that a program offers. A function that takes parameters does not count as an action. */
function offeredBy(offer: Offer): { name: string; fullName: string; call: () => unknown }[] {
  const { actions, [PART_PREFIX]: prefix = "" } = offer;
  return Object.entries(actions ?? {}).flatMap(([name, it]) =>
    typeof it === "function" && it.length === 0 ? { name, fullName: prefix + name, call: it.bind(actions) } : [],
  );
}

/** Returns the live list of the action calls in this simulation. It grows during the run. */
export function actionCalls(control: Control): ActionCall[] {
  return calls.get(control) ?? calls.set(control, []).get(control)!;
}

export function runningActions(control: Control): ActionCall[] {
  return actionCalls(control).filter(({ owner, end }) => owner.isAlive && end === undefined);
}

function begin(control: Control, machine: Machine, name: string, active: ActiveFault, retries: number): void {
  const { world } = control;
  // The target selector has checked that the host is up and offers this action.
  const owner = machine.incarnation!;
  const action = actionsOf(machine).get(name)!;
  const call: ActionCall = { name, owner, startUs: world.nowUs };
  actionCalls(control).push(call);
  const act = async (): Promise<void> => {
    world.effect(active);
    world.trace("action.begin", machine.name, { name });
    try {
      call.end = { ...((await action()) === "refused" && { error: "refused" }), endUs: world.nowUs };
    } catch (error) {
      call.end = { error: String(error).split("\n")[0]!, isThrown: true, endUs: world.nowUs };
    }
    world.trace("action.end", machine.name, { name, error: call.end.error });
    if (retries > 0 && call.end.isThrown && owner.isAlive && actionsOf(machine).has(name))
      begin(control, machine, name, active, retries - 1);
  };
  world.at(world.nowUs, { owner, kind: CALL, a: act });
}
