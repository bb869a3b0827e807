/**
 * Maps the hosts of an application to the nodes of a simulation, and routes the addresses that its programs use to
 * those nodes.
 */
import { isLoopback } from "../runtime/guests/addresses.ts";
import { isAwsName } from "../servers/aws/names.ts";
import type { ServerNode } from "../servers/kind.ts";
import type { Address } from "../sim/host.ts";
import { SERVERS } from "../servers/kinds.ts";
import { type Application, isOutside, isServer, type ProgramHost, type ServerHost } from "./definition.ts";
import { isOutsideName } from "./outside/call.ts";
import { responderOf } from "./outside/responder.ts";

export type Node = {
  readonly name: string;
  /** The node's key in the application's `hosts`. All replicas of a program share it. */
  readonly group: string;
  readonly definition: ServerHost | ProgramHost;
  readonly port: number | null;
};

/**
 * The prefix of a placeholder host name, to which DNS resolves a name that is not a node's. No node can have such a
 * name.
 */
export const PLACEHOLDER_PREFIX = "at ";
const LOOPBACK = "localhost";
/** The HTTP and HTTPS ports. On these, connections to any public name go to the host that emulates outside services. */
export const WEB_PORTS: readonly number[] = [80, 443];

/** Returns the port on which a node serves a client that connects to port `wanted`. */
export function portOf({ definition, port }: Node, wanted: number): number | null {
  return (isServer(definition) ? SERVERS[definition.server].portFor?.(wanted, definition) : undefined) ?? port;
}

export class Layout {
  readonly hosts: Application["hosts"];
  readonly nodes: readonly Node[];
  /**
   * The `dns` option for guest programs. A name that is not a node's resolves to a placeholder, which `route` maps to a
   * node by the port.
   */
  readonly dns: { [name: string]: string } = {};
  /** The node that emulates outside HTTP services, if the application has one. */
  readonly outside: Node | undefined;
  readonly #aws: Node | undefined;
  readonly #routes: Map<string, Address> = new Map();

  constructor(hosts: Application["hosts"]) {
    this.hosts = hosts;
    this.nodes = Object.entries(hosts).flatMap(([group, definition]): Node[] => {
      if (isServer(definition)) return [{ name: group, group, definition, port: SERVERS[definition.server].port }];
      const { replicas = 1, port = null } = definition;
      const names = Array.from({ length: replicas }, (_, i) =>
        group === "n" ? `n${i + 1}` : replicas === 1 ? group : `${group}-${i + 1}`,
      );
      return names.map((name) => ({ name, group, definition, port }));
    });
    // Clients written for a scenario with numbered nodes look for the service at n1, n2, ….
    for (const [i, { name }] of this.replicasOf(this.front.group).entries()) this.dns[`n${i + 1}`] = name;
    for (const { name, group } of this.nodes.toReversed()) Object.assign(this.dns, { [group]: name, [name]: name });
    for (const group of Object.keys(hosts)) {
      const node = this.replicasOf(group)[0]!;
      for (const address of node.definition.at ?? [])
        this.#routes.set(this.#keyOf(address), { host: node.name, port: portOf(node, Number(address.split(":")[1]))! });
    }
    this.outside = this.nodes.find(({ definition }) => isOutside(definition));
    this.#aws = this.nodes.find(({ definition }) => isServer(definition) && definition.server === "aws");
    if (this.outside === undefined) return;
    this.dns = new Proxy(this.dns, {
      get: (known, name) =>
        Reflect.get(known, name) ??
        (typeof name === "string" && isOutsideName(name) ? PLACEHOLDER_PREFIX + name : undefined),
    });
  }

  get canSendMail(): boolean {
    return Object.values(this.hosts).some((host) => isOutside(host) || (isServer(host) && host.server === "smtp"));
  }

  get programs(): readonly Node[] {
    return this.nodes.filter(({ definition }) => !isServer(definition));
  }

  /** The first program with a port, or else the first program. */
  get front(): Node {
    return this.programs.find(({ port }) => port !== null) ?? this.programs[0]!; // validation ensures at least one program
  }

  replicasOf(group: string): readonly Node[] {
    return this.nodes.filter((node) => node.group === group);
  }

  /**
   * Returns the address and definition of a server, and the programs' environments. `name` must be the name of a
   * server.
   */
  server(name: string): ServerNode {
    const definition = this.hosts[name] as ServerHost;
    const environments = this.programs.map((node) => (node.definition as ProgramHost).env ?? {});
    return { address: { host: name, port: SERVERS[definition.server].port }, definition, environments };
  }

  /**
   * Returns the real destination of a connection from the host `from`. A client reaches every program on loopback, as
   * on a laptop.
   */
  route(from: string, to: Address): Address {
    if (to.host !== from) return this.#routes.get(`${to.host}:${to.port}`) ?? this.#outsideAt(to) ?? to;
    const own = this.nodes.find(({ name }) => name === from);
    if (own?.port === to.port) return to;
    const program = own === undefined ? this.programs.find(({ port }) => port === to.port) : undefined;
    return this.#routes.get(`${LOOPBACK}:${to.port}`) ?? { host: program?.name ?? to.host, port: to.port };
  }

  #outsideAt({ host, port }: Address): Address | undefined {
    const name = host.slice(PLACEHOLDER_PREFIX.length);
    if (!host.startsWith(PLACEHOLDER_PREFIX) || !isOutsideName(name) || !WEB_PORTS.includes(port)) return undefined;
    const isDescribed = this.outside && responderOf(this.outside.definition as ServerHost).names.has(name);
    if (this.#aws !== undefined && isAwsName(name) && !isDescribed) return { host: this.#aws.name, port };
    return this.outside && { host: this.outside.name, port: SERVERS.http.port };
  }

  #keyOf(address: string): string {
    const [name, port] = address.toLowerCase().split(":") as [string, string];
    if (name === LOOPBACK || name === "0.0.0.0" || isLoopback(name)) return `${LOOPBACK}:${port}`;
    if (!Object.hasOwn(this.dns, name)) this.dns[name] = `${PLACEHOLDER_PREFIX}${name}`;
    return `${this.dns[name]}:${port}`;
  }
}
