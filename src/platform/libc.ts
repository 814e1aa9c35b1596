/** Functions of the C library that neither runtime has in `node:*`, where they take and give `int`s alone. */

export type IntFunction = (...args: number[]) => number;

interface Loader {
  dlopen(library: string, symbols: object): { symbols?: Record<string, IntFunction> };
}

/** `FFIType.int32_t` of `bun:ffi`. */
const INT = 5;

/** Null where the runtime can't be lent it: another system, another libc, no permission. */
export function libcFunction(name: string, arity: number): IntFunction | null {
  const { Deno } = globalThis as unknown as { Deno?: Loader };
  const signature = Deno
    ? { parameters: Array(arity).fill("i32"), result: "i32" }
    : { args: Array(arity).fill(INT), returns: INT };
  const arch = process.arch === "x64" ? "x86_64" : "aarch64";
  for (const library of ["libc.so.6", `libc.musl-${arch}.so.1`]) {
    try {
      const found = (Deno ?? bunFfi()).dlopen(library, { [name]: signature }).symbols?.[name];
      if (found !== undefined) return found;
    } catch {
      // The next, then.
    }
  }
  return null;
}

/** What `bun:ffi` is made of, where it can be had: the module itself takes four times as long to load. */
function bunFfi(): Loader {
  const { Bun } = globalThis as { Bun?: { FFI?: Loader } };
  if (typeof Bun?.FFI?.dlopen === "function") return Bun.FFI;
  return (process.getBuiltinModule as unknown as (name: string) => Loader)("bun:ffi");
}
