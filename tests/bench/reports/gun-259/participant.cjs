globalThis.Gun = require("gun");
const list = Gun({ file: "data.json", peers: { "http://n1:8080/gun": {} } }).get("list");
const items = new Set();
list.map((_value, field) => items.add(field));

exports.edit = (item) => void list.put({ [item]: true });
exports.read = () => [...items];
exports.readServer = async () => (await fetch("http://n1:8081")).json();
