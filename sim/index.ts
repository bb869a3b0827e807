/** The simulator, for use without a scenario: `Control` and the Host types. `seedbed/runtime` provides its engine. */
export type { HostClockOptions, WallFault } from "./clock.ts";
export { Control, type ControlOptions, type HostSpec } from "./control.ts";
export type { HostDiskOptions } from "./disk/host-disk.ts";
export type { Engine } from "./engine.ts";
export * from "./host.ts";
export type { LifecycleChange, Machine, MachineState } from "./machine.ts";
export type { Network, NetworkOptions } from "./net/network.ts";
export type { LinkProperties } from "./net/properties.ts";
export type { Uncaught, Violation } from "./properties.ts";
export { Random } from "./random.ts";
export type { TraceRecord } from "./trace.ts";
export { type Choice, type Reseed, SimulationError, type Stop, type Strategy, type World } from "./world.ts";
