import {promisify} from 'node:util'
import zlib from 'node:zlib'

const gunzipAsync = promisify<Buffer, zlib.ZlibOptions, Buffer>(zlib.gunzip)

/** Decompresses a gzip body. Rejects with `ERR_BUFFER_TOO_LARGE` if the result would exceed `maxBytes`. */
export const gunzip = (compressed: Buffer, maxBytes: number): Promise<Buffer> =>
  gunzipAsync(compressed, {maxOutputLength: maxBytes})
