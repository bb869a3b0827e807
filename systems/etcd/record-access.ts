/** Converts between a record and the list of its values, with code of its own for each kind of record. */

export type Values = { [field: string]: unknown };

export type RecordAccess = {
  readonly recordOf: (values: readonly unknown[]) => Values;
  readonly valuesOf: (record: Values) => unknown[];
};

/** For records with these fields, in this order. A loop over the names would look each property up in a hash table. */
export function accessOf(names: readonly string[]): RecordAccess {
  const keys = names.map((name) => JSON.stringify(name));
  const source = `return {
    recordOf: (values) => ({ ${keys.map((key, i) => `${key}: values[${i}]`).join()} }),
    valuesOf: (record) => [${keys.map((key) => `record[${key}]`).join()}],
  };`;
  try {
    return new Function(source)();
  } catch (error) {
    // The process forbids code generation from strings.
    if (!(error instanceof EvalError)) throw error;
    return {
      recordOf: (values) => Object.fromEntries(names.map((name, i) => [name, values[i]])),
      valuesOf: (record) => names.map((name) => record[name]),
    };
  }
}
