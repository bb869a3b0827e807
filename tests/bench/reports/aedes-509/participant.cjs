const client = require("mqtt")
  .connect("mqtt://broker", { clientId: process.env.HOSTNAME, clean: false })
  .on("error", () => {});

exports.publish = (message) =>
  new Promise((resolve, reject) =>
    client.publish("topic", message, { qos: 2 }, (error) => (error ? reject(error) : resolve())),
  );
exports.subscribe = (hear) => {
  client.on("message", (_topic, payload) => hear(String(payload)));
  const subscribe = () => client.subscribe("topic", { qos: 2 }, (error) => error && setTimeout(subscribe, 1000));
  subscribe();
};
