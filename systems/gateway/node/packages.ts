/** Loads the gateway's optional packages. */
import { importPackage, requirePackages } from "../../../runtime/packages/packages.ts";
import type { Packages } from "./gateway.ts";

/** Rejects with an error that has the install command if one is missing. `feature` is the subject of its message. */
export async function loadPackages(feature: string): Promise<Packages> {
  const installed = requirePackages(feature, ["cloudevents", "etcd3"]);
  const [events, etcd] = await Promise.all(installed.map((copy) => importPackage<{ default: Packages }>(copy)));
  return { CloudEvent: events!.default.CloudEvent, Etcd3: etcd!.default.Etcd3 };
}
