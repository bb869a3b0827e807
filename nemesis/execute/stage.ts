/**
 * Defines the interface through which the nemesis acts on the system under test. This file implements it for the
 * simulator, and run/live for real processes.
 */
import { isBetweenBoots } from "../kinds/process.ts";
import type { Control } from "../../sim/control.ts";
import { scale } from "../../sim/hash.ts";
import type { PlainData } from "../../sim/host.ts";
import { type ActiveFault, type Incarnation, PURPOSE } from "../../sim/kernel.ts";
import type { MachineState, ProgramVersion } from "../../sim/machine.ts";
import { injectedFaults } from "./injected.ts";
import { childrenIn } from "../kinds/children.ts";
import type { SimulatedCluster, Hosts, Where } from "../kinds/record.ts";
import { injectFault } from "../kinds/registry.ts";
import type { Fault } from "../plan.ts";
import { type Pick, pairsBetween } from "./targets.ts";
import { actionsOf, runningActions } from "../kinds/action.ts";

/** The reason recorded for killing a node that must stay down after healing (setting `healing: core`). */
export const KEPT_DOWN: string = "kept down, so that a majority has to recover alone";

export type PointListener = (on: string, name: string, incarnation: Incarnation | null, sender?: string | null) => void;

/**
 * A custom way to start a fault, used instead of its kind's implementation. Returns the function that heals the fault.
 */
export type StartFault = (active: ActiveFault) => () => void;

export type FaultStage = {
  nowUs(): number;
  schedule(atUs: number, callback: () => void): void;
  stateOf(host: string): MachineState;
  /** True if the host is down only until its supervisor restarts the program. */
  isBetweenBoots?(host: string): boolean;
  /**
   * Returns the name of the host's machine, which is the same for all hosts that share a disk and a clock. The method
   * is absent if no hosts share them.
   */
  machineOf?(host: string): string;
  /**
   * Returns the program version that the host's next boot runs, or null if the host has only one version. Absent where
   * upgrades are not supported.
   */
  versionOf?(host: string): ProgramVersion | null;
  /** True if the host's program offers the named action, and no action is running on that host. */
  canAct?(host: string, name: string): boolean;
  groupMembers(group: string): readonly string[];
  /**
   * Returns the source of random choices for the fault with this index in the plan. Each call returns a source that
   * yields the same sequence.
   */
  picker(index: number): Pick;
  /** Starts a fault, counts its effects in `active`, and returns the function that heals it. */
  strike(fault: Fault, where: Where, active: ActiveFault, start?: StartFault): () => void;
  /** Resumes or boots a host, unless it is kept down. */
  revive(host: string): void;
  /** Kills a host for the rest of the run, or until `release`. */
  keepDown(host: string): void;
  /** Allows `revive` to boot a host that `keepDown` has killed. Absent if the runs cannot have cold starts. */
  release?(host: string): void;
  /** Drops everything that a host sends, for the rest of the run. */
  quarantine(host: string): void;
  /** Registers a listener for the points (messages, disk operations, marks, and so on) that triggers can wait for. */
  onPoint(listener: PointListener): void;
  /** While a message trigger point is being reported, returns the ID of the connection on which the message arrived. */
  connectionAtPoint?(): number | undefined;
  /**
   * While a message trigger point is being reported, returns a function that reads the message's alternative name, such
   * as the field `type` in a guest's datagram. Null if there is no such name.
   */
  nameAtPoint?(): (() => string | undefined) | null;
  /** Mixes a 32-bit integer into the run's digest. */
  note(word: number): void;
  trace(action: string, host: string | null, data?: { readonly [key: string]: PlainData | undefined }): void;
};

/**
 * Returns a listener that reports each point of a child process or thread as a point of the host that has started it,
 * because profiles and plans name only the hosts of the scenario. A `code` point stays the child's, because a pause
 * there must interrupt the callback that has reached it.
 */
export function ofRootHosts<On extends string>(
  control: Control,
  listener: (on: On, name: string, incarnation: Incarnation | null, sender?: string) => void,
): typeof listener {
  return (on, name, incarnation, sender) => {
    if (!childrenIn.has(control)) return listener(on, name, incarnation, sender);
    const host = incarnation && control.hosts[incarnation.hostIndex];
    const owner = host?.isChild && on !== "code" ? host.root.incarnation : incarnation;
    listener(on, name, owner, sender && control.host(sender).root.name);
  };
}

export function simulatedStage(control: Control, { nodes, clients }: Hosts): FaultStage {
  const { world } = control;
  const cluster: SimulatedCluster = { control, nodes, clients, keptDown: new Set() };
  return {
    nowUs: () => world.nowUs,
    schedule: (atUs, callback) => void world.schedule(atUs, callback),
    stateOf: (host) => control.stateOf(host),
    isBetweenBoots: (host) => isBetweenBoots(control.host(host)),
    machineOf: (host) => control.host(host).firstOfMachine.name,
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
      // Actions are not recorded, because calling an action cannot excuse a failure.
      if (fault.kind !== "action") injectedFaults(control).push(injected);
      const heal = start?.(active) ?? injectFault(fault.kind, fault, where, active, cluster);
      return () => {
        injected.endUs = fault.kind === "pause" && fault.when?.on === "code" ? time.startUs + fault.forUs : world.nowUs;
        // The delayed messages are still in flight when the fault ends, so extend the recorded window by their delay.
        if (fault.kind === "delay" && fault.layer === "late-requests") injected.endUs += fault.meanUs;
        heal();
      };
    },
    revive: (host) => {
      if (cluster.keptDown.has(host)) return;
      const machine = control.host(host);
      machine.isHeldDown = false;
      if (machine.state === "paused") machine.resume();
      else machine.boot(false);
    },
    keepDown: (host) => {
      cluster.keptDown.add(host);
      control.host(host).isHeldDown = true;
      control.kill(host, KEPT_DOWN);
    },
    release: (host) => void cluster.keptDown.delete(host),
    quarantine: (host) => {
      control.quarantined.add(host);
      const pairs = pairsBetween([host], [...nodes, ...clients]);
      control.network.addRule({ pairs, props: { block: true }, fault: null });
    },
    onPoint: (onPoint) => world.listen({ onPoint: ofRootHosts(control, onPoint) }),
    connectionAtPoint: () => control.network.connectionAtPoint,
    nameAtPoint: () => control.network.nameAtPoint,
    note: (word) => world.note(word),
    trace: (action, host, data) => world.trace(action, host, data),
  };
}
