/**
 * The disk fault kinds. Their fields are passed to the simulated disk (sim/disk), which implements each fault and
 * decides when it counts as effective.
 */
import { z } from "zod";
import type { DiskFaultSpec } from "../../sim/disk/faults.ts";
import { OPERATIONS } from "../../sim/disk/service-queue.ts";
import { drawHost, drawHosts } from "./draw-targets.ts";
import { count, type OnHosts, onHosts, onPaths, rate } from "./fields.ts";
import { onePerMachine } from "./machines.ts";
import { type Executor, type FaultFrom, type RecordsOf, usual } from "./record.ts";

export type DiskFaults = { [Spec in DiskFaultSpec as Spec["kind"]]: OnHosts & Omit<Spec, "kind"> };

type DiskFault = { [Kind in keyof DiskFaults]: FaultFrom<Kind, DiskFaults[Kind]> }[keyof DiskFaults];

const inject: Executor<DiskFault> = (fault, { hosts }, active, { control }) => {
  // Remove the fields that give the fault's time and targets. The remaining fields specify the fault for the disk.
  const { atUs: _atUs, when: _when, forUs: _forUs, struck: _struck, isDummy: _isDummy, layer: _layer, ...what } = fault;
  const { hosts: _hosts, groups: _groups, step: _step, ...spec } = what;
  const heals = onePerMachine(control, hosts).map((host) =>
    control.host(host).disk.setFault({ ...spec, fault: active }),
  );
  return () => {
    for (const heal of heals) heal();
  };
};

const ofDisks = { family: "disk", harm: "passing", resource: "own", inject } as const;

/**
 * The definitions of the disk fault kinds. Drawn failure rates reach TigerBeetle's 10% (per sector) and beyond. Faults
 * damage few sectors at a time, because a single bad sector in the wrong place is enough to expose a bug.
 */
export const diskKinds: RecordsOf<DiskFaults> = {
  "disk-torn": {
    ...ofDisks,
    does: "Makes a power loss tear unsynced sectors, leaving part new data and part old.",
    effective: "an additional sector was torn",
    // Any power loss may tear unsynced writes. Only damage to synced bytes in the same sector counts as permanent
    // damage.
    harm: ({ reach }) => (reach === "sector" ? "detectable" : "passing"),
    fields: () => ({ ...onPaths, tearPerMillion: rate, reach: z.enum(["written", "sector"]).exactOptional() }),
    frequency: usual(200),
    draw: (random) => ({ hosts: ["all"], tearPerMillion: random.logarithmic(100_000, 1_000_000) }),
    pairs: [["power-loss", 1_200]],
    directed: ({ host }) => ({ tearPerMillion: 1_000_000, hosts: [host], forUs: 1_000_000 }),
    shownBy: "crash-in-sync",
  },

  "disk-lost-sync": {
    ...ofDisks,
    does: "A sync reports success but makes nothing durable. A later sync can still persist the data.",
    effective: "a power loss destroyed data that was reported as synced",
    harm: "undetectable",
    fields: () => ({ ...onPaths, perMillion: rate }),
    frequency: usual(100),
    draw: (random) => ({ hosts: ["one"], perMillion: random.logarithmic(50_000, 1_000_000) }),
    pairs: [["power-loss", 600]],
    directed: ({ host }) => ({ perMillion: 1_000_000, hosts: [host], forUs: 1_000_000 }),
    shownBy: "crash",
  },

  "disk-failed-sync": {
    ...ofDisks,
    does: "A sync fails with EIO and marks its pages clean, so later syncs succeed without writing them.",
    effective: "a sync failed",
    harm: "stop-worthy",
    fields: () => ({ ...onPaths, perMillion: rate, times: count.max(1_000_000) }),
    frequency: usual(400),
    draw: (random, context) => ({
      hosts: drawHost(random, context),
      perMillion: random.logarithmic(20_000, 1_000_000),
      times: random.between(1, 3),
    }),
    pairs: [
      ["power-loss", 500],
      ["kill", 300],
    ],
    directed: ({ host }) => ({ perMillion: 1_000_000, times: 1, hosts: [host], forUs: 1_000_000 }),
  },

  "disk-rot": {
    ...ofDisks,
    does: "Flips bits in stored sectors. The damage remains until it is overwritten.",
    effective: "a damaged byte was read",
    harm: "detectable",
    fields: () => ({ ...onPaths, sectors: count.max(1_000_000), bits: z.int().min(1).max(4_096) }),
    frequency: usual(200),
    draw: (random, context) => ({
      hosts: drawHost(random, context),
      sectors: random.logarithmic(1, 16),
      bits: random.logarithmic(1, 64),
    }),
    pairs: [["kill", 500]],
    directed: ({ host }) => ({ sectors: 1_000, bits: 8, hosts: [host], forUs: 1_000_000 }),
    shownBy: "crash",
  },

  "disk-latent": {
    ...ofDisks,
    does: "Makes stored sectors unreadable (EIO) until they are fully rewritten, even after the fault ends.",
    effective: "an operation hit such a sector",
    harm: "detectable",
    fields: () => ({ ...onPaths, sectors: count.max(1_000_000) }),
    frequency: usual(200),
    draw: (random, context) => ({ hosts: drawHost(random, context), sectors: random.logarithmic(1, 16) }),
    pairs: [["power-loss", 500]],
    directed: ({ host }) => ({ sectors: 1_000, hosts: [host], forUs: 1_000_000 }),
    shownBy: "crash",
  },

  "disk-misdirect": {
    ...ofDisks,
    does: "A write overwrites other stored data instead of its destination.",
    effective: "a wrong byte was read",
    harm: "undetectable",
    fields: () => ({ ...onPaths, perMillion: rate }),
    frequency: usual(200),
    draw: (random) => ({ hosts: ["one"], perMillion: random.logarithmic(10_000, 300_000) }),
    pairs: [["kill", 300]],
    directed: ({ host }) => ({ perMillion: 500_000, hosts: [host], forUs: 1_000_000 }),
    shownBy: "crash",
  },

  "disk-phantom": {
    ...ofDisks,
    does: "A write is acknowledged but not performed.",
    effective: "a stale byte was read",
    harm: "undetectable",
    fields: () => ({ ...onPaths, perMillion: rate }),
    frequency: usual(200),
    draw: (random) => ({ hosts: ["one"], perMillion: random.logarithmic(10_000, 300_000) }),
    pairs: [["power-loss", 300]],
    directed: ({ host }) => ({ perMillion: 500_000, hosts: [host], forUs: 1_000_000 }),
    shownBy: "crash",
  },

  "disk-rollback": {
    ...ofDisks,
    does: "If the host boots during the fault, its disk reverts to what was durable when the fault began.",
    effective: "the rollback changed the disk",
    harm: "undetectable",
    fields: () => onPaths,
    frequency: usual(100),
    draw: () => ({ hosts: ["one"] }),
    pairs: [["kill", 700]],
    directed: ({ host }) => ({ hosts: [host], forUs: 1_000_000 }),
    shownBy: "crash",
  },

  "disk-eio": {
    ...ofDisks,
    does: "Operations fail with EIO. A failed write may have written a prefix.",
    effective: "an operation failed",
    fields: () => ({ ...onPaths, perMillion: rate, operations: z.array(z.enum(OPERATIONS)).min(1).exactOptional() }),
    frequency: usual(400),
    draw: (random, context) => ({
      hosts: drawHost(random, context),
      perMillion: random.logarithmic(10_000, 300_000),
      ...(random.chance(400_000) ? { operations: [random.pick(["read", "write", "append", "sync"] as const)] } : {}),
    }),
    pairs: [["kill", 300]],
    directed: ({ host }) => ({ perMillion: 200_000, hosts: [host], forUs: 1_000_000 }),
  },

  "disk-full": {
    ...ofDisks,
    does: "Limits the free space, and reduces it every second; give 0 to keep it.",
    effective: "an operation failed with ENOSPC",
    fields: () => ({ ...onHosts, freeBytes: z.int().min(0), shrinkBytesPerSecond: z.int().min(0) }),
    frequency: usual(300),
    draw: (random, context) => ({
      hosts: drawHost(random, context),
      freeBytes: random.chance(300_000) ? 0 : random.logarithmic(512, 65_536),
      shrinkBytesPerSecond: random.chance(500_000) ? 0 : random.logarithmic(1_024, 262_144),
    }),
    pairs: [["kill", 300]],
    directed: ({ host }) => ({ freeBytes: 0, shrinkBytesPerSecond: 0, hosts: [host], forUs: 1_000_000 }),
  },

  "disk-short-read": {
    ...ofDisks,
    does: "A read returns fewer bytes than are available, but at least one.",
    effective: "a read was short",
    fields: () => ({ ...onPaths, perMillion: rate }),
    frequency: usual(200),
    draw: (random, context) => ({
      hosts: drawHosts(random, context, { all: 4 }),
      perMillion: random.logarithmic(20_000, 500_000),
    }),
    pairs: [["kill", 300]],
    directed: ({ host }) => ({ perMillion: 500_000, hosts: [host], forUs: 1_000_000 }),
    shownBy: "crash",
  },

  "disk-stall": {
    ...ofDisks,
    does: "No operation completes until the fault ends.",
    effective: "an operation was delayed",
    fields: () => onHosts,
    frequency: { perMille: 500, minUs: 30_000, maxUs: 800_000 },
    draw: (random, context) => ({ hosts: drawHost(random, context) }),
    pairs: [["power-loss", 300]],
    directed: ({ host }) => ({ hosts: [host], forUs: 300_000 }),
  },

  "disk-slow": {
    ...ofDisks,
    does: "Operations take `factor` times as long.",
    effective: "an operation was slowed",
    fields: () => ({ ...onHosts, factor: z.int().min(2).max(1_000_000), minUs: count.exactOptional() }),
    frequency: usual(400),
    draw: (random, context) => ({ hosts: drawHost(random, context), factor: random.logarithmic(2, 100) }),
    directed: ({ host }) => ({ factor: 20, hosts: [host], forUs: 1_000_000 }),
  },
};
