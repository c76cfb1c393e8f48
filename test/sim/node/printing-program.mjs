import fs from 'node:fs'
import { promisify } from 'node:util'
import zlib from 'node:zlib'

for (const byte of Buffer.from('thé ')) fs.writeSync(1, Buffer.of(byte))
fs.writevSync(2, [Buffer.from('wa'), Buffer.from('rn')])
fs.fsyncSync(1)

async function work() {
  await fs.promises.writeFile('/data/packed', await promisify(zlib.gzip)('tea'))
  const digest = await crypto.subtle.digest('SHA-256', await fs.promises.readFile('/data/packed'))
  fs.createWriteStream('', { fd: 1 }).end(`${digest.byteLength} ${process.memoryUsage().rss}`)
}

void work()
