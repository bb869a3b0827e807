/** A type helper for adding a field to a public record type without breaking programs that construct the record. */

/**
 * `T`, except that a program which builds the record itself may omit the fields `Key`. Unlike optional fields, these
 * can be read without a check for undefined, because TypeScript reads a property of a union through the index signature
 * of a member that lacks it. Code that receives such a record from a program must allow for missing fields.
 */
export type Omittable<T, Key extends keyof T & string> =
  | T
  | (Omit<T, Key> & { readonly [Each in Key as `${Each}${string}`]: T[Each] });
