/** Simulated DNS: resolves host names and the additional names that the scenario defines. Only A records exist. */
import { eventHooks } from "../../engine/event-hooks.ts";
import { current } from "../../guards/kit.ts";
import { addressOf, hostAt, isLoopback, isNumbered, isOwnAddress } from "../addresses.ts";
import type { Boot } from "../boot.ts";
import { noteRefusal } from "../errors.ts";
import type { Internal } from "../internals.ts";
import type { Request } from "./stream-handle.ts";

/** Duration of a DNS lookup, typical of a resolver on the same machine. */
const LOOKUP_US = 200;
const NAME_LENGTH_MAX = 255;
const TTL_SECONDS = 60;
const DNS_PORT = 53;

/** For each host that has additional DNS names in this run, the predicate that matches those names. */
const nameOwners = new Map<string, (name: string) => boolean>();

/** Resolves the names that `isOwn` accepts to this host until the run ends. A guest's `dns` option takes precedence. */
export function registerNames(hostName: string, isOwn: (name: string) => boolean): void {
  nameOwners.set(hostName, isOwn);
  eventHooks().afterRun.push(() => nameOwners.delete(hostName));
}

export function makeNames(boot: Boot): Internal {
  const { internals, errno, soon } = boot;
  const real = internals.internalBinding("cares_wrap");
  const answer = (request: Request, results: () => unknown[]): number => {
    // Keep the caller's stack, so that the trace attributes the connection that follows the lookup to that caller.
    const caller = eventHooks().holdStack?.();
    const complete = () => request.oncomplete(...results());
    soon(caller === undefined ? complete : () => caller.resume(complete), LOOKUP_US);
    return 0;
  };
  return {
    ...real,
    // The getaddrinfo hint flags, with their values on Linux.
    ...{ AI_ADDRCONFIG: 32, AI_ALL: 16, AI_V4MAPPED: 8 },
    getaddrinfo: (request: Request, name: string) => {
      if (name.length > NAME_LENGTH_MAX) return errno("EINVAL");
      // Resolve the name when the lookup completes, because the host that has it may boot later in this same
      // microsecond.
      return answer(request, () => {
        const address = lookUp(boot, name);
        return address === null ? [errno("EAI_NONAME"), null] : [null, [address]];
      });
    },
    getnameinfo: (request: Request, address: string, port: number) => {
      const name = nameAt(address);
      return answer(request, () => (name === null ? [errno("EAI_NONAME"), null, null] : [null, name, `${port}`]));
    },
    ChannelWrap: makeChannel(boot, Object.getOwnPropertyNames(real["ChannelWrap"].prototype)),
  };
}

function lookUp({ options: { dns = {} } }: Boot, given: string): string | null {
  const name = given.toLowerCase();
  if (name === "localhost") return "127.0.0.1";
  const target = dns[given] ?? dns[name] ?? [...nameOwners].find(([, isOwn]) => isOwn(name))?.[0];
  if (typeof target === "string") return addressOf(target);
  if (isNumbered(name) || current()?.hasHost?.(name) === true) return addressOf(name);
  current()?.deny?.("unresolved", name);
  return null;
}

/**
 * Returns the host to which a packet for `address` goes, or null. An address that no host has is recorded, and shown as
 * a note if the run fails.
 */
export function routeTo({ host, options }: Boot, address: string): string | null {
  const target = isOwnAddress(address, host.name) ? host.name : (hostAt(address) ?? options.dns?.[address] ?? null);
  const isMissing = target === null || (isNumbered(target) && current()?.hasHost?.(target) === false);
  if (isMissing) current()?.deny?.("unresolved", address);
  return target;
}

const nameAt = (address: string): string | null => (isLoopback(address) ? "localhost" : hostAt(address));

/** True if a configured DNS server is a program in the simulation, and not the machine's default resolver. */
function isProgram([address, port]: readonly unknown[]): boolean {
  if (isLoopback(String(address))) return port !== DNS_PORT;
  return current()?.hasHost?.(hostAt(String(address)) ?? "") === true;
}

/**
 * Returns the class behind dns.resolve and dns.Resolver. It resolves the same names regardless of the configured
 * servers.
 */
function makeChannel(boot: Boot, methods: readonly string[]): object {
  class Channel {
    #servers: unknown[][] = [["127.0.0.1", DNS_PORT]];
    #cancellations = 0;

    getServers(): unknown[] {
      return this.#servers;
    }

    setServers(servers: readonly unknown[][]): number {
      this.#servers = servers.map(([_family, ...server]) => server);
      return 0;
    }

    setLocalAddress(): void {}

    cancel(): void {
      this.#cancellations++;
    }

    getHostByAddr(request: Request, address: string): number {
      const name = nameAt(address);
      return this.answer(request, name === null ? ["ENOTFOUND"] : [0, [name]]);
    }

    answer(request: Request, results: readonly unknown[]): number {
      const before = this.#cancellations;
      if (this.#servers.some(isProgram))
        noteRefusal("A query to a DNS server of the scenario", "Seedbed answers it: list the names in the option dns.");
      boot.soon(() => request.oncomplete(...(this.#cancellations > before ? ["ECANCELLED"] : results)), LOOKUP_US);
      return 0;
    }
  }
  for (const method of methods.filter((name) => name.startsWith("query")))
    (Channel.prototype as Internal)[method] = function (this: Channel, request: Request, name: string) {
      const address = lookUp(boot, name);
      if (address === null) return this.answer(request, ["ENOTFOUND"]);
      if (method === "queryA") return this.answer(request, [0, [address], [TTL_SECONDS]]);
      if (method === "queryAny") return this.answer(request, [0, [{ address, ttl: TTL_SECONDS, type: "A" }]]);
      if (method === "querySrv") noteRefusal("An SRV query", "names have only A records: configure hosts and ports.");
      return this.answer(request, ["ENODATA"]);
    };
  return Channel;
}
