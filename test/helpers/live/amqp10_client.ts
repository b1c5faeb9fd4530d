import {on, once} from 'node:events'
import {connect as connectTcp, type Socket} from 'node:net'

const encodeVariable8 = (code: number, content: string) =>
  Buffer.concat([Buffer.from([code, Buffer.byteLength(content)]), Buffer.from(content)])
export const encodeSymbol = (content: string) => encodeVariable8(0xa3, content)
export const encodeBinary = (content: string) => encodeVariable8(0xa0, content)
export const encodeString = (content: string) => encodeVariable8(0xa1, content)
export const encodedNull = Buffer.from([0x40])
const encodeSmallUint = (value: number) => Buffer.from([0x52, value])
export const encodeSmallUlong = (value: number) => Buffer.from([0x53, value])

/** Encodes a frame that contains one list of fields. */
function encodeFrame(type: number, descriptor: number, ...fields: Buffer[]) {
  const list = Buffer.concat(fields)
  const body = Buffer.concat([Buffer.from([0, 0x53, descriptor, 0xc0, list.length + 1, fields.length]), list])
  const header = Buffer.from([0, 0, 0, body.length + 8, 2, type, 0, 0])
  return Buffer.concat([header, body])
}

const encodeProtocolHeader = (protocol: number) =>
  Buffer.concat([Buffer.from('AMQP'), Buffer.from([protocol, 1, 0, 0])])
const [amqpProtocolId, saslProtocolId] = [0, 3]
const [saslInitDescriptor, openDescriptor, beginDescriptor] = [0x41, 0x10, 0x11]

/** Connects with AMQP 1.0 as guest, and begins a session. */
export async function openAmqp10(port: number, containerId: string, vhost?: string): Promise<Socket> {
  const socket = connectTcp(port, '127.0.0.1').on('error', () => {})
  await once(socket, 'connect')
  const send = async (...parts: Buffer[]) => {
    socket.write(Buffer.concat(parts))
    await once(socket, 'data')
  }
  await send(encodeProtocolHeader(saslProtocolId))
  await send(encodeFrame(1, saslInitDescriptor, encodeSymbol('PLAIN'), encodeBinary('\0guest\0guest')))
  await send(
    encodeProtocolHeader(amqpProtocolId),
    encodeFrame(0, openDescriptor, encodeString(containerId), encodeString(vhost ? `vhost:${vhost}` : 'localhost')),
  )
  await send(
    encodeFrame(0, beginDescriptor, encodedNull, encodeSmallUint(1), encodeSmallUint(100), encodeSmallUint(100)),
  )
  return socket
}

const [attachDescriptor, flowDescriptor, transferDescriptor, detachDescriptor, endDescriptor] = [
  0x12, 0x13, 0x14, 0x16, 0x17,
]
const [sourceDescriptor, targetDescriptor, dataDescriptor] = [0x28, 0x29, 0x75]
const [encodedTrue, encodedFalse] = [Buffer.from([0x41]), Buffer.from([0x42])]
export const encodeDescriptor = (descriptor: number) => Buffer.from([0, 0x53, descriptor])
const frameHeaderBytes = 8
export const encodeList = (descriptor: number, ...fields: Buffer[]) =>
  encodeFrame(0, descriptor, ...fields).subarray(frameHeaderBytes)

/**
 * Attaches the first link of a connection from `openAmqp10`, and sends a settled message that has no header section.
 *
 * @param message the text of a data section, or encoded sections
 * @throws Error with the broker's response if it refuses the address
 */
export async function sendAmqp10(socket: Socket, address: string, message: string | Buffer[]): Promise<void> {
  const [handle, isReceiver, settledMode] = [encodeSmallUint(0), encodedFalse, Buffer.from([0x50, 1])]
  const terminuses = [encodeList(sourceDescriptor), encodeList(targetDescriptor, encodeString(address))]
  const link = [encodeString('link'), handle, isReceiver, settledMode, encodedNull, ...terminuses]
  socket.write(encodeFrame(0, attachDescriptor, ...link, encodedNull, encodedNull, encodeSmallUint(0)))
  let response = Buffer.alloc(0)
  const hasFrame = (descriptor: number) => response.includes(encodeDescriptor(descriptor))
  for await (const [chunk] of on(socket, 'data')) {
    response = Buffer.concat([response, chunk])
    if (hasFrame(detachDescriptor) || hasFrame(endDescriptor)) throw new Error(response.toString('latin1'))
    if (hasFrame(flowDescriptor)) break
  }
  const delivery = [handle, encodeSmallUint(1), encodeBinary('tag'), encodeSmallUint(0), encodedTrue]
  const sections = typeof message === 'string' ? [encodeDescriptor(dataDescriptor), encodeBinary(message)] : message
  const frame = Buffer.concat([encodeFrame(0, transferDescriptor, ...delivery), ...sections])
  frame.writeUInt32BE(frame.length)
  socket.write(frame)
}

/** Attaches the first link of a connection from `openAmqp10`, and returns the encoded transfer of one message. */
export async function receiveAmqp10(socket: Socket, address: string): Promise<Buffer> {
  const [zero, one, window] = [encodeSmallUint(0), encodeSmallUint(1), encodeSmallUint(100)]
  const terminuses = [encodeList(sourceDescriptor, encodeString(address)), encodeList(targetDescriptor)]
  const link = [encodeString('link'), zero, encodedTrue, Buffer.from([0x50, 1]), encodedNull, ...terminuses]
  socket.write(encodeFrame(0, attachDescriptor, ...link))
  socket.write(encodeFrame(0, flowDescriptor, encodedNull, window, one, window, zero, encodedNull, one))
  let response = Buffer.alloc(0)
  for await (const [chunk] of on(socket, 'data')) {
    response = Buffer.concat([response, chunk])
    const start = response.indexOf(encodeDescriptor(transferDescriptor)) - frameHeaderBytes
    if (start >= 0 && response.length >= start + response.readUInt32BE(start)) break
  }
  return response.subarray(response.indexOf(encodeDescriptor(transferDescriptor)))
}
