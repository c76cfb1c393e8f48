import { output } from '../../package/packed.ts'

const PACKAGES = ['socket.io@4.8.4', 'socket.io-client@4.8.4', 'socket.io-adapter@2.5.9']
const FLAGS = ['--prefer-offline', '--ignore-scripts', '--no-audit', '--no-fund']

/** Installs the real Socket.IO server, client and adapter base in a project, with any further packages. */
export async function installSocketIo(folder: string, ...more: string[]): Promise<void> {
  await output(folder, 'npm', 'install', ...FLAGS, ...PACKAGES, ...more)
}
