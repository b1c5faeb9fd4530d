const long = (bytes: number) => 'x'.repeat(bytes)
const withProperties = (json: string) => `"properties":{${json}}`
const withHeaders = (json: string) => withProperties(`"headers":{${json}}`)

/** Creates a line of a backup of the queue `q`. `fields` is JSON, and overrides the defaults. */
export const toBackupLine = (fields = '"redelivered":false'): string =>
  `{"queue":"q","exchange":"","routing_key":"q","payload":"m","payload_encoding":"string",${fields}}\n`

/** Fields that a broker refuses or alters, each with a part of rmqctl's reason. */
export const invalidFields: [fields: string, reason: string][] = [
  [withProperties('"priority":"5"'), 'the priority "5", which must be an integer from 0 to 255, without quotes'],
  [withProperties('"priority":256'), 'the priority 256'],
  [withProperties('"priority":-1'), 'the priority -1'],
  [withProperties('"priority":5.0'), 'the priority 5.0'],
  [withProperties('"priority":null'), 'the priority null'],
  [withProperties('"delivery_mode":true'), 'the delivery_mode true'],
  [withProperties('"timestamp":1.5'), 'the timestamp 1.5'],
  [withProperties('"timestamp":18446744073709551616'), 'the timestamp 18446744073709551616'],
  [withProperties('"expiration":60000'), 'the expiration 60000, which must be a string'],
  [withProperties('"expiration":""'), 'the expiration "", which must be milliseconds'],
  [withProperties('"expiration":"-1"'), 'the expiration "-1"'],
  [withProperties('"expiration":"315360000001"'), 'the expiration "315360000001"'],
  [withProperties('"message_id":7'), 'the message_id 7, which must be a string'],
  [withProperties(`"type":"${'é'.repeat(128)}"`), 'a property type of over 255 bytes'],
  [withProperties('"Priority":5'), "the unknown property 'Priority'"],
  [withProperties('"user_id":"signer"'), "the user_id 'signer'"],
  [withProperties('"headers":null'), 'headers that are not an object'],
  [withProperties('"headers":"a"'), 'headers that are not an object'],
  [withHeaders(`"a":[{"${long(256)}":1}]`), 'a header name of over 255 bytes'],
  [withHeaders('"a":[9223372036854775808]'), "a number in the header 'a'"],
  [withHeaders('"a":1e400'), "a number in the header 'a'"],
  [withHeaders(`"a":${'['.repeat(101)}${']'.repeat(101)}`), 'invalid headers: the headers are nested'],
  [withHeaders('"CC":"q"'), 'a CC header that is not an array'],
  [withHeaders('"BCC":{}'), 'a BCC header that is not an array'],
  [withHeaders('"\\ud800":1'), 'text with half of a Unicode surrogate pair'],
  ['"payload":"\\ud800"', 'text with half of a Unicode surrogate pair'],
  ['"properties":"a"', 'properties that are not an object'],
  ['"routing_key":5', 'a field routing_key that is not a string'],
  ['"queue":["q"]', 'a field queue that is not a string'],
  ['"payload_encoding":"hex"', 'the payload_encoding "hex"'],
  ['"payload_encoding":"base64","payload":"YQ"', 'a payload that is not Base64'],
  ['"payload_encoding":"base64","payload":"-_-_"', 'a payload that is not Base64'],
]

/** The extremes that every broker accepts. */
export const validFields: string[] = [
  '"properties":[]',
  withProperties('"priority":255,"delivery_mode":1,"timestamp":18446744073709551615'),
  withProperties('"priority":0,"timestamp":-1,"user_id":"guest"'),
  withProperties(`"expiration":"315360000000","message_id":"${long(255)}"`),
  withProperties('"expiration":"+060000","headers":[]'),
  withHeaders(`"${long(255)}":"${long(256)}","a":[9223372036854775807,-9223372036854775808,1.0,"😀"],"CC":[]`),
  '"payload_encoding":"base64","payload":"YW Jj\\nYQ=="',
]

/** A field that a broker refuses only before 3.13. */
export const otherDeliveryMode: string = withProperties('"delivery_mode":0')

/** Fields that a broker refuses only from 4.3.9 and 4.4.2 on. */
export const longKeyFields: string[] = [
  `"routing_key":"${long(256)}"`,
  withHeaders(`"CC":${JSON.stringify(Array.from({length: 82}, () => long(200)))}`),
]
