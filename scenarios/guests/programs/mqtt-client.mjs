// An MQTT client that publishes to a topic and subscribes to it, in a persistent session that survives reconnects.
import { hostname } from "node:os";
import mqtt from "mqtt";
import { invoking } from "./operations.mjs";

const qos = Number(process.env.QOS);
const timing = { reconnectPeriod: 100, connectTimeout: 1_000, keepalive: 1 };
const client = mqtt.connect("mqtt://n1", { clientId: hostname(), clean: false, ...timing });
const received = [];
client.on("error", (error) => console.log(error.message));
client.on("message", (topic, payload) => topic === "values" && received.push(Number(payload)));
for (const event of ["packetsend", "packetreceive"])
  client.on(event, ({ cmd, messageId, payload }) => messageId && console.log(`${event} ${cmd} #${messageId} ${payload ?? ""}`));
client.subscribe(["values", "chatter"], { qos });

export const invoke = invoking({
  add: (value) => {
    const published = client.publishAsync("values", String(value), { qos });
    if (process.env.MIXES_QOS === "true") client.publish("chatter", "");
    return published;
  },
  ping: () => client.publishAsync("ping", "", { qos: 1 }),
  read: () => received,
});
