/** Options of Node.js that save processor time in a process that runs many tests. They change no behaviour. */
export const v8Options = [
  // The tests allocate many short-lived objects, for which V8's default would collect garbage too often.
  '--max-semi-space-size=64',
  // Little code runs often enough to repay the time that the compiler spends on inlining.
  '--no-turbo-inlining',
]
