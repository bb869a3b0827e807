/** Assembles a gateway instance from its parts, and shuts them down in order. */
import type { CloudEvent } from "cloudevents";
import type { Etcd3 } from "etcd3";
import { messageOf } from "../../../runtime/real/errors.ts";
import { listenHttp, openServer } from "../../kit/node/http.ts";
import { Cache } from "./cache.ts";
import { Calls } from "./calls.ts";
import { configRoutes } from "./config-api.ts";
import { Configuration } from "./configuration.ts";
import { Dispatcher } from "./dispatcher.ts";
import { EventFormat } from "./event.ts";
import { EventsApi } from "./events-api.ts";
import { Follower } from "./follower.ts";
import type { Log, Settings } from "./options.ts";
import { Store } from "./store.ts";
import type { Gateway, GatewayStatus } from "./types.ts";

/** The classes that the gateway uses from its two optional packages. */
export type Packages = { readonly CloudEvent: typeof CloudEvent; readonly Etcd3: typeof Etcd3 };

/** Time allowed after the drain for the last responses to be sent. */
const FLUSH_MS = 1_000;

/** Starts a gateway instance. Rejects with StartError if a port cannot be opened. */
export async function openGateway(packages: Packages, settings: Settings): Promise<Gateway> {
  const log: Log = (level, message, details) =>
    settings.log({ time: new Date().toISOString(), level, host: "gateway", message, details });
  const store = new Store(packages.Etcd3, settings);
  const cache = new Cache(settings.maxStaleMs, log);
  const follower = new Follower(store, cache, settings, log);
  const calls = new Calls(settings);
  const format = new EventFormat(packages.CloudEvent);
  const dispatcher = new Dispatcher(cache, calls, format, settings);
  const own = [settings.events.host, settings.config.host];
  const names = { allowed: settings.allowedHosts, own, flag: "--allow-host, or the option allowedHosts" };
  const api = new EventsApi({ cache, calls, dispatcher, format, settings, names, log });

  // Allow two function timeouts, because a request may wait for an authorizer and then for a subscriber.
  const handlerMs = 2 * settings.functionTimeoutMs;
  const events = await openServer(settings.events, settings.tls, handlerMs, (request, response) =>
    api.handle(request, response),
  );
  const config = await listenHttp(settings.config, settings.tls, names).catch(async (error: unknown) => {
    await events.close(0);
    throw error;
  });

  const status = (): GatewayStatus => ({
    state: api.isDraining ? "draining" : cache.isFresh ? "serving" : "stale",
    revision: cache.revision,
    malformed: cache.malformed,
    events: { ...api.counts },
    deliveries: { ...dispatcher.deliveries },
    systemDeliveries: { ...dispatcher.systemDeliveries },
    cache: { ...follower.counts },
  });

  const stop = async (): Promise<GatewayStatus> => {
    api.isDraining = true;
    log("info", "draining", { pending: dispatcher.deliveries.pending });
    // The follower keeps updating the cache during the drain, because deliveries need a fresh cache.
    await dispatcher.drain(settings.drainTimeoutMs);
    await Promise.all([events.close(FLUSH_MS), config.close(FLUSH_MS)]);
    follower.stop();
    store.close();
    const last = status();
    log("info", "stopped", last);
    return last;
  };

  const routes = configRoutes(new Configuration(store, cache, settings.etcd.length), cache, status);
  config.serve(routes, (error) => log("error", "request failed", { error: messageOf(error) }));
  void follower.run();
  const urls = { eventsUrl: events.url, configUrl: config.url };
  log("info", "serving", urls);
  let stopped: Promise<GatewayStatus> | undefined;
  return { ...urls, status, close: () => (stopped ??= stop()) };
}
