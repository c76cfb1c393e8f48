/** Some of Node's modules keep their own references to the real timers. A simulation of such a module can adopt the timers that it sets. */

/** Returns whether the timer now runs on the host's clock. */
type Adopter = (type: 'Timeout' | 'Immediate', timer: object) => boolean

let adopter: Adopter | undefined

export function adoptTimersWith(adopt: Adopter): void {
  adopter = adopt
}

/** Offers a resource that a host is creating, and returns whether it was adopted. */
export function offerForAdoption(type: string, resource: object): boolean {
  return (type === 'Timeout' || type === 'Immediate') && adopter?.(type, resource) === true
}
