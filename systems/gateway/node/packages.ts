/** Loads the gateway's optional packages. */
import { importPackage, requirePackages } from "../../../runtime/packages/packages.ts";
import type { Packages } from "./gateway.ts";

/**
 * Imports `cloudevents` and `etcd3`. If one is missing, rejects with an error that names `feature` and gives the
 * install command.
 */
export async function loadPackages(feature: string): Promise<Packages> {
  const installed = requirePackages(feature, ["cloudevents", "etcd3"]);
  const [events, etcd] = await Promise.all(installed.map((copy) => importPackage<{ default: Packages }>(copy)));
  return { CloudEvent: events!.default.CloudEvent, Etcd3: etcd!.default.Etcd3 };
}
