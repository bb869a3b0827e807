/** How a field is added to a public record type without breaking programs. */

/**
 * `T`, except that a program which builds the record itself may leave out the fields `Key`. Unlike optional fields they
 * are read without a check for undefined: TypeScript reads a property of a union through the index signature of a member
 * that lacks it. Code that receives such a record from a program must allow for their absence.
 */
export type Omittable<T, Key extends keyof T & string> =
  | T
  | (Omit<T, Key> & { readonly [Each in Key as `${Each}${string}`]: T[Each] });
