/** Where the notices of Bun and of its libraries come from. The names are those in Bun's own notice or Cargo.lock. */

export interface Upstream {
  readonly name: string;
  /** A repository on GitHub. */
  readonly repository: string;
  /** A commit or a release's tag. */
  readonly ref: string;
  /** Of a C file, only the opening comment is taken. */
  readonly files: readonly string[];
  /** The Debian package whose copyright file stands in for a text that was not fetched. */
  readonly debian?: RegExp | undefined;
}

function upstream(
  name: string,
  repository: string,
  ref: string,
  files = ["LICENSE"],
  debian?: RegExp,
): Upstream {
  return { name, repository, ref, files, debian };
}

// deno-fmt-ignore
export const UPSTREAMS: readonly Upstream[] = [
  upstream("Bun", "oven-sh/bun", "a7733435cf40429e3b35c36072769df2052b80f1", ["LICENSE.md"]),
  upstream("JavaScriptCore", "oven-sh/WebKit", "d6375c72affe0f70222cdcb45012b10f0bf3a9d5", [
    "Source/JavaScriptCore/COPYING.LIB", "Source/JavaScriptCore/runtime/JSObject.h", "Source/WebCore/LICENSE-APPLE",
  ]),
  upstream("boringssl", "oven-sh/boringssl", "fe703e9faa3bfd22b04eb192066856557b7e015c"),
  upstream("esbuild", "evanw/esbuild", "v0.28.2", ["LICENSE.md"]),
  upstream("highway", "google/highway", "1.4.0", ["LICENSE"], /^libhwy\d/),
  upstream("libarchive", "libarchive/libarchive", "27cbc7827172698143e440801fc0ba39ccb4f1f5", ["COPYING"], /^libarchive\d/),
  upstream("libbase64", "aklomp/base64", "v0.5.2"),
  upstream("libdeflate", "ebiggers/libdeflate", "v1.25", ["COPYING"], /^libdeflate\d/),
  upstream("libjpeg-turbo", "libjpeg-turbo/libjpeg-turbo", "3.2.0", ["LICENSE.md", "README.ijg"], /^libjpeg\d*-turbo\d*$/),
  upstream("libspng", "randy408/libspng", "v0.7.4", ["LICENSE"], /^libspng\d/),
  upstream("libwebp", "webmproject/libwebp", "v1.6.0", ["COPYING", "PATENTS"], /^libwebp\d/),
  upstream("lol-html", "cloudflare/lol-html", "v2.7.2"),
  upstream("ls-hpack", "litespeedtech/ls-hpack", "v2.3.4", ["LICENSE", "deps/xxhash/xxhash.c"]),
  upstream("ls-qpack", "litespeedtech/ls-qpack", "v2.6.5"),
  upstream("lsquic", "litespeedtech/lsquic", "v4.9.3", ["LICENSE", "LICENSE.chrome"]),
  upstream("mimalloc", "oven-sh/mimalloc", "1beadf9651a7bfdec6b5367c380ecc3fe1c40d1a", ["LICENSE"], /^libmimalloc\d/),
  upstream("picohttp", "h2o/picohttpparser", "f8326098f63eefabfa2b6ec595d90e9ed5ed958a", ["picohttpparser.c"]),
  upstream("rust-argon2", "sru-systems/rust-argon2", "ed81866f163f0c7026aa6fd8388adf37242eb32a", ["LICENSE-MIT", "LICENSE-APACHE"]),
  upstream("Tigerbeetle's IO code", "tigerbeetle/tigerbeetle", "532c8b70b9142c17e07737ab6d3da68d7500cbca"),
  upstream("tinycc", "oven-sh/tinycc", "29985a3b59898861442fa3b43f663fc1af2591d7", ["libtcc.c", "COPYING"], /^tcc$/),
  upstream("uSockets", "uNetworking/uSockets", "v0.8.8", ["src/libusockets.h", "LICENSE"]),
  upstream("uWebsockets", "uNetworking/uWebSockets", "v20.79.0", ["src/App.h", "LICENSE"]),
  upstream("zlib-ng", "zlib-ng/zlib-ng", "2.2.2", ["LICENSE.md"]),
  upstream("zstd", "facebook/zstd", "v1.5.6", ["LICENSE"], /^libzstd\d/),
];

/** The libraries that Node.js has too, each with its name in the licence file of Node.js. */
export const SHARED_WITH_NODE: Readonly<Record<string, string>> = {
  "brotli": "brotli",
  "c-ares": "c-ares",
  "HdrHistogram_c": "HdrHistogram",
  "libicu": "ICU",
  "libuv": "libuv",
  "llhttp": "llhttp",
  "simdutf": "simdutf",
};

/** The npm packages that Bun's notice names. */
export const POLYFILLS: readonly string[] = [
  "acorn",
  "acorn-walk",
  "assert",
  "browserify-zlib",
  "buffer",
  "constants-browserify",
  "crypto-browserify",
  "domain-browser",
  "events",
  "https-browserify",
  "os-browserify",
  "path-browserify",
  "process",
  "punycode",
  "querystring-es3",
  "stream-browserify",
  "stream-http",
  "string_decoder",
  "timers-browserify",
  "tty-browserify",
  "url",
  "util",
  "vm-browserify",
];

export const CRATES = "the Rust crates in Bun's Cargo.lock";
