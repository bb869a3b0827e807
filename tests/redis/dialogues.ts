/** What takes several clients, or changes a connection. Each step is the letter of a client and its command. */
export const DIALOGUES: { readonly [name: string]: string } = {
  "blocked clients are served in order": "a blpop l 0; b brpop m l 0; c rpush l 1 2 3; c lrange l 0 -1",
  "commands wait behind a blocked one": "a blpop l 0; a get k; b blpop m 0; b rpush l x; c set k 1; c rpush m y",
  "moves wake each other": "a blmove m n left right 0; b brpoplpush l m 0; c lpush l x; c lrange n 0 -1",
  "a blocked move meets another type": "a brpoplpush l k 0; c set k 1; c lpush l x; c llen l",
  "another type does not wake": "a blpop k l 0; c set k 1; c lpush l x",
  "a transaction wakes at its end": "a bzpopmin z 0; c multi; c zadd z 2 x; c zadd z 1 y; c exec",
  "a script wakes": "c script flush; a blmpop 0 1 l left count 2; c eval redis.call('rpush','l',1,2,3) 0",
  "all readers of a stream wake": "a xread block 0 streams x $; b xread block 0 streams y x 0 0; c xadd x 1 f v",
  "one consumer of a group wakes": `c xgroup create x g $ mkstream; a xreadgroup group g a block 0 streams x >
    b xreadgroup group g b block 0 streams x >; c xadd x 1 f v; c xpending x g; c xgroup destroy x g`,
  "a deleted stream wakes": "c xgroup create x g $ mkstream; a xreadgroup group g a block 0 streams x >; c del x",
  "messages reach channels and patterns": `a subscribe n m; b psubscribe n*; b subscribe n; c publish n 1; c publish no 2
    c pubsub numsub n x; c pubsub numpat; c pubsub channels m*; a get k; a ping; a unsubscribe n; a unsubscribe
    a unsubscribe; b punsubscribe; c publish n 3; b reset; c publish n 4`,
  "another client spoils a watch": "a watch k; b set k 1; a multi; a incr k; a exec; a multi; a incr k; a exec",
  "transactions are misused": "a exec; a discard; a multi; a multi; a watch k; a exec; a multi; a set k 1; a discard",
  "databases are swapped and flushed": `a set k 1; b select 1; b select 16; a watch k; c swapdb 0 1; a multi; a exec
    b get k; a flushdb; b dbsize; a flushall now; a flushall; b dbsize`,
  "numbers are out of range": `a zadd z 1e400 m; a zincrby z 1e-400 m; a zadd z 0e5 m; a zcount z 0 1e400; a blpop l 1e30
    a zunion 1 z weights 1e400; a zrandmember z 5000000000000000000 withscores; a xautoclaim x g c 0 0 count 4000000000000000000`,
  "unusual options":
    "a set k v ex 1 ex 5000; a getex k ex 1 px 1; a xgroup create x g $ mkstream; a xgroup setid x g -",
  "a past time expires a key": "a set k 1 pxat 1; a get k; a rpush l x; a pexpireat l 1; a llen l",
  "random members of one": `a sadd t x; a srandmember t -3; a srandmember t; a spop t; a spop t; a hset h f v
    a hrandfield h; a hrandfield h -2 withvalues; a zadd z 1 m; a zrandmember z; a zrandmember z -2 withscores`,
  "scripts are cached": `a script load return; a script exists 63143b6f8007b98c53ca2149822777b3566f9241 x
    a evalsha 63143B6F8007B98C53CA2149822777B3566F9241 0; a script flush; a script flush x; a eval return 1; a eval return -1
    a evalsha_ro 63143b6f8007b98c53ca2149822777b3566f9241 0; a eval_ro redis.call('del','k') 0`,
  "the default user needs no password": `a auth default x; a auth other x; a auth a b c; a hello 3 auth other x; a ping
    a hello 3 auth default; a hello 3 setname n nonsense; a client getname; a info nonsense`,
  "bits are set and counted": `a setbit k 9 1; a setbit k 9 1; a setbit k 30 0; a setbit k 0 1; a getbit k 9; a getbit k 99
    a setbit k 1 2; a setbit k -1 1; a getbit k x; a bitcount k; a bitcount k 1 -1; a bitcount k -1 -2; a bitcount k 1 9 bit
    a bitcount k -99 0; a bitcount k 1; a bitcount k 0 1 x; a bitcount no; a setbit k 9 0; a rpush l x; a getbit l 0`,
  "distinct elements are counted": `a pfadd h; a pfadd h; a pfadd h a b a; a pfadd h b; a pfadd g b c; a pfcount h; a type h
    a pfcount h g no; a pfmerge m h g; a pfcount m; a set k v; a pfadd k a; a rpush l x; a pfcount l; a del h g m`,
  "a standalone server has no cluster": "a cluster info; a asking; a readonly; a readwrite",
  "a missing command is misused": "a dump; a object nonsense k; a xinfo groups; a nonsense k",
  "clients have names and settings": `a client getname; a client setname x; a client getname; a client nonsense; a auth x
    a hello 4; a config set appendfsync no; a config get appendfsync; a role`,
};
