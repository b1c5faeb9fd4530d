import {promisify} from 'node:util'
import zlib from 'node:zlib'

const gunzipAll = promisify<Buffer, zlib.ZlibOptions, Buffer>(zlib.gunzip)

/** Fails with ERR_BUFFER_TOO_LARGE when the result would be larger than the limit. */
export const gunzip = (compressed: Buffer, maxBytes: number): Promise<Buffer> =>
  gunzipAll(compressed, {maxOutputLength: maxBytes})
