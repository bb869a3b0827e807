/**
 * Detects programs that crash repeatedly until the end of a run. The other nodes may hide such a crash loop from the
 * clients.
 */
import type { Control } from "../../sim/control.ts";
import { RESTART_US_MAX } from "../../sim/crashes.ts";
import type { Machine } from "../../sim/machine.ts";
import { unknownVerdict } from "../checks.ts";
import { withErrors } from "../verdict/errors.ts";
import { faultBefore, type Stuck, stuckVerdict } from "./stuck.ts";

export const CRASH_LOOP_PROPERTY = "no-crash-loop";
/** The words of a failure whose program began to crash before any fault. */
export const WITHOUT_FAULT = ", without any fault";

/** The number of further boots that a node in a crash loop gets to recover. */
const CHANCES = 3;
const STEP_US = 250_000;
const LINES_SHOWN = 5;
const FRAME = /^\s+at /;

export type CrashLoopRules = {
  readonly nodes: readonly string[];
  /** The time from which a crash loop fails the run. If null, a crash loop only makes the run unknown. */
  readonly deadlineUs: number | null;
};

/**
 * Advances the simulation until each program in a crash loop has recovered, or has passed the deadline and failed its
 * further boots.
 */
export async function awaitCrashLoops(
  control: Control,
  { nodes, deadlineUs }: CrashLoopRules,
  runUntil: (timeUs: number) => Promise<boolean>,
): Promise<void> {
  // For a service, even one crash may be the start of a slow loop.
  const isInDoubt = (machine: Machine): boolean =>
    machine.crashes.isLooping(control.nowUs, machine.crashes.isService ? 1 : undefined);
  while (deadlineUs !== null && control.nowUs < deadlineUs && candidates(control, nodes).some(isInDoubt))
    if (!(await runUntil(Math.min(deadlineUs, control.nowUs + STEP_US)))) return;
  const before = new Map(looping(control, nodes).map((machine) => [machine, machine.incarnationNumber]));
  const endUs = control.nowUs + (CHANCES + 1) * RESTART_US_MAX;
  const isOpen = (machine: Machine): boolean =>
    machine.incarnationNumber <= (before.get(machine) ?? Infinity) + CHANCES;
  while (control.nowUs < endUs && looping(control, nodes).some(isOpen))
    if (!(await runUntil(control.nowUs + STEP_US))) return;
}

/**
 * Returns the verdict and notes for the programs that are in a crash loop. `isOverdue` is true if the run has missed a
 * deadline, so that clients were affected.
 */
export function checkCrashLoops(control: Control, { nodes, deadlineUs }: CrashLoopRules, isOverdue: boolean): Stuck {
  const machines = looping(control, nodes);
  // A program may be right not to start while a host that it needs is down or damaged.
  const isExcused = control.hosts.some(({ isHeldDown, disk }) => isHeldDown || disk.lastingHarm.length > 0);
  const fails = ({ name, crashes }: Machine): boolean => {
    if (deadlineUs === null || isExcused || crashes.guest === "script") return false;
    if (isOverdue) return crashes.isService;
    // Require an unclean exit that followed a fault, because otherwise the program may be exiting by design.
    return control.nowUs >= deadlineUs && !crashes.isClean && faultBefore(control, name, crashes.firstUs) !== null;
  };
  const failing = machines.find(fails);
  const notes = machines.filter((machine) => machine !== failing).map(sentenceOf);
  if (failing !== undefined) return { verdict: cannotRestart(control, failing), notes };
  const verdict = notes[0] === undefined ? undefined : unknownVerdict(CRASH_LOOP_PROPERTY, 0, notes[0]);
  const refusing = control.hosts.filter(({ crashes }) => crashes.isRefusing(control.nowUs));
  return { verdict, notes, refusals: refusing.map(sentenceOf) };
}

function sentenceOf({ name, crashes }: Machine): string {
  const [error, ...frames] = crashes.cause.split("\n");
  const place = frames.find((line) => FRAME.test(line))?.trim();
  return `${name} never came back from a crash loop: ${[error, place].join(" ").trim()}`;
}

function cannotRestart(control: Control, { name, crashes }: Machine): Stuck["verdict"] {
  const fault = faultBefore(control, name, crashes.firstUs);
  const [status = ""] = crashes.cause.split("\n");
  // The error of a participant's function is in its exit reason, and any later output would only hide it.
  const lines = (crashes.thrownBy === undefined && crashes.lastOutput?.lines()) || [];
  const at = lastMessageIn(lines);
  const words = lines[at] ?? status;
  const start = Math.max(0, Math.min(at, lines.length - LINES_SHOWN));
  const shown = lines.length > 1 ? lines.slice(start, start + LINES_SHOWN) : [];
  const kind = `exits at every start: ${words.replace(/^[\d/:.TZ -]+/, "")}`;
  // Omit the error text after "f() threw" from the signature, to match the signatures that users have stored.
  const signature = words === status ? kind.replace(/(?<=^[^:]*: \w+\(\) threw) .*/, "") : kind;
  const verdict = stuckVerdict(CRASH_LOOP_PROPERTY, signature, [
    `${name} exits at every start${fault === null ? WITHOUT_FAULT : ` since ${fault}`}: ${words}`,
    `It ended ${crashes.count} times in a row, last with ${status}${shown.length > 0 ? ", after this output:" : "."}`,
    ...shown.map((line) => `  | ${line}`),
  ]);
  return withErrors(verdict, [kind]);
}

/**
 * Returns the index of the last message in a program's output, or -1. It is the last unindented line: an error's stack
 * and fields follow as indented lines and a brace.
 */
function lastMessageIn(lines: readonly string[]): number {
  return lines.findLastIndex((line) => /^[^\s}\])]/.test(line));
}

/**
 * Returns a note with the last message of each of these servers that has restarted and listens on no port. A program
 * that catches the error of its start only prints it, and clients then see nothing but a closed port.
 */
export function failedStartNotes(servers: readonly Machine[]): string[] {
  return servers.flatMap((machine) => {
    const { name, crashes, incarnationNumber, isHeldDown, output } = machine;
    if (crashes.guest !== "service" || incarnationNumber < 2 || isHeldDown || crashes.count > 1) return [];
    if (machine.held("sockets").some((socket) => /^(listener|datagram socket) on /.test(socket))) return [];
    const lines = output.lines();
    const words = lines[lastMessageIn(lines)];
    return words === undefined ? [] : `${name} listens on no port after its restart, and last printed: ${words}`;
  });
}

function looping(control: Control, nodes: readonly string[]): Machine[] {
  return candidates(control, nodes).filter(({ crashes }) => crashes.isLooping(control.nowUs));
}

/**
 * Returns the nodes and services that are expected to restart. Omits those kept down, and those with permanent
 * disk damage, which may rightly refuse to start.
 */
function candidates(control: Control, nodes: readonly string[]): Machine[] {
  return control.hosts.filter(
    ({ name, crashes, isHeldDown, disk }) =>
      (nodes.includes(name) || crashes.isService) && !isHeldDown && disk.lastingHarm.length === 0,
  );
}
