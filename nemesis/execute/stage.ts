/** What the nemesis needs of the system under test. The simulator implements it here, live runs in run/live. */
import type { Control } from "../../sim/control.ts";
import { scale } from "../../sim/hash.ts";
import type { PlainData } from "../../sim/host.ts";
import { type ActiveFault, type Incarnation, PURPOSE } from "../../sim/kernel.ts";
import type { MachineState, ProgramVersion } from "../../sim/machine.ts";
import { injectedFaults } from "./injected.ts";
import type { Field, Hosts, Where } from "../kinds/record.ts";
import { strikeFault } from "../kinds/registry.ts";
import type { Fault } from "../plan.ts";
import { type Pick, pairsBetween } from "./targets.ts";
import { actionsOf, runningActions } from "../kinds/action.ts";

/** Why a node is stopped at healing, with the setting `healing: core`. */
export const KEPT_DOWN: string = "kept down, so that a majority has to recover alone";

export type PointListener = (on: string, name: string, incarnation: Incarnation | null, sender?: string | null) => void;

/** Takes the place of what a fault's kind does, and returns the function that heals it. */
export type StartFault = (active: ActiveFault) => () => void;

export type FaultStage = {
  nowUs(): number;
  schedule(atUs: number, callback: () => void): void;
  stateOf(host: string): MachineState;
  /** The version that the host's next boot runs; null if it has only one. Absent on a stage without upgrades. */
  versionOf?(host: string): ProgramVersion | null;
  /** Whether the host's program has this action, and is in no other. */
  canAct?(host: string, name: string): boolean;
  groupMembers(group: string): readonly string[];
  /** The random picks of the fault with this index in the plan. They are the same at every call. */
  picker(index: number): Pick;
  /** Starts a fault, counts its effects in `active`, and returns the function that heals it. */
  strike(fault: Fault, where: Where, active: ActiveFault, start?: StartFault): () => void;
  /** Resumes or boots a host, unless it is kept down. */
  revive(host: string): void;
  /** Kills a host for the rest of the run. */
  keepDown(host: string): void;
  /** Drops everything that a host sends, for the rest of the run. */
  quarantine(host: string): void;
  /** Reports the points that triggers wait for. */
  onPoint(listener: PointListener): void;
  /** During the point of a message, the connection on which it arrived. */
  connectionAtPoint?(): number | undefined;
  /** During the point of a message, reads its other name, such as the field `type` of a guest's datagram. */
  nameAtPoint?(): (() => string | undefined) | null;
  /** Mixes a word into the digest. */
  note(word: number): void;
  trace(action: string, host: string | null, data?: { readonly [key: string]: PlainData | undefined }): void;
};

export function simulatedStage(control: Control, { nodes, clients }: Hosts): FaultStage {
  const { world } = control;
  const field: Field = { control, nodes, clients, keptDown: new Set() };
  return {
    nowUs: () => world.nowUs,
    schedule: (atUs, callback) => void world.schedule(atUs, callback),
    stateOf: (host) => control.stateOf(host),
    versionOf: (host) => control.host(host).installedVersion,
    canAct: (host, name) =>
      actionsOf(control.host(host)).has(name) && runningActions(control).every(({ owner }) => owner.hostName !== host),
    groupMembers: (group) => control.group(group).map((machine) => machine.name),
    picker: (index) => {
      const consumer = world.consumer(`nemesis/${index}`);
      let ordinal = 0;
      return (bound) => scale(world.outcome(consumer, ++ordinal, PURPOSE.nemesisPick), bound);
    },
    strike: (fault, where, active, start) => {
      const time = { startUs: world.nowUs, endUs: Number.POSITIVE_INFINITY };
      const injected = { kind: fault.kind, planned: fault, hosts: where.hosts, ...time };
      // An action excuses nothing.
      if (fault.kind !== "action") injectedFaults(control).push(injected);
      const heal = start?.(active) ?? strikeFault(fault.kind, fault, where, active, field);
      return () => {
        injected.endUs = fault.kind === "pause" && fault.when?.on === "code" ? time.startUs + fault.forUs : world.nowUs;
        // The delay is longer than the fault, whose messages are still under way.
        if (fault.kind === "delay" && fault.layer === "late-requests") injected.endUs += fault.meanUs;
        heal();
      };
    },
    revive: (host) => {
      if (field.keptDown.has(host)) return;
      const machine = control.host(host);
      machine.isHeldDown = false;
      if (machine.state === "paused") machine.resume();
      else machine.boot(false);
    },
    keepDown: (host) => {
      field.keptDown.add(host);
      control.host(host).isHeldDown = true;
      control.kill(host, KEPT_DOWN);
    },
    quarantine: (host) => {
      control.quarantined.add(host);
      const pairs = pairsBetween([host], [...nodes, ...clients]);
      control.network.addRule({ pairs, props: { block: true }, fault: null });
    },
    onPoint: (onPoint) => world.listen({ onPoint }),
    connectionAtPoint: () => control.network.connectionAtPoint,
    nameAtPoint: () => control.network.nameAtPoint,
    note: (word) => world.note(word),
    trace: (action, host, data) => world.trace(action, host, data),
  };
}
