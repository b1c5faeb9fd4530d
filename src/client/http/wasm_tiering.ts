import {setFlagsFromString} from 'node:v8'

/** V8 optimises a function after running about this many bytes of its code. The flag is a 32-bit integer. */
const maxBudget = 2_000_000_000

/** V8 cannot report a flag's value. */
const defaultBudget = 13_000_000

const setBudget = (budget: number) => setFlagsFromString(`--wasm-tiering-budget=${budget}`)

/**
 * Calls a synchronous function, and makes V8 postpone the optimisation of any WebAssembly that the function compiles.
 * By default, V8 starts to optimise undici's HTTP parser within the first few responses. That takes longer than most
 * commands, and the process cannot exit before it has finished.
 *
 * This sets `--wasm-tiering-budget`, and restores it as soon as `compile` returns: V8 rejects cached code that was
 * compiled with other flags, including that of Node.js's own modules.
 *
 * @see https://v8.dev/blog/wasm-dynamic-tiering
 */
export function withDelayedWasmTiering(compile: () => void): void {
  setBudget(maxBudget)
  try {
    compile()
  } finally {
    setBudget(defaultBudget)
  }
}
