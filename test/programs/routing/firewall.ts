/** The firewall of a run's namespace. */
import { execFileSync } from 'node:child_process'

/** Replaces the input rules. The first rule only makes the kernel track connections, so that a stateful rule knows those from before it. */
export function setFirewall(...rules: readonly string[]): void {
  const input = `add table ip fault
    add chain ip fault input { type filter hook input priority 0; }
    flush chain ip fault input
    ${['ct state invalid accept', ...rules].map((rule) => `add rule ip fault input ${rule}`).join('\n')}
  `
  execFileSync('nft', ['-f', '-'], { input })
}
