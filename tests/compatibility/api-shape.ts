/** The public API as plain data, without source paths, comments, parameter names or private members. */

/**
 * A string is a primitive, a literal, a type parameter (after "'"), or a type that can only be compared as text
 * (after "~"), such as a conditional type.
 */
export type Shape = string | Reference | Builtin | Union | Intersection | Tuple | Members;

/** A type of the package: a key of `Api.types`. Its name is not compared, only its structure. */
export type Reference = { readonly ref: string; readonly args?: readonly Shape[] };
/** A type of the standard library or of a dependency, compared by name. */
export type Builtin = { readonly lib: string; readonly args?: readonly Shape[] };
export type Union = { readonly or: readonly Shape[] };
export type Intersection = { readonly and: readonly Shape[] };
export type Tuple = { readonly tuple: Parameters; readonly isReadonly?: true };

/** The first `min` are required. `rest` is the type of a rest parameter. */
export type Parameters = { readonly of: readonly Shape[]; readonly min: number; readonly rest?: Shape };

export type Signature = Parameters & { readonly returns: Shape; readonly generic?: readonly TypeParameter[] };

export type TypeParameter = { readonly name: string; readonly bound?: Shape; readonly hasDefault?: true };

export type Members = {
  /** The key of an optional property ends in "?". The key of an index signature is "[string]" or the like. */
  readonly props?: { readonly [key: string]: Shape };
  readonly call?: readonly Signature[];
  readonly new?: readonly Signature[];
  /** An instance of a class with private members, which a program cannot write as a literal. */
  readonly isNominal?: true;
};

export type Definition = { readonly is: Shape; readonly generic?: readonly TypeParameter[] };

export type Api = {
  /** The keys are "<entry point> <name>". A class is both a value and a type. */
  readonly values: { readonly [key: string]: Shape };
  readonly exportedTypes: { readonly [key: string]: Definition };
  readonly types: { readonly [name: string]: Definition };
};
