import http from 'node:http'
import { Readable } from 'node:stream'
import { buffer, text } from 'node:stream/consumers'
import zlib from 'node:zlib'
import { serving } from '../web.ts'

function upload(send: (url: string) => Promise<Response>): Promise<string> {
  const server = http.createServer(async (request, response) => {
    const body = await buffer(request)
    const { 'content-type': type, 'content-length': length } = request.headers
    response.end(`${type} ${Number(length) === body.length} ${String(body)}`)
  })
  return serving(server, async (url) => (await (await send(url)).text()).replace(/undici-\d{12}/g, 'boundary'))
}

function form(): FormData {
  const data = new FormData()
  data.append('a "name"\n', 'two\nlïnes')
  data.append('blob', new Blob(['bytes']))
  data.append('file', new File(['con', 'tent'], 'a"b.txt', { type: 'text/plain' }))
  return data
}

export const programs = {
  'a FormData upload': () => upload((url) => fetch(url, { method: 'POST', body: form() })),

  'FormData in a cloned Request': () =>
    upload((url) => fetch(new Request(url, { method: 'PUT', body: form() }).clone())),

  async 'FormData through a Response'() {
    const response = new Response(form())
    const file = (await response.formData()).get('file') as File
    return [
      response.constructor === Response,
      file instanceof File,
      await file.text(),
      Math.abs(file.lastModified - Date.now()) < 20_000,
    ]
  },

  async 'Blob and File'() {
    const file = new File(['a', new Blob(['b'])], 'name', { type: 'text/x' })
    return [
      await upload((url) => fetch(url, { method: 'POST', body: file })),
      Math.abs(file.lastModified - Date.now()) < 20_000,
      new File([], 'old', { lastModified: 5 }).lastModified,
      await text(new Blob([]).stream()),
      (await text(new Blob(['abc'.repeat(50_000), 'd']).stream())) === `${'abc'.repeat(50_000)}d`,
    ]
  },

  'a streamed upload': () =>
    upload((url) =>
      fetch(url, { method: 'POST', body: Readable.from([Buffer.from('a'), Buffer.from('b')]), duplex: 'half' }),
    ),

  'compressed responses'() {
    const bodies = {
      gzip: zlib.gzipSync('one'),
      deflate: zlib.deflateSync('two'),
      br: zlib.brotliCompressSync('three'),
    }
    return Promise.all(
      Object.entries(bodies).map(([encoding, body]) => {
        const server = http.createServer((_, response) => response.setHeader('Content-Encoding', encoding).end(body))
        return serving(server, async (url) => (await fetch(url)).text())
      }),
    )
  },

  'aborting a streamed response': () =>
    serving(
      http.createServer((_, response) => response.write('first')),
      async (url) => {
        const controller = new AbortController()
        const reader = (await fetch(url, { signal: controller.signal })).body!.getReader()
        const { value } = await reader.read()
        controller.abort()
        return [value, await reader.read().catch(({ name }) => name)]
      },
    ),
}
