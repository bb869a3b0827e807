/** The fault kinds that hit a child process of a program. Their `hosts` name the host that has started the child. */
import { z } from "zod";
import type { Control } from "../../sim/control.ts";
import type { Machine } from "../../sim/machine.ts";
import type { Random } from "../../sim/random.ts";
import { type CommonFields, type OnHosts, onHosts } from "./fields.ts";
import type { DrawContext, Executor, RecordsOf } from "./record.ts";

/**
 * `child` selects one of the host's running children, counted from the oldest and modulo their number. Without it, the
 * fault hits the child that its parent has most recently started or written to.
 */
type OfChild = OnHosts & { readonly child?: number };

export type ChildFaults = { "kill-child": OfChild; "pause-child": OfChild };

/** The name of the `mark` trigger point that a host reaches when one of its child processes is started or sent a message. */
export const CHILD_POINT = "child-message";

/** The running descendants of a host that are processes and not threads. */
export type Children = { readonly all: readonly Machine[]; readonly latest: Machine | undefined };

/** For each run whose programs may start children, the function that lists the children of a host. */
export const childrenIn: WeakMap<Control, (host: string) => Children> = new WeakMap();

function onChild(hit: (child: Machine) => (() => void) | null): Executor<CommonFields & OfChild> {
  return ({ child }, { hosts }, active, { control }) => {
    const heals = hosts.flatMap((host) => {
      const { all = [], latest } = childrenIn.get(control)?.(host) ?? {};
      const target = child === undefined ? (latest ?? all.at(-1)) : all[child % all.length];
      const heal = target && hit(target);
      if (!heal) return [];
      control.world.effect(active);
      active.children = [...(active.children ?? []), target.name];
      return heal;
    });
    return () => {
      for (const heal of heals) heal();
    };
  };
}

/** The number of distinct children that generated faults select among. */
const DRAWN_CHILDREN = 12;

const ofChild = {
  family: "process",
  harm: "passing",
  isOptIn: true,
  resource: null,
  hostStates: ["up", "paused"],
  fields: () => ({ ...onHosts, child: z.int().min(0).exactOptional() }),
  frequency: { perMille: 1_500, minUs: 10_000, maxUs: 1_000_000 },
  draw: (random: Random, { nodes }: DrawContext) => ({
    hosts: [random.pick(nodes)],
    child: random.below(DRAWN_CHILDREN),
  }),
  directed: () => ({ hosts: ["all"], forUs: 400_000 }),
} as const;

export const childKinds: RecordsOf<ChildFaults> = {
  "kill-child": {
    ...ofChild,
    does: "Kills one child process of the host with SIGKILL. Only the program can replace it.",
    effective: "a child was running",
    inject: onChild((child) => (child.end("kill", "fault") ? () => {} : null)),
  },
  "pause-child": {
    ...ofChild,
    does: "Suspends one child process of the host, like SIGSTOP.",
    effective: "a running child was paused",
    inject: onChild((child) => (child.pause() ? () => void child.resume() : null)),
  },
};

export const CHILD_KINDS: readonly (keyof ChildFaults)[] = ["kill-child", "pause-child"];
