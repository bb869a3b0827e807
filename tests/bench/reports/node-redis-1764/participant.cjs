const { createClient } = require("@node-redis/client");
const open = () => createClient({ url: "redis://db" }).on("error", (error) => console.error(error.message));
const publisher = open();
const subscriber = open();

exports.start = () => Promise.all([publisher.connect(), subscriber.connect()]);
exports.publish = (message) => publisher.publish("news", message);
exports.subscribe = (hear) => subscriber.subscribe("news", (message) => hear(message));
