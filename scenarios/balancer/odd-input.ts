/** Task labels and map entries that are malformed, or just within the limits. No client requests their virtual IPs. */
import type { Host } from "../../sim/host.ts";
import type { AddressBlock } from "../../systems/balancer/names.ts";
import type { MembershipKv } from "../../systems/membership/membership.ts";
import { FIELD, KEY_PREFIX, observeWrite } from "./tap.ts";

export function oddLabels({ first, count }: AddressBlock): readonly string[] {
  const edges = [first - 1, first, first + count - 1, first + count].map(
    (address) => `${[24, 16, 8, 0].map((shift) => (address >>> shift) & 255).join(".")}:7`,
  );
  const valid = ["/odd:1", "/odd:65535", "/1.2.3.256:7", "/1.2.3.4.5:7"];
  const ports = ["/odd:0", "/odd:65536", "/odd:", "/odd:7x", "/odd"];
  const hosts = [
    "odd:7",
    "/10.1.2.3:7",
    "x /odd:7",
    "/Odd:7",
    "1.2.3:7",
    "1.2.3.04:7",
    "1.2.3.4e1:7",
    "1.2.3.-4:7",
    "",
  ];
  return [...edges, ...valid, ...ports, ...hosts];
}

/** A well-formed backend entry. Its agent `x` is not a node of the cluster. */
const VALID_BACKEND = "x/x:1*1";
const ENTRIES: { readonly [vip: string]: readonly string[] } = {
  "udp/10.9.9.9:9": [
    ...["x/x:0*0", "x/x:65535*65535", "x/x:2*10", "x/x:2*9", "x/x:3*0", "x/x:3*2", "xx/xx:10*1"],
    ...["x/x:65536*1", "x/x:4*65536", "x/x:05*1", "x/x:6*01", "x/x/x:7*1", "x/x:8*1x", "x/x:9", ""],
  ],
  "tcp/10.9.9.9:1": ["no backend"],
  "tcp/10.9.9.9:0": [VALID_BACKEND],
  "tcp/10.9.9.9:09": [VALID_BACKEND],
  "tcp/10.9.9.9:65536": [VALID_BACKEND],
  "sctp/10.9.9.9:9": [VALID_BACKEND],
};

/** Backend entries that belong to no node, although a prefix or substring match on node names would suggest so. */
const LOOK_ALIKES = ["n10/x:1*1", "xn1/x:2*1", "n/x:3*1", "x/n1:4*1"];

/** Writes entries that another program, or another version of the balancer, might leave in the replicated map. */
export async function writeOddEntries(host: Host, kv: MembershipKv): Promise<void> {
  if (!host.boot.isClusterFirst) return;
  const write = (key: string, field: string, members: readonly string[]): Promise<unknown> => {
    const updates = [{ kind: "add", field, members }] as const;
    observeWrite(host, key, updates, true);
    return kv.requestOp(key, null, updates);
  };
  for (const [vip, members] of Object.entries(ENTRIES)) await write(KEY_PREFIX + vip, FIELD, members);
  await write(`${KEY_PREFIX}tcp/10.9.9.9:2`, "other", [VALID_BACKEND]);
  await write(`${KEY_PREFIX}tcp/10.9.9.9:4`, FIELD, LOOK_ALIKES);
  await write("not/tcp/10.9.9.9:3", FIELD, [VALID_BACKEND]);
}
