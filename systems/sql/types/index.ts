/** Exports the SQL types and their values to the rest of the SQL layer. */
export { textOfWire } from "./binary.ts";
export { castOf, commonType, isStableCast } from "./casts.ts";
export { Decimal } from "./decimal.ts";
export { enumNameOf, enumTypeOf, hasLabels, withAnyLabel } from "./enums.ts";
export { constantOf, fitterOf, formatType, typeOfName } from "./modifiers.ts";
export { ALL_TYPES, arrayOf, requireComparable, sizeOfValue, TYPES, typeByName, typeByOid } from "./registry.ts";
export { type Interval, isSameType, type Jsonb, type SqlType, unchanged, type Value } from "./type.ts";
