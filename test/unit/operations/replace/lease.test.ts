import {beforeEach, describe, expect, it, vi} from 'vitest'
import {HttpClient} from '../../../../src/client/http/client.ts'
import {LeaseLostError} from '../../../../src/operations/replace/errors.ts'
import {Lease, waitForLeaseRelease} from '../../../../src/operations/replace/lease.ts'
import {useFakeClock} from '../../../helpers/clock.ts'
import {FakeBroker, type FakeQueue} from '../../../helpers/fake_broker.ts'
import {origin} from '../../../helpers/management.ts'
import {mockNetwork} from '../../../helpers/network.ts'
import {createSettings} from '../../../helpers/settings.ts'

mockNetwork()

let broker: FakeBroker
let client: HttpClient
beforeEach(() => {
  useFakeClock()
  broker = new FakeBroker()
  client = HttpClient.connect(createSettings(origin))
  return () => client.close()
})

const leaseRef = {vhost: '/', name: 'lease'}
const [renewal, deletion] = ['PUT /queues/lease', 'DELETE /queues/lease']

/** Lets time pass without timers, as on a machine that is suspended. */
const suspend = (ms: number) => vi.setSystemTime(Date.now() + ms)

/** @param otherOwner the run that has written the journal last, if it is not this one */
async function takeLease(otherOwner?: number): Promise<Lease> {
  const lease: Lease = (await Lease.acquire(client, leaseRef, async () => otherOwner ?? lease.owner)) as Lease
  return lease
}

/** Never responds to the next renewal, and lets its timeout expire. */
function ignoreNextRenewal(): void {
  let isIgnored = false
  broker.on(/^PUT \/queues\/lease$/, () => {
    if (isIgnored) return undefined
    isIgnored = true
    vi.advanceTimersByTime(2000)
    return new Promise(() => {})
  })
}

describe('a lease', () => {
  it('is a queue that expires, which only its owner can declare again', async () => {
    const lease = await takeLease()
    expect(broker.queues.get('lease')?.arguments).toMatchObject({'x-expires': 5000, 'x-max-length': lease.owner})
  })

  it('is renewed before it expires, and deleted once when it is released', async () => {
    const lease = await takeLease()
    vi.advanceTimersByTime(1250)
    await lease.release()
    vi.advanceTimersByTime(60_000)
    await lease.release()
    expect(broker.writes).toEqual([renewal, renewal, deletion])
  })

  it('is trusted without a request until it may have expired', async () => {
    const lease = await takeLease(0)
    suspend(5000)
    await lease.assertHeld()
    expect(broker.writes).toEqual([renewal])
  })

  it('is renewed after a suspension if nobody has taken over', async () => {
    const lease = await takeLease()
    suspend(5001)
    await lease.assertHeld()
    expect(broker.writes).toEqual([renewal, renewal])
  })

  it('is lost if another run has written the journal during a suspension, so that no change is sent', async () => {
    const lease = await takeLease(0)
    suspend(5001)
    await expect(client.withGuard(lease.assertHeld).delete('/queues/%2F/orders')).rejects.toThrow(LeaseLostError)
    expect(broker.writes).toEqual([renewal, renewal])
  })

  it('is lost if another run has the queue, which then is not deleted', async () => {
    const lease = await takeLease()
    broker.on(/^PUT /, () => [
      400,
      {error: 'bad_request', reason: "inequivalent arg 'x-max-length' for queue 'lease' in vhost '/'"},
    ])
    suspend(5001)
    await expect(lease.assertHeld()).rejects.toThrow(LeaseLostError)
    await lease.release()
    expect(broker.writes).not.toContain(deletion)
  })

  it('is renewed again if the broker does not respond', async () => {
    const lease = await takeLease()
    ignoreNextRenewal()
    suspend(5001)
    await lease.assertHeld()
    expect(broker.writes).toEqual([renewal, renewal, renewal])
  })

  it('is not trusted if its renewal fails', async () => {
    const lease = await takeLease()
    broker.on(/^PUT /, () => [503])
    suspend(5001)
    await expect(lease.assertHeld()).rejects.toMatchObject({exit: 'unavailable'})
  })
})

describe('the lease of another run', () => {
  it('is awaited until it expires', async () => {
    const expiry = Date.now() + 5000
    broker.addQueue('lease')
    broker.on(/^GET /, () => {
      if (Date.now() >= expiry) broker.queues.clear()
    })
    await waitForLeaseRelease(client, leaseRef)
    expect(Date.now()).toBe(expiry)
  })

  it('causes exit code 75 if that run keeps renewing it', async () => {
    broker.addQueue('lease')
    await expect(waitForLeaseRelease(client, leaseRef)).rejects.toMatchObject({exit: 'temporary'})
  })
})

describe('a lease whose node is down', () => {
  function stopNode() {
    ;(broker.queues.get('lease') as FakeQueue).overrides = {state: 'down'}
    broker.on(/^PUT \/queues\/lease$/, () => [400, {error: 'bad_request', reason: "home node 'rabbit@two' is down"}])
  }

  it('is moved to a running node by its holder', async () => {
    const lease = await takeLease()
    stopNode()
    suspend(5001)
    await lease.assertHeld()
    expect(broker.queues.get('lease-1')?.arguments).toMatchObject({'x-max-length': lease.owner})
  })

  it('is moved although the broker does not respond to the renewal', async () => {
    const lease = await takeLease()
    ignoreNextRenewal()
    stopNode()
    suspend(5001)
    await lease.assertHeld()
    expect(broker.writes).toEqual([renewal, renewal, 'PUT /queues/lease-1'])
  })

  it('is taken over by another run, but only after the holder must have noticed', async () => {
    broker.addQueue('lease')
    stopNode()
    const startedAt = Date.now()
    await waitForLeaseRelease(client, leaseRef)
    expect(Date.now() - startedAt).toBeGreaterThan(5000)
    const lease = await takeLease()
    expect(broker.queues.get('lease-1')?.arguments).toMatchObject({'x-max-length': lease.owner})
  })

  it('is not taken over if its holder has moved it', async () => {
    broker.addQueue('lease')
    stopNode()
    broker.addQueue('lease-1')
    await expect(waitForLeaseRelease(client, leaseRef)).rejects.toMatchObject({exit: 'temporary'})
  })

  it('is not acquired under its first name when the node is back, while another run holds the second', async () => {
    broker.addQueue('lease-1')
    expect(await takeLease()).toBeUndefined()
    expect([...broker.queues.keys()]).toEqual(['lease-1'])
  })
})

describe('a lease that another run holds', () => {
  const refuseOnce = () =>
    broker.once(/^PUT /, () => [
      400,
      {error: 'bad_request', reason: "inequivalent arg 'x-max-length' for queue 'lease' in vhost '/'"},
    ])

  it('is not acquired', async () => {
    refuseOnce()
    expect(await takeLease()).toBeUndefined()
  })

  it('is lost if that run has moved it during a suspension', async () => {
    const lease = await takeLease()
    broker.addQueue('lease-1')
    suspend(5001)
    await expect(lease.assertHeld()).rejects.toThrow(LeaseLostError)
  })

  it('stays lost after that run has released it', async () => {
    const lease = await takeLease()
    refuseOnce()
    suspend(5001)
    await expect(lease.assertHeld()).rejects.toThrow(LeaseLostError)
    vi.advanceTimersByTime(1250)
    await lease.release()
    expect(broker.writes).toEqual([renewal, renewal])
  })
})
