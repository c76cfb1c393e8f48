import { randomUUID } from 'node:crypto'
import Redis from 'ioredis'

const redis = new Redis({ host: 'server', autoResendUnfulfilledCommands: process.env.RESEND === 'on' })
redis.on('error', (error) => console.log(error.message))

export const save = () => redis.rpush('jobs', randomUUID())
