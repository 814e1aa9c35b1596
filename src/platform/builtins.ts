/** Loads slow built-in modules on first use. Each can take milliseconds, and most commands need none. */

export const nodeChildProcess = () => process.getBuiltinModule("node:child_process");
export const nodeCrypto = () => process.getBuiltinModule("node:crypto");
export const nodeHttp = () => process.getBuiltinModule("node:http");
export const nodeOs = () => process.getBuiltinModule("node:os");
export const nodeStream = () => process.getBuiltinModule("node:stream");
export const nodeUrl = () => process.getBuiltinModule("node:url");
export const nodeUtil = () => process.getBuiltinModule("node:util");
export const nodeWorkerThreads = () => process.getBuiltinModule("node:worker_threads");
export const nodeZlib = () => process.getBuiltinModule("node:zlib");
