/**
 * The server of `seedbed serve ranges`: a node with the key-value, object, log and transaction services, and an HTTP
 * API for administration.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { never } from "../../kit/nested-life.ts";
import { HttpError, type Route } from "../../kit/node/routes.ts";
import type { System } from "../../kit/node/server.ts";
import { transactionService } from "../../transactions/index.ts";
import { collectionServices } from "../collections/index.ts";
import {
  type Admin,
  adminOf,
  type Descriptor,
  type RangeLimits,
  type RangeNode,
  RangesError,
  type Router,
  startRangeNode,
} from "../index.ts";
import { REGISTRY_PATH } from "../registry.ts";
import { SERVED_ENGINE } from "./engine.ts";

export type RangesServerOptions = {
  readonly cluster: string;
  /** Addresses of other nodes of the cluster. Optional for a node that has data, since it remembers its peers. */
  readonly contacts: readonly string[];
  /** Whether a node without data creates a new cluster instead of joining one. */
  readonly isNew: boolean;
  readonly offsetUsMax: number;
  readonly limits: Partial<RangeLimits>;
};

/**
 * Timeout of each administrative request to the store. Two in sequence fit within the HTTP listener's timeout for a
 * handler.
 */
const ADMIN_US = 2_000_000;

/** Whether a node has started in this data directory before. */
export function hasNodeData(directory: string): boolean {
  return existsSync(join(directory, "data", REGISTRY_PATH));
}

export function rangesSystem({ cluster, contacts, isNew, offsetUsMax, limits }: RangesServerOptions): System {
  return {
    name: "ranges",
    formatVersion: 2,
    hasOwnPort: true,
    needsRoom: true,
    offsetUsMax,
    start: async (host) => {
      const node = await startRangeNode(host, {
        nodes: contacts.length === 0 ? [host.name] : contacts,
        isNew,
        hasDirectPath: true,
        hasEarlyElections: true,
        hasBackOff: true,
        cluster,
        limits,
        engine: SERVED_ENGINE,
        services: [...collectionServices(), transactionService()],
      }).catch((error: unknown) => {
        if (!(error instanceof RangeError)) throw error;
        host.exit(error.message);
        return never<RangeNode>();
      });
      const send: Router["send"] = (protocol, key, request) =>
        node.router.send(protocol, key, request, { timeoutUs: ADMIN_US });
      return { routes: routesOf(adminOf({ send })), problem: node.problem };
    },
  };
}

function routesOf(admin: Admin): Route[] {
  const setLeaving = async (name: string, isLeaving: boolean): Promise<unknown> => {
    await admin.setLeaving(name, isLeaving);
    return { name, isLeaving };
  };
  const withVoters = async (range: Descriptor): Promise<object> => ({
    ...range,
    voters: await admin.voters(range.start).catch((error: unknown) => {
      if (error instanceof RangesError) return null;
      throw error;
    }),
  });
  const ranges = async (): Promise<unknown> => ({ ranges: await Promise.all((await admin.ranges()).map(withVoters)) });
  const routes: Route[] = [
    { method: "GET", path: "/nodes", handle: async () => ({ nodes: await admin.nodes() }) },
    { method: "GET", path: "/ranges", handle: ranges },
    { method: "PUT", path: "/leaving/<node>", handle: ({ parts }) => setLeaving(parts[0]!, true) },
    { method: "DELETE", path: "/leaving/<node>", handle: ({ parts }) => setLeaving(parts[0]!, false) },
  ];
  return routes.map((route) => ({
    ...route,
    handle: (request) => Promise.resolve(route.handle(request)).catch(toHttpError),
  }));
}

function toHttpError(error: unknown): never {
  if (!(error instanceof RangesError)) throw error;
  throw new HttpError({ invalid: 400, unavailable: 503, ambiguous: 504 }[error.code], error.message);
}
