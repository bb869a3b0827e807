// As by default, the oldest node has the highest weight. The random part separates nodes that start in one millisecond.
const discover = require("node-discover")({ weight: -Date.now() - Math.random() });

exports.isLeader = () => discover.me.isMaster;
