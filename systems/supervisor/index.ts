/**
 * `seedbed/supervisor`: keeps an etcd cluster at its size, and reseeds it. See systems/supervisor/docs/supervisor.md.
 */
export { type AgentDriverOptions, agentDriver } from "./agent-driver.ts";
export { type AgentOptions, etcdAgent } from "./agent.ts";
export type { AgentReport, Driver, LogEnd, LogPosition, Member, MemberStatus, Remains, Start, Task } from "./driver.ts";
export { type ManagerOptions, resourceManager } from "./manager.ts";
export { clientAddressOf } from "./protocol.ts";
export {
  type Scheduler,
  type SchedulerOptions,
  type SchedulerTiming,
  type SchedulerView,
  startScheduler,
} from "./scheduler.ts";
export { SupervisorError } from "./state.ts";
