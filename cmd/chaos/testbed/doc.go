// Package testbed divides this host into small machines and injects faults into them. Each has its own
// network, its own disk and a real process, and faults are produced by the kernel, not by the program under
// test. It needs root.
//
// A machine is a network namespace and an ext4 file system in a sparse file. A client is only a namespace.
// One more namespace routes between them, so the host's interfaces, addresses and routes are never touched.
// Addresses are 10.71.0.N for machine N and 10.71.1.N for client N. To dial from a namespace, the harness
// enters it on a dedicated thread.
//
// How each fault is produced:
//
//	Kill           SIGKILL to the process group
//	Pause          SIGSTOP, then SIGCONT
//	Cut,           'ip rule ... blackhole' in the router, for packets from one
//	CutOneWay      endpoint to another. They are dropped silently, as in a
//	               broken switch; open connections stay open and stall
//	Slow           'tc tbf' on both ends of the machine's link
//	FreezeDisk     fsfreeze: every write and fsync hangs until the fault ends.
//	               A process that is killed meanwhile dies only then
//	SlowDisk       a cgroup limit on the block device's operations per second
//	               (v1 at the root, v2 if the io controller is enabled)
//	FillDisk       a file that leaves a given number of bytes free
//	ClockOffset    a file that the program's package time reads, if it was
//	               built with WriteClockOverlay
//	KillAt         also a file, for a program that was built with kill points
//	               (package killpoint)
//
// A machine may also boot an operating system that was put on its disk (Boot).
//
// Probe finds out what the kernel supports; other faults fail with ErrAbsent. There is no power cut: unsynced
// writes survive a kill in the page cache.
//
// Everything that a run creates is named gh-<random>-... and listed in a marker under /run/gatehouse-chaos,
// so that Sweep finds the remains of a run that died. The package must never remove what no marker names, nor
// change an interface, a mount or a process that it did not create.
package testbed
