const { ServiceBroker } = require("moleculer");
const broker = new ServiceBroker({
  nodeID: process.env.HOSTNAME,
  logger: false,
  transporter: "redis://db",
  registry: { discoverer: "redis://db" },
});

exports.start = () => broker.start();
exports.view = () => broker.registry.getNodeList({ onlyAvailable: true }).map(({ id }) => id);
