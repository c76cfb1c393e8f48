import { once } from 'node:events'
import { Readable } from 'node:stream'
import { buffer, text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import zlib from 'node:zlib'

const LONG = Array.from({ length: 30_000 }, (_, index) => index * 7919).join()

export const programs = {
  async 'every format round-trips through streams with backpressure'() {
    const results = []
    for (const pair of [
      ['Gzip', 'Unzip'],
      ['DeflateRaw', 'InflateRaw'],
      ['BrotliCompress', 'BrotliDecompress'],
      ['ZstdCompress', 'ZstdDecompress'],
    ]) {
      const [pack, unpack] = pair.map((name) => Reflect.get(zlib, `create${name}`)?.())
      if (pack !== undefined)
        results.push(
          (await text(Readable.from([LONG, 'end']).pipe(pack).pipe(unpack))) === `${LONG}end`,
          pack.bytesWritten,
        )
    }
    return results
  },

  async 'flush and params emit what was written so far'() {
    const stream = zlib.createDeflateRaw()
    const seen: string[] = []
    stream.on('data', (chunk) => seen.push(chunk.toString('hex'))).write('tea tea tea')
    await new Promise<void>((resolve) => stream.flush(zlib.constants.Z_SYNC_FLUSH, resolve))
    seen.push('flushed')
    await new Promise<void>((resolve) => stream.params(0, zlib.constants.Z_DEFAULT_STRATEGY, resolve))
    await once(stream.end('tea tea tea'), 'close')
    return seen
  },

  async 'corrupt, truncated and oversized input fail with their codes'() {
    const packed = zlib.gzipSync(LONG)
    return Promise.all(
      [
        buffer(zlib.createGunzip().end('not gzip')),
        buffer(zlib.createGunzip().end(packed.subarray(0, 50))),
        buffer(zlib.createBrotliDecompress().end('not brotli')),
        promisify(zlib.gunzip)(packed, { maxOutputLength: 10 }),
      ].map((result) => result.catch(({ code, errno }) => [code, errno])),
    )
  },

  async 'a stream destroyed during a write emits no data'() {
    const stream = zlib.createGzip()
    const seen: string[] = []
    stream.on('data', () => seen.push('data')).on('close', () => seen.push('close'))
    await new Promise((resolve) => {
      stream.write(LONG, resolve)
      stream.destroy()
    })
    return seen
  },

  async 'CompressionStream and DecompressionStream round-trip'() {
    const packed = new Response(LONG).body?.pipeThrough(new CompressionStream('gzip'))
    return (await new Response(packed?.pipeThrough(new DecompressionStream('gzip'))).text()) === LONG
  },
}
