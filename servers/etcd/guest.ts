/**
 * Runs Seedbed's etcd as a guest: the same program as `seedbed serve etcd`, with its production `Host`, over simulated
 * sockets and files.
 */
import { fileURLToPath } from "node:url";
import type { Program } from "../../sim/host.ts";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { runAs } from "../../runtime/guards/guards.ts";
import { requirePackages } from "../../runtime/packages/packages.ts";
import type { GuestOptions } from "../../runtime/guests/boot.ts";
import { firstBasesOf } from "../../runtime/guests/project/own-programs.ts";
import { etcdServer, keepingData } from "../../runtime/guests/emulators.ts";
import { requireOptions } from "../../runtime/guests/options.ts";
import { programOf } from "../../runtime/guests/project/program.ts";
import { bootGuest } from "../../runtime/guests/realm.ts";
import { withTls } from "../../runtime/guests/tls-terminator.ts";

export const CLIENT_PORT = 2379;

export type EtcdGuestOptions = GuestOptions & {
  /** The hosts that form the cluster. Default: each host is a cluster of one. */
  readonly members?: readonly string[];
};

/**
 * Returns a program that runs an etcd member, which serves clients on port 2379. Pass further flags of `seedbed serve
 * etcd` in `argv`. Throws UsageError if `@grpc/grpc-js` is not installed.
 */
export function etcd(options: EtcdGuestOptions = {}): Program {
  return keepingData(etcdFrom(fileURLToPath(etcdServer), options));
}

/** Like `etcd`, but runs the guest program at the path `entry`, which may belong to another build of Seedbed. */
export function etcdFrom(entry: string, { members, ...options }: EtcdGuestOptions): Program {
  if (members !== undefined && !(Array.isArray(members) && members.every((name) => typeof name === "string")))
    throw new UsageError(`etcd(): members must be a list of host names, not ${quoted(members)}.`);
  requireOptions(options);
  runAs(null, () => requirePackages("etcd()", ["@grpc/grpc-js"], firstBasesOf(entry)));
  const program = programOf(entry);
  return (host) => {
    const flags = {
      name: host.name,
      "listen-client-urls": `http://0.0.0.0:${CLIENT_PORT}`,
      "advertise-client-urls": `http://${host.name}:${CLIENT_PORT}`,
      "listen-peer-urls": "http://0.0.0.0:2380",
      "initial-cluster": (members ?? [host.name]).map((name) => `${name}=http://${name}:2380`).join(),
      // Short timeouts, so that the first election finishes before a run's first fault.
      "heartbeat-interval": "40",
      "election-timeout": "200",
    };
    const argv = [...Object.entries(flags).flatMap(([flag, value]) => [`--${flag}`, value]), ...(options.argv ?? [])];
    bootGuest(withTls(host, "grpc", CLIENT_PORT), program, { ...options, argv }, "service");
  };
}
