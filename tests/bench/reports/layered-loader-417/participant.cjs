const { createNotificationPair, Loader } = require("layered-loader");
const connect = (host) => new (require("ioredis"))({ host }).on("error", () => {});

const db = connect("db");
const { publisher, consumer } = createNotificationPair({
  channel: "c",
  consumerRedis: connect("bus"),
  publisherRedis: connect("bus"),
});
const loader = new Loader({
  inMemoryCache: { ttlInMsecs: 86_400_000 },
  dataSourceGetOneFn: (key) => db.get(key),
  notificationConsumer: consumer,
  notificationPublisher: publisher,
});

exports.start = () => loader.init();
exports.read = (key) => loader.get(key);
exports.write = async (key, value) => {
  await db.set(key, value);
  await loader.invalidateCacheFor(key);
};
