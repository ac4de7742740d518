// Command gatehouse verifies people's identity documents, faces and liveness, on this machine
// or through a node. The commands are in the packages below internal, one per group.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"gatehouse/cmd/gatehouse/internal/app"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/cmd/gatehouse/internal/manual/archive"
)

// Set by the linker: a version, for tests of an upgrade; the commit; and the release keys that this
// program trusts, as bundle.ParseKeys reads them ('make release').
var (
	version     = "0.8.0"
	commit      = ""
	releaseKeys = ""
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop)         // a second Ctrl-C kills the process
	if !signal.Ignored(syscall.SIGHUP) { // as under nohup
		// A closed terminal may send the signal twice, so the second must not end the cleaning up.
		ctx, _ = signal.NotifyContext(ctx, syscall.SIGHUP)
	}
	build := cli.Build{Version: version, Commit: commit, ReleaseKeys: releaseKeys, Manual: archive.Open(), Inferences: inferenceCache(), Waivers: testWaivers()}
	os.Exit(app.Run(ctx, build, os.Args[1:], os.Stdout, os.Stderr))
}
