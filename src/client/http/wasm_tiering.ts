import {cachedDataVersionTag, setFlagsFromString} from 'node:v8'

/**
 * The value of `--wasm-tiering-budget` that postpones optimisation. V8 optimises a WebAssembly function after it has run
 * about this many bytes of code. The flag is a 32-bit integer.
 */
const maxBudget = 2_000_000_000

/**
 * The default values of `--wasm-tiering-budget` in Node.js 22 to 26, and in Node.js 20. V8 cannot report the value of a
 * flag.
 */
const defaultBudgets = [13_000_000, 1_800_000]

const setBudget = (budget: number) => setFlagsFromString(`--wasm-tiering-budget=${budget}`)

/**
 * Calls a synchronous function, and makes V8 postpone the optimisation of any WebAssembly that it compiles. By default,
 * V8 starts to optimise undici's HTTP parser within the first few responses. That takes longer than most commands, and
 * the process cannot exit before it has finished.
 *
 * The flag is restored at once: V8 rejects cached code that was compiled with other flags, including that of Node.js's
 * own modules.
 *
 * @see https://v8.dev/blog/wasm-dynamic-tiering
 */
export function withDelayedWasmTiering(compile: () => void): void {
  const versionTag = cachedDataVersionTag()
  setBudget(maxBudget)
  try {
    compile()
  } finally {
    for (const budget of defaultBudgets) {
      setBudget(budget)
      if (cachedDataVersionTag() === versionTag) break
    }
  }
}
