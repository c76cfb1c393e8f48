import { setImmediate as immediate, setTimeout as sleep } from 'node:timers/promises'

setInterval(() => {}, 7).unref()
AbortSignal.timeout(900)
void sleep(900, undefined, { ref: false })
process.on('exit', () => console.log(performance.now(), Date.now() - performance.timeOrigin))

console.time('slept')
await sleep(100)
await immediate()
console.timeEnd('slept')
