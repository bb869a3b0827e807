const redis = new (require("ioredis"))("redis://db").on("error", () => {});
const WRITE = "if redis.call('sadd', KEYS[2], ARGV[1]) == 1 then redis.call('set', KEYS[1], ARGV[1]) end";

exports.read = (key) => redis.get(key);
exports.write = async (key, value) => {
  const replies = await redis.multi().eval(WRITE, 2, key, `${key}:written`, value).expire(key, 86400).exec();
  for (const [error] of replies) if (error) throw error;
};
