import { getCluster } from '../../cluster.js'

export const GET = async () => Response.json((await getCluster()).size)
