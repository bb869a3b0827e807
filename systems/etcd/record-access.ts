/** Converts between a record and the list of its field values, using generated code for each type of record. */

export type Values = { [field: string]: unknown };

export type RecordAccess = {
  readonly recordOf: (values: readonly unknown[]) => Values;
  readonly valuesOf: (record: Values) => unknown[];
};

/**
 * Generates the converters for records with these fields, in this order. Generated code is faster than a loop over the
 * names, which would need a hash lookup for each property.
 */
export function accessOf(names: readonly string[]): RecordAccess {
  const keys = names.map((name) => JSON.stringify(name));
  const source = `return {
    recordOf: (values) => ({ ${keys.map((key, i) => `${key}: values[${i}]`).join()} }),
    valuesOf: (record) => [${keys.map((key) => `record[${key}]`).join()}],
  };`;
  try {
    return new Function(source)();
  } catch (error) {
    // Fall back to loops if the process forbids code generation from strings.
    if (!(error instanceof EvalError)) throw error;
    return {
      recordOf: (values) => Object.fromEntries(names.map((name, i) => [name, values[i]])),
      valuesOf: (record) => names.map((name) => record[name]),
    };
  }
}
