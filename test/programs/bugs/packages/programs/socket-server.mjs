import { Server } from 'socket.io'

new Server(3000).on('connection', (socket) => socket.on('save', (_note, ack) => setTimeout(() => ack('saved'), 5)))
