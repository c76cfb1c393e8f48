import { udpContract } from '../../net/contract.ts'

udpContract({ thread: true })
