/**
 * The commands that Redis has, and this emulator lacks. Using one makes a simulated run unknown. They are in the table
 * of commands, so that a misspelt name or a wrong number of arguments still gets Redis's own error.
 */
import { type Command, type Commands, reads } from "../command.ts";
import { RedisError } from "../errors.ts";

/** The commands of Redis 7.0 that this emulator lacks, each as `name:arity` or `name|subcommand:arity`. */
const OF_REDIS_7 = `acl|cat:-2 acl|deluser:-3 acl|dryrun:-4 acl|genpass:-2 acl|getuser:3 acl|help:2 acl|list:2
  acl|load:2 acl|log:-2 acl|save:2 acl|setuser:-3 acl|users:2 acl|whoami:2 bgrewriteaof:1 bgsave:-1 bitfield:-2
  bitfield_ro:-2 bitop:-4 bitpos:-3 client|caching:3 client|getredir:2 client|help:2 client|kill:-3 client|pause:-3
  client|reply:3 client|tracking:-3 client|trackinginfo:2 client|unblock:-3 client|unpause:2 command:-1 config|help:2
  config|resetstat:2 config|rewrite:2 debug:-2 dump:2 failover:-1 fcall:-3 fcall_ro:-3 function|delete:3
  function|dump:2 function|flush:-2 function|help:2 function|kill:2 function|list:-2 function|load:-3
  function|restore:-3 function|stats:2 geoadd:-5 geodist:-4 geohash:-2 geopos:-2 georadius:-6 georadius_ro:-6
  georadiusbymember:-5 georadiusbymember_ro:-5 geosearch:-7 geosearchstore:-8 lastsave:1 latency|doctor:2
  latency|graph:3 latency|help:2 latency|histogram:-2 latency|history:3 latency|latest:2 latency|reset:-2 lcs:-3
  lolwut:-1 memory|doctor:2 memory|help:2 memory|malloc-stats:2 memory|purge:2 memory|stats:2 memory|usage:-3
  migrate:-6 module|help:2 module|list:2 module|load:-3 module|loadex:-3 module|unload:3 monitor:1 object|encoding:3
  object|freq:3 object|help:2 object|idletime:3 object|refcount:3 pfdebug:3 pfselftest:1 psync:-3 pubsub|help:2
  pubsub|shardchannels:-2 pubsub|shardnumsub:-2 replconf:-1 replicaof:3 restore-asking:-4 restore:-4 save:1
  script|debug:3 script|help:2 script|kill:2 shutdown:-1 slaveof:3 slowlog|get:-2 slowlog|help:2 slowlog|len:2
  slowlog|reset:2 sort:-2 sort_ro:-2 spublish:3 ssubscribe:-2 sunsubscribe:-1 sync:1 xgroup|help:2 xinfo|consumers:4
  xinfo|groups:3 xinfo|help:2 xinfo|stream:-3 xsetid:-3`;

/** The commands that were added after Redis 7.0. This emulator lacks them, but the user's real server may have them. */
const OF_LATER_VERSIONS = `delex digest hexpire hexpireat hexpiretime hgetdel hgetex hpersist hpexpire hpexpireat
  hpexpiretime hpttl hsetex httl msetex vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrem vsetattr
  vsim waitaof xackdel xdelex`;

/** Matches the commands of the modules that Redis 8 includes. */
const OF_MODULES = /^(?:json|ft|ts|bf|cf|cms|topk|tdigest)\.\w+$/;

function unsupported(name: string, arity: number = -1): Command {
  const what = `the command ${name.replace("|", " ").toUpperCase()}`;
  return reads(arity, ({ redis }) => redis.refuse(what), "unsupported");
}

export const UNSUPPORTED: Commands = Object.fromEntries(
  `${OF_REDIS_7} ${OF_LATER_VERSIONS}`.split(/\s+/).map((entry) => {
    const [name = "", arity = -1] = entry.split(":");
    return [name, unsupported(name, Number(arity))];
  }),
);

/**
 * Returns a stub that reports a Redis module's command, given in lower case, as unsupported. Returns undefined if the
 * name does not match `OF_MODULES`.
 */
export function moduleCommand(name: string): Command | undefined {
  return OF_MODULES.test(name) ? unsupported(name) : undefined;
}

function withoutCluster(): never {
  throw new RedisError("ERR This instance has cluster support disabled");
}

/** The commands of Redis Cluster, which a standalone server rejects. Clients send them to detect a cluster. */
export const CLUSTER: Commands = {
  cluster: reads(-2, withoutCluster),
  asking: reads(1, withoutCluster),
  readonly: reads(1, withoutCluster),
  readwrite: reads(1, withoutCluster),
};
