import {setImmediate} from 'node:timers/promises'

import {describe, expect, it} from 'vitest'

import {awaitAll, awaitInOrder, concurrency, consumeConcurrently, Mutex} from '../../../src/lib/parallel.ts'

describe('concurrent writes', () => {
  it('inParallel starts nothing after an error, and rejects when nothing is in flight', async () => {
    const items = Array.from({length: 40}, (_, index) => index)
    const done: number[] = []
    const write = async (item: number) => {
      if (item === 0) throw new Error('refused')
      await setImmediate()
      done.push(item)
    }
    await expect(consumeConcurrently(items, write)).rejects.toThrow('refused')
    expect({done: done.length, left: items.length}).toEqual({done: concurrency - 1, left: 40 - concurrency})
  })

  it('awaitAll rejects with the earliest error, after the other writes', async () => {
    let isDone = false
    const slow = setImmediate().then(() => {
      isDone = true
      throw new Error('later')
    })
    await expect(awaitAll([slow, Promise.reject(new Error('earlier'))])).rejects.toThrow('earlier')
    expect(isDone).toBe(true)
  })
})

it('awaitInOrder rejects with the error of the first read in the list, even if another fails sooner', async () => {
  const slow = setImmediate().then(() => Promise.reject(new Error('first')))
  await expect(awaitInOrder([undefined, slow, Promise.reject(new Error('second'))])).rejects.toThrow('first')
  expect(await awaitInOrder([setImmediate(1), false])).toEqual([1, false])
})

it('a mutex is released if its task throws synchronously', async () => {
  const mutex = new Mutex()
  const fail = () => {
    throw new Error('refused')
  }
  await expect(mutex.run(fail)).rejects.toThrow('refused')
  expect(await mutex.run(async () => 'next')).toBe('next')
})
