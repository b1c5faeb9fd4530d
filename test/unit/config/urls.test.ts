import {describe, expect, it} from 'vitest'
import {createFlagLayer} from '../../../src/config/layers.ts'
import {parseUrl} from '../../../src/config/urls.ts'
import {UsageError} from '../../../src/lib/errors.ts'

const read = (text: string) => parseUrl(text, createFlagLayer({url: [text]}))

describe('a URL', () => {
  const good: Array<[string, string, string?, string?]> = [
    ['http://mq', 'http://mq/'],
    ['http://mq:15672/', 'http://mq:15672/'],
    ['http://mq:15672/api', 'http://mq:15672/'],
    ['http://mq:15672/api/', 'http://mq:15672/'],
    ['HTTPS://MQ:15671/rabbit', 'https://mq:15671/rabbit'],
    ['https://mq/rabbit/', 'https://mq/rabbit'],
    ['https://mq/rabbit/api//', 'https://mq/rabbit'],
    ['https://mq/apis', 'https://mq/apis'],
    ['http://[::1]:15672', 'http://[::1]:15672/'],
    ['http://alice@mq', 'http://mq/', 'alice'],
    ['http://alice:s3cret@mq/api', 'http://mq/', 'alice', 's3cret'],
    ['http://%C3%A9%2F:a%40b%3Ac@mq', 'http://mq/', 'é/', 'a@b:c'],
    ['http://a+b:c+d@mq', 'http://mq/', 'a+b', 'c+d'],
  ]
  for (const [text, url, username, password] of good) {
    it(`reads ${text}`, () => {
      const address = read(text)
      expect(address.url.href).toBe(url)
      expect(address).toEqual({url: address.url, ...(username && {username}), ...(password && {password})})
    })
  }

  it.each([
    ['amqps://alice:s3cret@mq.example/orders', 'url=https://mq.example username=alice vhost=orders'],
    ['amqps://a%40b:s3/c@ret@mq.example:5671/%2F?heartbeat=5', 'url=https://mq.example username=a@b vhost=/'],
    ['amqps://alice:s3cret@mq.example/a%20%24b', "url=https://mq.example username=alice 'vhost=a $b'"],
    ['amqp://mq:5672', 'url=http://mq:15672'],
    ['amqp://alice:s3cret', 'url=http://HOST:15672'],
  ])('refuses %s with the command that saves a profile instead', (text, settings) => {
    expect(() => read(text)).toThrow(`: rmqctl config add NAME ${settings} --prompt password`)
    expect(() => read(text)).not.toThrow(/s3|ret/)
  })

  const bad: Array<[string, RegExp]> = [
    ['', /must begin with http/],
    ['http://a:15672,http://alice:s3cret@b:15672', /must be a single URL: repeat/],
    ['mq:15672', /URL mq:15672 in --url must begin/],
    ['alice:s3cret@mq:15672', /URL mq:15672 in --url must begin/],
    ['ftp://alice:s3cret@mq', /URL ftp:\/\/mq in --url must begin/],
    ['http://', /malformed/],
    ['http://alice:s3cret@mq:port', /URL http:\/\/mq:port in --url is malformed/],
    ['http://alice:s3cret/x@mq', /URL http:\/\/mq in --url is malformed/],
    ['http://alice:12/s3cret@mq', /URL http:\/\/mq in --url has an @ in its path/],
    ['http://alice:12#s3cret@mq', /URL http:\/\/mq in --url must not have a query/],
    ['http://alice:12?s3cret@mq', /must not have a query/],
    ['http://alice:%ZZs3cret@mq', /cannot be decoded/],
    ['http://alice:s3cret%FF@mq', /cannot be decoded/],
    ['http://mq/?a=1', /query or a fragment/],
    ['http://mq/#/queues', /query or a fragment/],
    ['http://mq1,http://mq2', /single URL/],
  ]
  for (const [text, message] of bad) {
    it(`refuses ${JSON.stringify(text)} without printing its user and password`, () => {
      expect(() => read(text)).toThrow(UsageError)
      expect(() => read(text)).toThrow(message)
      expect(() => read(text)).not.toThrow(/s3cret|alice/)
    })
  }
})
