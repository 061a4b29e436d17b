// The types of documents that View.select has cut.

/** The paths in a document. Every path leads into an object with unknown members. Depth ends recursive types. */
export type FieldPath<D, Depth extends unknown[] = []> = Depth["length"] extends 16
  ? never
  : D extends readonly (infer E)[]
    ? FieldPath<E, [...Depth, D]>
    : D extends object
      ? string extends keyof D
        ? string
        : { [K in keyof D & string]: K | `${K}.${FieldPath<D[K], [...Depth, D]>}` }[keyof D & string]
      : never;

/** The paths P that lead through the member K, relative to it. */
type Inside<P, K> = P extends `${K & string}.${infer Rest}` ? Rest : never;

/** A document with only the paths P. */
export type Selected<D, P> = D extends readonly (infer E)[]
  ? Selected<E, P>[]
  : D extends object
    ? string extends keyof D
      ? D
      : { [K in keyof D as K extends P ? K : [Inside<P, K>] extends [never] ? never : K]: K extends P ? D[K] : Selected<D[K], Inside<P, K>> }
    : D;
