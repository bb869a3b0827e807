import { createServer } from "node:net";
import { Aedes } from "aedes";

const broker = await Aedes.createBroker();
broker.on("clientReady", ({ id }) => console.log(`${id} is connected`));
broker.on("clientError", ({ id }, error) => console.log(`${id}: ${error.message}`));

// Workaround for tests/findings/aedes-pubrel: the store treats all PUBRELs as one packet, unless each has its own
// broker ID.
if (process.env.HAS_PUBREL_BUG !== "true") {
  const update = broker.persistence.outgoingUpdate.bind(broker.persistence);
  const named = (packet) => ({ ...packet, brokerId: `pubrel ${packet.messageId}`, brokerCounter: 1 });
  broker.persistence.outgoingUpdate = (client, packet) => update(client, packet.cmd === "pubrel" ? named(packet) : packet);
}

createServer(broker.handle).listen(Number(process.env.PORT ?? 1883), () => console.log("listening"));
