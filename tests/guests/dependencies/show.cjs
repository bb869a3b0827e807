// Prints the result or the error of a case on one line.
const { inspect } = require("node:util");

exports.text = (value) =>
  value instanceof Error
    ? `${value.name} ${value.code ?? ""} ${value.errno ?? value.errcode ?? ""}: ${value.message}`
    : inspect(value, { breakLength: Number.POSITIVE_INFINITY, compact: true, depth: 4 });

exports.show = (name, act) => {
  try {
    console.log(`${name}: ${exports.text(act())}`);
  } catch (error) {
    console.log(`${name}: ${exports.text(error)}`);
  }
};
