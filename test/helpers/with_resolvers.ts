type Executor = ConstructorParameters<typeof Promise<unknown>>[0]

function withResolvers() {
  let resolvers: {resolve: Parameters<Executor>[0]; reject: Parameters<Executor>[1]} | undefined
  const promise = new Promise((resolve, reject) => {
    resolvers = {resolve, reject}
  })
  return {promise, ...resolvers}
}

// nock 15 calls `Promise.withResolvers`, which Node.js has only from version 22 on.
if (!('withResolvers' in Promise)) Object.assign(Promise, {withResolvers})
