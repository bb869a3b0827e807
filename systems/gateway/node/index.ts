/**
 * `seedbed/gateway`: an event gateway on etcd. It needs `cloudevents` and `etcd3`. See systems/gateway/docs/gateway.md.
 */
import { openGateway } from "./gateway.ts";
import { type GatewayOptions, settingsOf } from "./options.ts";
import { loadPackages } from "./packages.ts";
import type { Gateway } from "./types.ts";

export { StartError } from "../../../runtime/real/errors.ts";
export type { GatewayOptions } from "./options.ts";
export type {
  CorsRule,
  DeliveryCounts,
  EventType,
  Gateway,
  GatewayStatus,
  HttpFunction,
  Space,
  Subscription,
} from "./types.ts";

/**
 * Starts a gateway instance in this process, and resolves once both ports are open. Events get 503 until it has read
 * the configuration from etcd. Rejects with StartError for an invalid option or a port in use. It installs no signal
 * handlers.
 */
export async function startGateway(options: GatewayOptions = {}): Promise<Gateway> {
  const settings = settingsOf(options);
  return await openGateway(await loadPackages("seedbed/gateway"), settings);
}
