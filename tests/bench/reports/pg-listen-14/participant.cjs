const pgListen = require("pg-listen");
const subscriber = (pgListen.default ?? pgListen)(
  { connectionString: "postgres://postgres:secret@db/app" },
  { retryTimeout: Infinity },
);
subscriber.events.on("error", (error) => console.error(error.message));

exports.start = () => subscriber.connect();
exports.publish = async (message) => void (await subscriber.notify("topic", message));
exports.subscribe = (hear) => {
  subscriber.notifications.on("topic", hear);
  return subscriber.listenTo("topic");
};
