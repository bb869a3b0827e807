const { createLock, IoredisAdapter } = require("redlock-universal");
const redis = new (require("ioredis"))("redis://db").on("error", () => {});
const lock = createLock({ adapter: new IoredisAdapter(redis), key: "m", ttl: 5000 });

exports.acquire = () => lock.acquire();
exports.holds = ({ acquiredAt, ttl }) => Date.now() < acquiredAt + ttl;
exports.release = (handle) => lock.release(handle);
