// A program that keeps opening servers, and has a method for a direct call.
import { createServer } from 'node:http'
import { Cluster } from 'rollcall'

export const tools = { makeMember: async () => new Cluster({ host: '127.0.0.1' }) }

setInterval(() => createServer().listen(0).close(), 313)
