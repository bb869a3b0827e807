/** A monitor's copy of one balancer's tables, built by replaying the changes that the balancer reported. */
import type { StepChange } from "./record.ts";

export class Installed {
  readonly services: Map<string, readonly string[]> = new Map();
  /** Maps an endpoint, such as `tcp/11.0.0.1:80`, to its virtual IP (VIP). */
  readonly routes: Map<string, string> = new Map();
  readonly names: Map<string, string> = new Map();

  perform(step: StepChange): void {
    if ("backends" in step) this.services.set(step.vip, step.backends);
    else if (step.kind === "remove-service") this.services.delete(step.vip);
    else if (step.kind === "add-route") this.routes.set(step.endpoint, step.vip);
    else if (step.kind === "remove-route") this.routes.delete(step.endpoint);
    else if (step.kind === "show-name") this.names.set(step.name, step.address);
    else this.names.delete(step.name);
  }
}
