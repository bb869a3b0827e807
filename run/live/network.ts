/**
 * The network of a live run. The runner's namespace holds a bridge, the clients' address and the packet filter. Each
 * node has a namespace with one link to the bridge. Nothing has a route to anywhere else.
 */
import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { requireIsolation } from "./isolation.ts";
import { CannotRun, findProgram, runTool } from "./programs.ts";

export const CLIENT_ADDRESS = "10.77.0.1";

export function addressesOf(nodes: readonly string[]): { readonly [node: string]: string } {
  return Object.fromEntries(nodes.map((node, i) => [node, `10.77.0.${11 + i}`]));
}

/**
 * Creates the bridge and one network namespace per address. Returns, for each address, the pid of the process that
 * keeps its namespace alive.
 */
export async function createNetwork(addresses: readonly string[]): Promise<readonly number[]> {
  requireIsolation();
  const holders = await Promise.all(addresses.map(holdNamespace));
  const hub = [
    "link add seedbed type bridge",
    `address add ${CLIENT_ADDRESS}/24 dev seedbed`,
    ...bringUp("seedbed"),
    ...holders.flatMap((pid, i) => [
      `link add node${i} type veth peer name eth0 netns ${pid}`,
      `link set node${i} master seedbed up`,
    ]),
  ];
  await runTool("ip", ["-batch", "-"], hub.join("\n"));
  await Promise.all([
    ...holders.map((pid, i) => {
      const lines = [`address add ${addresses[i]}/24 dev eth0`, ...bringUp("eth0")];
      return runTool("nsenter", [enter(pid), findProgram("ip"), "-batch", "-"], lines.join("\n"));
    }),
    // Check a sample filter now, to detect missing kernel support before the run starts.
    runTool("nft", ["--check", "-f", "-"], tableOf("probe", [[CLIENT_ADDRESS, CLIENT_ADDRESS]], 1)),
  ]);
  return holders;
}

/** Returns the `nsenter` flag that enters the network namespace of the process `holder`. */
export function enter(holder: number): string {
  return `--net=/proc/${holder}/ns/net`;
}

/**
 * Returns the `ip` commands that bring up loopback and `link`. The link gets no IPv6 address, because the packet filter
 * matches only IPv4.
 */
function bringUp(link: string): string[] {
  return ["link set lo up", ...(hasIpv6() ? [`link set ${link} addrgenmode none`] : []), `link set ${link} up`];
}

function hasIpv6(): boolean {
  return existsSync("/proc/net/if_inet6");
}

function holdNamespace(): Promise<number> {
  const child = spawn(findProgram("unshare"), ["--net", "/bin/sh", "-c", "echo; read _"], { stdio: "pipe" });
  return new Promise((resolve, reject) => {
    child.stdout.once("data", () => resolve(child.pid!));
    child.stderr.once("data", (text) => reject(new CannotRun(`a node's namespace cannot be created: ${text}`.trim())));
    child.once("error", reject);
  });
}

export type AddressPair = readonly [from: string, to: string];

/** Adds a filter that silently drops, and counts, `perMillion` of every million packets between the address pairs. */
export async function addFilter(name: string, pairs: readonly AddressPair[], perMillion: number): Promise<void> {
  await runTool("nft", ["-f", "-"], tableOf(name, pairs, perMillion));
}

/** Removes a packet filter, and resolves to the number of packets that it has dropped. */
export async function removeFilter(name: string): Promise<number> {
  // Remove the rules before reading the counter, so that the count is final.
  await runTool("nft", ["flush", "table", "bridge", name]);
  const counter = await runTool("nft", ["list", "counter", "bridge", name, "dropped"]);
  await runTool("nft", ["delete", "table", "bridge", name]);
  return Number(/packets (\d+)/.exec(counter)![1]);
}

/**
 * Returns the nftables script for a filter. It has two chains, because packets of nodes enter the bridge at
 * `prerouting`, and packets of clients at `output`.
 */
function tableOf(name: string, pairs: readonly AddressPair[], perMillion: number): string {
  const links = [...new Set(pairs.map(([from, to]) => `${from} . ${to}`))].join(", ");
  const share = perMillion < 1_000_000 ? `numgen random mod 1000000 < ${perMillion}` : "";
  const chains = ["prerouting", "output"].map(
    (hook) => `chain at_${hook} {
      type filter hook ${hook} priority 0
      ip saddr . ip daddr { ${links} } ${share} counter name dropped drop
    }`,
  );
  return [`table bridge ${name} {`, "counter dropped { }", ...chains, "}", ""].join("\n");
}
