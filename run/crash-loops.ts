/** Nodes that crash again and again until the end of a run. The other nodes may hide that from the clients. */
import type { Control } from "../sim/control.ts";
import { RESTART_US_MAX } from "../sim/crashes.ts";
import type { Machine } from "../sim/machine.ts";

export const CRASH_LOOP_PROPERTY = "no-crash-loop";

/** A node gets this many further boots to come back. */
const CHANCES = 3;
const STEP_US = 250_000;

/** Runs on until each node in a crash loop has come back, or has used its chances. */
export async function awaitCrashLoops(
  control: Control,
  nodes: readonly string[],
  runUntil: (timeUs: number) => Promise<boolean>,
): Promise<void> {
  const before = new Map(looping(control, nodes).map((machine) => [machine, machine.incarnationNumber]));
  const endUs = control.nowUs + (CHANCES + 1) * RESTART_US_MAX;
  const isOpen = (machine: Machine): boolean =>
    machine.incarnationNumber <= (before.get(machine) ?? Infinity) + CHANCES;
  while (control.nowUs < endUs && looping(control, nodes).some(isOpen))
    if (!(await runUntil(control.nowUs + STEP_US))) return;
}

/** One sentence for each node that is in a crash loop, with its error and the place of that. */
export function crashLoops(control: Control, nodes: readonly string[]): string[] {
  return looping(control, nodes).map(({ name, crashes }) => {
    const [error, ...frames] = crashes.cause.split("\n");
    const place = frames.find((line) => /^\s+at /.test(line))?.trim();
    return `${name} never came back from a crash loop: ${[error, place].join(" ").trim()}`;
  });
}

/** A node whose disk was damaged for good may be right to refuse to start. */
function looping(control: Control, nodes: readonly string[]): Machine[] {
  return nodes
    .map((name) => control.host(name))
    .filter(
      ({ crashes, isHeldDown, disk }) =>
        crashes.isLooping(control.nowUs) && !isHeldDown && disk.lastingHarm.length === 0,
    );
}
