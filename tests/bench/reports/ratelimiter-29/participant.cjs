const Limiter = require("ratelimiter");
const db = new (require("ioredis"))("redis://db").on("error", () => {});

exports.admit = () =>
  new Promise((resolve, reject) =>
    new Limiter({ id: "user", db, max: 5, duration: 3000 }).get((error, limit) =>
      error ? reject(error) : resolve(limit.remaining > 0),
    ),
  );
