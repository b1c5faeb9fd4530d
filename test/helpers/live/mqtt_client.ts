const encodeString = (content: string) =>
  Buffer.concat([Buffer.from([0, Buffer.byteLength(content)]), Buffer.from(content)])

/** Encodes an MQTT 3.1.1 CONNECT packet with a clean session, user name and password. */
export function encodeMqttConnect(clientId: string) {
  const body = Buffer.concat([
    encodeString('MQTT'),
    Buffer.from([4, 0xc2, 0, 60]),
    ...[clientId, 'guest', 'guest'].map(encodeString),
  ])
  return Buffer.concat([Buffer.from([0x10, body.length]), body])
}
