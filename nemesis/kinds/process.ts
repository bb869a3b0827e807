/**
 * The fault kinds that crash, stop or pause a process or a machine. When such a fault is healed, the host reboots or
 * resumes.
 */
import { z } from "zod";
import type { ActiveFault } from "../../sim/kernel.ts";
import type { Machine, ProgramVersion } from "../../sim/machine.ts";
import { drawCrashed } from "./draw-targets.ts";
import { names, type OnHosts, onHosts, shared, type CommonFields } from "./fields.ts";
import type { Executor, SimulatedCluster, RecordsOf } from "./record.ts";

export type ProcessFaults = {
  kill: OnHosts;
  "power-loss": OnHosts;
  pause: OnHosts;
  wipe: OnHosts;
  stop: OnHosts;
  "reader-stall": OnHosts;
  "group-crash": { readonly groups: readonly string[]; readonly how: "kill" | "power-loss" };
  upgrade: OnHosts & { readonly to?: ProgramVersion; readonly how?: "stop" | "kill" | "power-loss" };
};

const ofHosts = {
  family: "process",
  effective: "a running host was stopped or paused",
  harm: "passing",
  resource: null,
  hostStates: ["up", "paused"],
  fields: () => onHosts,
} as const;

export const processKinds: RecordsOf<ProcessFaults> = {
  kill: {
    ...ofHosts,
    does: "Kills the process, like SIGKILL. The page cache survives, and connections are closed.",
    frequency: { perMille: 1_500, minUs: 10_000, maxUs: 800_000, atPointsPerMillion: 400_000 },
    draw: (random, context, time) => ({ hosts: drawCrashed(random, context, time, 4) }),
    directed: ({ leader }) => ({ hosts: [leader], forUs: 400_000 }),
    inject: takeDown("kill"),
  },

  "power-loss": {
    ...ofHosts,
    does: "Stops the machine without notifying its peers. Each unsynced sector is kept, lost or torn.",
    frequency: { perMille: 1_500, minUs: 10_000, maxUs: 800_000, atPointsPerMillion: 400_000 },
    draw: (random, context, time) => ({ hosts: drawCrashed(random, context, time, 5) }),
    directed: ({ leader }) => ({ hosts: [leader], forUs: 400_000 }),
    inject: takeDown("power-loss"),
  },

  pause: {
    ...ofHosts,
    does: "Suspends the process, like SIGSTOP or a long garbage collection. Incoming messages wait.",
    hostStates: ["up"],
    frequency: { perMille: 1_000, minUs: 20_000, maxUs: 1_000_000, atPointsPerMillion: 400_000 },
    draw: (random, context, time) => ({ hosts: drawCrashed(random, context, time, 2) }),
    pairs: [["clock-step", 300]],
    directed: ({ leader }) => ({ hosts: [leader], forUs: 400_000 }),
    inject: ({ forUs }, { hosts }, active, cluster) => pause(hosts, forUs, active, cluster),
  },

  wipe: {
    ...ofHosts,
    does: "Cuts the power and erases the disk. The host keeps its name and address.",
    harm: "undetectable",
    frequency: { perMille: 300, minUs: 20_000, maxUs: 800_000 },
    draw: () => ({ hosts: ["one"] }),
    directed: ({ host }) => ({ hosts: [host], forUs: 400_000 }),
    inject: takeDown("wipe"),
  },

  stop: {
    ...ofHosts,
    does: "Sends SIGTERM, and kills the program if it is still running when the fault ends.",
    effective: "a running program received the signal",
    isOptIn: true,
    hostStates: ["up"],
    frequency: { perMille: 1_500, minUs: 10_000, maxUs: 2_000_000 },
    draw: (random, context, time) => ({ hosts: drawCrashed(random, context, time, 4) }),
    directed: ({ leader }) => ({ hosts: [leader], forUs: 400_000 }),
    inject: (_fault, { hosts }, active, cluster) => stop(hosts, active, cluster),
  },

  "group-crash": {
    ...ofHosts,
    does: "Crashes all members of a group, such as a rack or a zone, at the same instant.",
    fields: () => ({ ...shared, groups: names, how: z.enum(["kill", "power-loss"]) }),
    frequency: { perMille: 400, minUs: 20_000, maxUs: 800_000 },
    isPossible: ({ groups }) => groups.length > 0,
    draw: (random, { groups }) => ({
      groups: [random.pick(groups)],
      how: random.chance(600_000) ? "power-loss" : "kill",
    }),
    directed: ({ group }) => ({ groups: [group()], how: "power-loss", forUs: 400_000 }),
    inject: (fault, where, active, cluster) => takeDown(fault.how)(fault, where, active, cluster),
  },

  "reader-stall": {
    ...ofHosts,
    does: "The program stops reading from its TCP connections, and runs on. Buffers fill, and writers block.",
    effective: "data or the end of a stream waited for the reader",
    isOptIn: true,
    frequency: { perMille: 800, minUs: 50_000, maxUs: 2_000_000 },
    draw: (random, { nodes, clients }) => ({ hosts: [random.pick([...nodes, ...clients])] }),
    directed: () => ({ hosts: ["all"], forUs: 400_000 }),
    inject: (_fault, { hosts }, active, { control }) => {
      const ends = hosts.map((name) => control.network.stallReaders(control.host(name), active));
      return () => {
        for (const end of ends) end();
      };
    },
  },

  upgrade: {
    ...ofHosts,
    does: "Ends the process, and restarts the host on the other version of its program, with the same disk.",
    effective: "the host's version changed",
    isOptIn: true,
    hostStates: ["up", "paused", "down"],
    fields: () => ({
      ...onHosts,
      to: z.enum(["new", "old"]).exactOptional(),
      how: z.enum(["stop", "kill", "power-loss"]).exactOptional(),
    }),
    frequency: { perMille: 1_000, minUs: 20_000, maxUs: 800_000 },
    // The swarm never draws upgrades. Every plan needs at least one, so rollout.ts draws them.
    isPossible: () => false,
    draw: () => ({ hosts: ["one"] }),
    directed: () => ({ hosts: ["all"], forUs: 400_000 }),
    inject: (fault, where, active, cluster) => {
      const { to = "new", how = "stop" } = fault;
      for (const machine of where.hosts.map((name) => cluster.control.host(name))) {
        machine.install(to);
        // The host is already down, so the upgrade takes effect when whatever stopped the host reboots it.
        if (machine.state === "down") cluster.control.world.effect(active);
      }
      return how === "stop" ? stop(where.hosts, active, cluster) : takeDown(how)(fault, where, active, cluster);
    },
  },
};

/** True if the program has exited by itself and will be restarted. Its machine is still on, and can lose power. */
export function isBetweenBoots({ awaitsRestart, isHeldDown }: Machine): boolean {
  return awaitsRestart && !isHeldDown;
}

function takeDown(how: "kill" | "power-loss" | "wipe"): Executor<CommonFields> {
  return (_fault, { hosts }, active, cluster) => {
    const downed = hosts.map((name) => end(name, how, active, cluster)).filter((machine) => machine !== null);
    return () => {
      for (const machine of downed) {
        if (cluster.keptDown.has(machine.name)) continue;
        machine.isHeldDown = false;
        machine.boot(false);
      }
    };
  };
}

function end(
  name: string,
  how: "kill" | "power-loss" | "wipe",
  active: ActiveFault,
  { control }: SimulatedCluster,
): Machine | null {
  const machine = control.host(name);
  if (machine.state === "down" && (how !== "power-loss" || !isBetweenBoots(machine))) return null;
  // Mark the host as held down before crashing it, so that its supervisor does not restart it during the fault.
  machine.isHeldDown = true;
  if (how === "kill") control.kill(name, "fault");
  else if (how === "power-loss") control.powerLoss(name, "fault");
  else control.wipe(name);
  control.world.effect(active);
  return machine;
}

function stop(hosts: readonly string[], active: ActiveFault, { control, keptDown }: SimulatedCluster): () => void {
  const stopped = hosts.flatMap((name) => {
    const machine = control.host(name);
    const { incarnation } = machine;
    if (incarnation === null) return [];
    machine.isHeldDown = true;
    machine.stop();
    control.world.effect(active);
    return [{ machine, incarnation }];
  });
  return () => {
    for (const { machine, incarnation } of stopped) {
      if (machine.incarnation === incarnation) control.kill(machine.name, "did not end when it was asked");
      if (keptDown.has(machine.name)) continue;
      machine.isHeldDown = false;
      machine.boot(false);
    }
  };
}

function pause(
  hosts: readonly string[],
  forUs: number,
  active: ActiveFault,
  { control }: SimulatedCluster,
): () => void {
  const paused = hosts.flatMap((name) => {
    const machine = control.host(name);
    const isOneGoroutine = machine.suspend(forUs);
    if (!isOneGoroutine && !machine.pause()) return [];
    control.world.effect(active);
    return isOneGoroutine ? [] : [{ machine, incarnation: machine.incarnation }];
  });
  return () => {
    // Resume only the boot that was paused. If the host was killed meanwhile, this fault must not affect its next boot.
    for (const { machine, incarnation } of paused) if (machine.incarnation === incarnation) machine.resume();
  };
}
