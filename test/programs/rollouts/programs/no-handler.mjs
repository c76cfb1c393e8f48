/** SIGTERM ends it at once. */
import { serve } from './common.mjs'

await serve()
