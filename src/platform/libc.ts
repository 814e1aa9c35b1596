/**
 * Calls C library functions that `node:*` lacks. They take integers and buffers, and return an `int`.
 */

export type IntFunction = (...args: number[]) => number;

type Parameter = "int" | "buffer";
type Argument = number | ArrayBufferView | null;
type NativeFunction = (...args: Argument[]) => number;

interface Loader {
  dlopen(library: string, symbols: object): { symbols?: Record<string, NativeFunction> };
}

/** `FFIType.int32_t` and `FFIType.ptr` of `bun:ffi`. */
const BUN_TYPES = { int: 5, buffer: 12 };
const DENO_TYPES = { int: "i32", buffer: "buffer" };

/** Whether this is a Linux kernel. Runtimes built for Android report a platform of their own. */
export const IS_LINUX = process.platform === "linux" || process.platform === "android";
export const IS_MACOS = process.platform === "darwin";

/**
 * The C library's names, most likely first. Bun looks for a name that it cannot load in the current
 * directory, so names that cannot exist on this platform are not tried.
 */
function libraryNames(): string[] {
  if (IS_MACOS) return ["/usr/lib/libSystem.B.dylib"];
  if (!IS_LINUX) return [];
  if (process.platform === "android") return ["libc.so"];
  const arch = process.arch === "x64" ? "x86_64" : "aarch64";
  return ["libc.so.6", `libc.musl-${arch}.so.1`, "libc.so"];
}

/** Returns null if the function cannot be loaded: under Node, with an unknown libc, or without permission. */
export function libcFunction(name: string, arity: number): IntFunction | null {
  return load(name, Array(arity).fill("int"));
}

/** A function that is loaded by its first call. Its calls return null if it cannot be loaded. */
export function lazyLibcFunction(
  name: string,
  parameters: readonly Parameter[],
): (...args: Argument[]) => number | null {
  let loaded: NativeFunction | null | undefined;
  return (...args) => {
    if (loaded === undefined) loaded = load(name, parameters);
    return loaded === null ? null : loaded(...args);
  };
}

function load(name: string, parameters: readonly Parameter[]): NativeFunction | null {
  const { Deno } = globalThis as unknown as { Deno?: Loader };
  const signature = Deno
    ? { parameters: parameters.map((type) => DENO_TYPES[type]), result: DENO_TYPES.int }
    : { args: parameters.map((type) => BUN_TYPES[type]), returns: BUN_TYPES.int };
  for (const library of libraryNames()) {
    try {
      const found = (Deno ?? bunFfi()).dlopen(library, { [name]: signature }).symbols?.[name];
      if (found !== undefined) return found;
    } catch {
      // Try the next name.
    }
  }
  return null;
}

/** Prefers `Bun.FFI`, on which `bun:ffi` is built, because the module takes four times as long to load. */
function bunFfi(): Loader {
  const { Bun } = globalThis as { Bun?: { FFI?: Loader } };
  if (typeof Bun?.FFI?.dlopen === "function") return Bun.FFI;
  return (process.getBuiltinModule as unknown as (name: string) => Loader)("bun:ffi");
}
