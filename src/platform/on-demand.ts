/** Values that are computed when they are first needed. A computation that throws is repeated the next time. */

export function once<T>(compute: () => T): () => T {
  let computed: { readonly value: T } | undefined;
  return () => (computed ??= { value: compute() }).value;
}

export type Fields<T> = { readonly [K in keyof T]-?: () => T[K] };

/** An object that reads like plain data, and computes each field at most once. */
export function onDemand<T extends object>(fields: Fields<T>): T {
  const object = {};
  for (const [name, compute] of Object.entries<() => unknown>(fields)) {
    Object.defineProperty(object, name, { get: once(compute), enumerable: true });
  }
  return object as T;
}
