import { udpContract } from './contract.ts'

udpContract({ thread: false })
