/** `rollcall/sim`: the deterministic simulator. */
export {
  DatagramCodec,
  type DatagramOptions,
  type ForgedClaim,
  type ForgedDatagram,
  type ForgedUpdate,
} from './simulation/datagrams.ts'
export { SimulationError, type SimulationErrorCode } from './kernel/errors.ts'
export { FAULT_KINDS, type FaultKind } from './kernel/faults.ts'
export type { ClockOptions } from './machine/clock.ts'
export type { LoadOptions } from './machine/load.ts'
export type { SlowServiceOptions } from './machine/slowness.ts'
export { MOMENTS, type Moment } from './kernel/moments.ts'
export type { LatencyOptions } from './kernel/latency.ts'
export type { CutOptions } from './network/firewall.ts'
export type { LinkOptions } from './network/link-options.ts'
export type { UplinkOptions } from './network/uplink.ts'
export type { PacketHandler, PacketVerdict, SimulatedPacket } from './network/packets.ts'
export type { NetworkCounters } from './network/network.ts'
export type { HostAddress } from './network/routes.ts'
export type { MembershipCounters } from './simulation/observations.ts'
export type { SimulationOptions } from './simulation/options.ts'
export type { Host } from './service/host.ts'
export { Simulation } from './simulation/simulation.ts'
export type { SimulationStats } from './simulation/observations.ts'
export type { Stranger, Tape, TapedDatagram } from './simulation/stranger.ts'
export { playTwice } from './simulation/twice.ts'
export type { Called } from './play/calls.ts'
export type {
  Aim,
  FanOut,
  JsonData,
  LeaseVoting,
  Scenario,
  ScenarioClients,
  Step,
  Trigger,
} from './scenario/scenario.ts'
export { describeScenario } from './scenario/sentences.ts'
export { parseScenario, scenarioText } from './scenario/parse.ts'
export type { PlayOptions } from './play/options.ts'
export type { RolloutOptions } from './play/rollout.ts'
export { play } from './play/play.ts'
export type { ServiceModule } from './search/service-module.ts'
export type { Detection, FailureKind, Outcome, PlayFailure, PlayReport, Sent } from './play/report.ts'
export { drawScenario } from './scenario/draw.ts'
export type { DrawConstraints, PropertyFault, SearchFault, SearchFaults } from './scenario/constraints.ts'
export { replayCommand, scenarioFile } from './scenario/parse.ts'
export { failsLike, shrink, type ShrinkOptions, type Shrunk } from './play/shrink.ts'
export { checkProperty } from './parallel/check-property.ts'
export type { PropertyModuleOptions } from './parallel/property-module.ts'
export { type Counterexample, PropertyError, type PropertyErrorCode } from './search/error.ts'
export type { PropertyOptions } from './search/options.ts'
export type { PropertyCoverage } from './search/coverage.ts'
export type { Backend, Backends, ProcessStatus, Program, ProgramFactory } from './service/program.ts'

// The parts of the types above.
export type { AddressOptions, OptionsWithKeySource } from '../src/cluster/options.ts'
export type { SimulationErrorOptions } from './kernel/errors.ts'
export type { LineHandler } from './kernel/trace.ts'
export type { Call } from './play/calls.ts'
export type { RunOptions } from './play/options.ts'
export type { Constraints } from './scenario/constraints.ts'
export type { MemberChoice } from './search/options.ts'
export type { TestedCluster } from './service/host.ts'
export type {
  DatagramHandler,
  JoinHandler,
  LeaveHandler,
  MomentHandler,
  SuspectHandler,
  WarningHandler,
} from './simulation/observations.ts'

// The parts of the messages that `DatagramCodec` reads and writes.
export type { HolderReport } from '../src/layers/lease/codec.ts'
export type { Ack as StreamAck, Segment as StreamSegment } from '../src/layers/streams/codec.ts'
export type {
  Address,
  ClaimState,
  Fingerprint,
  Given as CompareResult,
  Purpose as HelloPurpose,
  Wanted as CompareQuery,
} from '../src/protocol/types.ts'
