/**
 * Emulates a single Redis Sentinel, which reports the same primary and replica under any master name. It holds no
 * election: an injected fault decides when the roles change.
 */
import { publish } from "./channels.ts";
import { type Command, reads } from "./command.ts";
import { COMMANDS } from "./commands/index.ts";
import { RedisError, wrongArity } from "./errors.ts";
import { Redis, type RedisParts } from "./redis.ts";
import { type Node, type Replication, withField, withLines } from "./replication.ts";
import { OK, type Reply } from "./reply.ts";

const SHARED = /^(?:ping|auth|quit|client\|.*|p?(?:un)?subscribe)$/;

export class Sentinel {
  readonly redis: Redis;
  readonly #replication: Replication;
  /** The master names that clients have queried. */
  readonly #names: Set<string> = new Set();

  constructor(parts: RedisParts, replication: Replication) {
    this.#replication = replication;
    const hello = COMMANDS.get("hello")!;
    const info = COMMANDS.get("info")!;
    const own: { readonly [name: string]: Command } = {
      hello: { ...hello, run: (...given) => withField(hello.run(...given), "mode", "sentinel") },
      info: reads(-1, (call) => withLines(info.run(call, ["server"]), /redis_mode:.*/, ["redis_mode:sentinel"])),
      role: reads(1, () => ["sentinel", this.#known]),
      sentinel: reads(-2, (_, args) => this.#answer(args)),
    };
    const commands = new Map([...[...COMMANDS].filter(([name]) => SHARED.test(name)), ...Object.entries(own)]);
    const options = { ...parts.options, requirepass: "", "any-login": "yes" } as const;
    this.redis = new Redis({ ...parts, options, commands });
  }

  onDeath(): void {
    const { address, primary } = this.#replication;
    this.#announce("+sdown", (name) => `master ${name} ${address} ${primary.port}`);
    this.#announce("+odown", (name) => `master ${name} ${address} ${primary.port} #quorum 1/1`);
  }

  /** Publishes the events of a completed failover. */
  onPromotion(): void {
    const { address, primary, replica } = this.#replication;
    this.#announce("+switch-master", (name) => `${name} ${address} ${replica.port} ${address} ${primary.port}`);
    this.#announceReplica("+slave");
  }

  /** Publishes that the old primary, which was down, is back as the replica. */
  onReturn(): void {
    this.#announceReplica("-sdown");
  }

  #announceReplica(event: string): void {
    const { address, primary, replica } = this.#replication;
    const [old, now] = [replica, primary].map(({ port }) => `${address} ${port}`);
    this.#announce(event, (name) => `slave ${address}:${replica.port} ${old} @ ${name} ${now}`);
  }

  get #known(): string[] {
    return this.#names.size === 0 ? ["mymaster"] : [...this.#names];
  }

  #announce(event: string, textOf: (name: string) => string): void {
    for (const name of this.#known) publish(this.redis.clients, event, textOf(name));
  }

  #answer([given, name, ...rest]: readonly string[]): Reply {
    const { address, primary, replica } = this.#replication;
    const subcommand = given!.toLowerCase();
    const ofPrimary = (each: string): Reply =>
      this.#facts(each, primary, { "num-slaves": 1, "num-other-sentinels": 0, quorum: 1 });
    if (subcommand === "masters") return this.#known.map(ofPrimary);
    const link = {
      "master-link-status": this.#replication.down ? "err" : "ok",
      "master-host": address,
      "master-port": primary.port,
    };
    const replicas = [this.#facts(`${address}:${replica.port}`, replica, link)];
    const replies = new Map<string, Reply>([
      ["get-master-addr-by-name", [address, String(primary.port)]],
      ["master", ofPrimary(name ?? "")],
      ["replicas", replicas],
      ["slaves", replicas],
      ["sentinels", []],
      ["ckquorum", OK],
    ]);
    if (!replies.has(subcommand))
      throw new RedisError(`ERR unknown subcommand '${given!.slice(0, 128)}'. Try SENTINEL HELP.`);
    if (name === undefined || rest.length > 0) throw wrongArity(`sentinel|${subcommand}`);
    this.#names.add(name);
    return replies.get(subcommand)!;
  }

  #facts(name: string, node: Node, more: { readonly [fact: string]: string | number }): Reply {
    const role = node.redis.isReplica ? "slave" : "master";
    const down = node.redis.isReplica ? "s_down" : "s_down,o_down";
    const flags = node === this.#replication.down ? `${down},${role},disconnected` : role;
    const facts = { name, ip: this.#replication.address, port: node.port, flags, "role-reported": role, ...more };
    return { kind: "map", pairs: Object.entries(facts).map(([fact, value]) => [fact, String(value)]) };
  }
}
