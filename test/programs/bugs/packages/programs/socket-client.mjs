const { io } = await import(process.env.PACKAGE)
const socket = io('http://server:3000', { transports: ['websocket'] })

export const save = () => socket.emitWithAck('save', 'note')
