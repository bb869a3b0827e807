/** The scenarios of the event gateway. None is in the default campaign, because their guests need optional packages. */
import { type Listed, type Listing, listingIn } from "../listed.ts";

const PACKAGES = ["@grpc/grpc-js", "cloudevents", "etcd3"];

export const SCENARIOS: readonly Listed[] = [
  {
    name: "gateway",
    title: "two event gateways on one etcd member, with racing configuration changes",
    default: false,
    packages: PACKAGES,
    load: async () => (await import("./gateway.ts")).gateway,
  },
  {
    name: "gateway-calm",
    title: "event gateways without faults, or restarted with SIGTERM: exactly one delivery",
    default: false,
    packages: PACKAGES,
    load: async () => (await import("./gateway.ts")).gatewayCalm,
  },
  {
    name: "gateway-cluster",
    title: "three event gateways on three etcd members",
    default: false,
    packages: PACKAGES,
    load: async () => (await import("./gateway.ts")).gatewayCluster,
  },
];

export const listed: (name: string) => Listing = listingIn(SCENARIOS);
