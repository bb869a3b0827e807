/**
 * The network topology: the hosts, the links between them, and the rules on those links.
 *
 * A link is created at its first use. Its effective behaviour is recomputed whenever a rule for it is added or removed,
 * so sending a packet needs only a lookup. All links without rules or overrides share one such record.
 */
import { hashText } from "../hash.ts";
import type { Address } from "../host.ts";
import { assertFlight, type FlowStart, type Link, makeLink } from "./link.ts";
import { holderOf, isSameMachine, type NetHost, type PortTable, machineIndexOf } from "./net-host.ts";
import { checkLinkProperties, checkRuleProperties, LOOPBACK, type LinkProperties } from "./properties.ts";
import { compileEffective, compileRule, type Effective, type Rule, type RuleOptions, ruleIsOn } from "./rule.ts";

export class Topology {
  readonly #own: LinkProperties;
  readonly #hosts: NetHost[] = [];
  readonly #hostsByName: Map<string, NetHost> = new Map();
  readonly #links: Link[] = [];
  readonly #overrides: Map<string, LinkProperties> = new Map();
  #rules: Rule[] = [];
  /** The effective behaviour that all links without rules or overrides share. */
  readonly #plain: Effective;
  readonly #loopback: Effective = compileEffective(LOOPBACK, []);
  #flowCount = 0;
  /** Called for a link that has held packets when its last hold rule is removed. */
  onReleased: (link: Link) => void = () => {};
  /** Called after a rule is added or removed. */
  readonly ruleListeners: Set<() => void> = new Set();

  /**
   * Creates a topology whose links have the properties `own` by default. Throws RangeError if a property is out of
   * range.
   */
  constructor(own: LinkProperties) {
    checkLinkProperties(own, "link");
    this.#own = own;
    this.#plain = compileEffective(own, []);
  }

  /** Adds a host. Throws RangeError if a host with that name exists. */
  addHost(host: NetHost): void {
    if (this.#hostsByName.has(host.name))
      throw new RangeError(`The network already has a host ${JSON.stringify(host.name)}.`);
    this.#hosts[host.index] = host;
    this.#hostsByName.set(host.name, host);
  }

  get hosts(): readonly NetHost[] {
    return this.#hosts;
  }

  hostAt(index: number): NetHost {
    return this.#hosts[index]!; // Callers pass only indexes of added hosts.
  }

  /**
   * Returns the link from `from` to the named host, creating it at first use. Returns undefined if there is no such
   * host.
   */
  linkTo(from: NetHost, name: string): Link | undefined {
    return from.linksByName.get(name) ?? this.#makeLink(from, name);
  }

  /** Returns the link to a port. On a shared machine, it leads to the host that has the port open. */
  linkToPort(from: NetHost, to: Address, table: PortTable): Link | undefined {
    const link = this.linkTo(from, to.host);
    if (link === undefined || link.to.machine === undefined) return link;
    return this.linkTo(from, holderOf(link.to, table, to.port)?.name ?? to.host);
  }

  /** The number of datagrams sent so far on all links, including lost ones. */
  get datagramsSent(): number {
    let sent = 0;
    for (const host of this.#hosts) for (const link of host.linksByName.values()) sent += link.flow.nextOrdinal;
    return sent;
  }

  /** Throws if any link's list of packets in flight is inconsistent. */
  assertSound(): void {
    for (const host of this.#hosts) for (const link of host.linksByName.values()) assertFlight(link);
  }

  /** Allocates the identity of a new flow: a unique number, and a named source of random decisions. */
  flowStart(consumerName: string): FlowStart {
    // Do not use `Kernel.consumer`, whose cache would keep the entry long after the connection has closed.
    return { number: this.#flowCount++, consumer: { name: consumerName, ...hashText(consumerName) } };
  }

  /** Overrides properties of the link from one host to another, for the rest of the run. */
  setLink(fromName: string, toName: string, properties: Partial<LinkProperties>): void {
    const from = this.#known(fromName);
    const to = this.#known(toName);
    const key = `${from.name}>${to.name}`;
    const own = { ...(this.#overrides.get(key) ?? this.#own), ...properties };
    checkLinkProperties(own, `link ${key}`);
    this.#overrides.set(key, own);
    const link = from.linksByName.get(to.name);
    if (link === undefined) return;
    link.own = own;
    this.#refresh(link);
  }

  /**
   * Applies a rule to its links, and returns a function that removes it. Throws RangeError for an unknown host or an
   * invalid value.
   */
  addRule(options: RuleOptions): () => void {
    checkRuleProperties(options.props, `rule of ${options.fault?.kind ?? "the scenario"}`);
    const rule = compileRule(options, (name) => machineIndexOf(this.#known(name)));
    this.#rules.push(rule);
    this.#refreshLinksOf(rule);
    return () => {
      if (!this.#rules.includes(rule)) return;
      this.#rules = this.#rules.filter((other) => other !== rule);
      this.#refreshLinksOf(rule);
    };
  }

  /**
   * Returns the rules that together block all links to and from a host. The list is empty if any of those links is
   * open.
   */
  rulesThatIsolate(host: NetHost): readonly Rule[] {
    const index = machineIndexOf(host);
    const blocking = (from: number, to: number): Rule | undefined =>
      this.#rules.find((rule) => rule.props.block === true && rule.matches(from, to));
    const others = this.#hosts.map(machineIndexOf).filter((other) => other !== index);
    const rules = others.flatMap((other) => [blocking(index, other), blocking(other, index)]);
    return rules.every((rule) => rule !== undefined) ? rules : [];
  }

  #known(name: string): NetHost {
    const host = this.#hostsByName.get(name);
    if (host !== undefined) return host;
    const known = this.#hosts.map((other) => other.name).join(", ");
    throw new RangeError(`The network has no host ${JSON.stringify(name)} (hosts are ${known}).`);
  }

  #makeLink(from: NetHost, name: string): Link | undefined {
    const to = this.#hostsByName.get(name);
    if (to === undefined) return undefined;
    const isLoopback = isSameMachine(from, to);
    const own = isLoopback ? LOOPBACK : (this.#overrides.get(`${from.name}>${to.name}`) ?? this.#own);
    const link = makeLink(
      from,
      to,
      own,
      isLoopback ? this.#loopback : this.#plain,
      this.flowStart(`net/${from.name}>${name}`),
    );
    from.linksByName.set(name, link);
    to.linksIn.push(link);
    this.#links.push(link);
    if (!isLoopback && (this.#rules.length > 0 || own !== this.#own)) this.#refresh(link);
    return link;
  }

  #refreshLinksOf(rule: Rule): void {
    for (const link of this.#links) if (ruleIsOn(rule, link)) this.#refresh(link);
    for (const listener of this.ruleListeners) listener();
  }

  #refresh(link: Link): void {
    const rules = this.#rules.filter((rule) => ruleIsOn(rule, link));
    const isPlain = rules.length === 0 && link.own === this.#own;
    link.effective = isPlain ? this.#plain : compileEffective(link.own, rules);
    if (link.held.length > 0 && link.effective.hold === null) this.onReleased(link);
  }
}
