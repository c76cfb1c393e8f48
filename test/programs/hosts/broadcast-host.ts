/** A process of `broadcast.ts`, which runs the commands of its parent. */
import { type Command, Sockets } from './broadcast-sockets.ts'

const sockets = new Sockets()
process.on('message', (command: Command) => void sockets.run(command).then((result) => process.send?.({ result })))
process.on('disconnect', () => process.exit())
process.send?.({ result: 'ready' })
