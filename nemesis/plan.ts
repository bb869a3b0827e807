/** A plan lists the faults of one run as data. See docs/simulation/plan.md. */
import type { ClockFaults } from "./kinds/clock.ts";
import type { DiskFaults } from "./kinds/disk.ts";
import type { LinkFaults } from "./kinds/links.ts";
import type { ProcessFaults } from "./kinds/process.ts";
import type { FaultKind, FaultOf } from "./kinds/registry.ts";

/** One planned fault: its kind, timing, target and parameters. See docs/simulation/faults.md. */
export type Fault = FaultOf<FaultKind>;

/** The faults of one run. See docs/simulation/plan.md. */
export type Plan = { readonly format: 1; readonly faults: readonly Fault[] };

export type PartitionFault = FaultOf<"partition">;
export type NetworkFault = FaultOf<keyof LinkFaults>;
export type ProcessFault = FaultOf<keyof ProcessFaults>;
export type ClockFault = FaultOf<keyof ClockFaults>;
export type DiskFault = FaultOf<keyof DiskFaults>;

export type {
  HostEntry,
  LinkEntry,
  OnHosts,
  OnLinks,
  OnPaths,
  Rate,
  CommonFields,
  StrikePoint,
  When,
} from "./kinds/fields.ts";
export type { FaultKind } from "./kinds/registry.ts";
