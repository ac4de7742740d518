package state_test

import (
	"bytes"
	"encoding/gob"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/store/audit"
	"gatehouse/store/audit/segment"
	"gatehouse/store/command"
	"gatehouse/store/earlier"
	"gatehouse/store/state"
	"gatehouse/store/state/eventlog"
	"gatehouse/store/testtier"
)

var recordTo = flag.String("record", "", "file to which TestThePreviousReleaseAppliesTheSame writes its logs and the release's hashes")

// releasedBudget is the number of rows that an entry may delete. A release's state machine cannot be given another.
const releasedBudget = 4096

// The previous release and this build must apply a log identically. Any difference would make states diverge in a
// rolling upgrade, unless it is gated on a version that the release does not know.
func TestThePreviousReleaseAppliesTheSame(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)

	release := buildRelease(t, earlier.Previous, earlier.PreviousCommands)
	release.applyExamples(t)
	release.applyGenerated(t, testtier.Sweep(4, 40))
	require.Empty(t, missingCommands(t, release.logs, release.version), "commands that no log holds")

	for _, log := range release.logs {
		t.Run(log.name, log.replay)
	}
	if *recordTo != "" {
		writeLogs(t, *recordTo, release.logs)
	}
}

// oldRelease applies logs with the state machine of a release, and keeps the hashes.
type oldRelease struct {
	version uint32 // command version
	program string
	logs    []recordedLog
}

func buildRelease(t *testing.T, commit string, version uint32) *oldRelease {
	dir := t.TempDir()
	earlier.ExtractSource(t, commit, dir, "go.mod", "go.sum", "store")
	require.NoError(t, os.CopyFS(filepath.Join(dir, "store", "replay"), os.DirFS("testdata/replay")), "copying the replayer")

	replay := filepath.Join(dir, "replay")
	build := exec.Command("go", "build", "-trimpath", "-ldflags=-s -w", "-o", replay, "./store/replay")
	build.Dir = dir
	out, err := build.CombinedOutput()
	require.NoError(t, err, "building the replayer: %s", out)
	return &oldRelease{version: version, program: replay}
}

// apply gives the release a log, without the commands and fields that its nodes would not have proposed.
func (r *oldRelease) apply(t *testing.T, name string, entries []state.Entry) {
	log := recordedLog{name: name}
	var stream, complaint bytes.Buffer
	encoder := gob.NewEncoder(&stream)
	for _, entry := range entries {
		c, _, err := command.Decode(entry.Data)
		require.NoError(t, err, "%s: decoding entry %d", name, entry.Index)
		if c, err = command.Downgrade(c, r.version); err != nil {
			continue
		}
		entry.Data, err = command.Encode(c)
		require.NoError(t, err, "%s: encoding entry %d", name, entry.Index)
		require.NoError(t, encoder.Encode(entry), "%s: sending entry %d", name, entry.Index)
		log.entries = append(log.entries, entry)
	}

	replay := exec.Command(r.program, filepath.Join(t.TempDir(), "state.db"))
	replay.Stdin = &stream
	replay.Stderr = &complaint
	out, err := replay.Output()
	for hash := range strings.FieldsSeq(string(out)) {
		log.hashes = append(log.hashes, hash[:2*hashPrefix])
	}
	require.NotEmpty(t, log.hashes, "%s: the release's hashes: %v: %s", name, err, &complaint)
	if err != nil {
		log.hashes = append(log.hashes, stopped)
		log.entries = log.entries[:len(log.hashes)]
	}
	require.Len(t, log.hashes, len(log.entries), "%s: the release's hashes", name)
	r.logs = append(r.logs, log)
}

// applyExamples applies the logs that are written out in the tests: those of the golden hashes, a sealed segment, the
// commands that a random history seldom reaches, and the import of a tenant.
func (r *oldRelease) applyExamples(t *testing.T) {
	w := empty(t)
	every(w)
	everyMember(w)
	everyEpoch(w)
	w.ok(w.rotate("certificate", step{next: "next"}))
	for _, action := range audit.Actions() {
		c := w.command(command.Type_RECORD, "ten_b", nil)
		c.Events[0].Action = string(action)
		w.ok(c)
	}
	r.apply(t, "every command and action", w.log)

	w, _ = grown(t)
	for until := eventlog.MaxLeavesPerSeal; until <= segment.Leaves; until += eventlog.MaxLeavesPerSeal {
		w.ok(w.seal("ten_a", until))
	}
	r.apply(t, "a segment", w.log)

	r.generate(t, "rare commands", 0, func(g *generator) {
		g.kind = ""
		g.found(r.version)
		g.rareMoves()
	})
	r.generate(t, "an imported tenant", 1, func(g *generator) {
		g.kind = ""
		g.found(r.version)
		for range 10 {
			g.verification()
			g.caseMove()
		}
		export := g.export()
		now := g.now

		require.NoError(t, g.s.Close(), "closing the exporter's state")
		g.world = empty(t)
		g.now = now
		g.ok(g.command(command.Type_FOUND, "", &command.Found{Cluster: "clu_b", Node: "nod_a", SetupCode: hash("code"), Version: r.version}))
		g.ok(g.command(command.Type_SETUP, "", &command.Setup{SetupCode: hash("code"), Tenant: tenant("ten_b"), Admin: admin("ten_b", "cli_b")}))
		g.advance(0)
		g.ok(g.beginImport("file"))
		g.ok(g.abandonImport())
		g.advance(0)
		g.importTenant(export)
	})
}

// applyGenerated applies at least so many random histories, and more until they hold every command. One more history
// begins at each earlier version, and is upgraded halfway.
func (r *oldRelease) applyGenerated(t *testing.T, histories int) {
	const firstGenerated, mostHistories = 4, 60

	for from := uint32(firstGenerated); from < r.version; from++ {
		r.generate(t, fmt.Sprint("upgraded from ", from), 100+uint64(from), func(g *generator) {
			g.found(from)
			g.moves(movesPerRun)
			for _, member := range g.present() {
				g.step(g.change(&command.ChangeMember{Node: member, Commands: &r.version}))
			}
			require.True(t, g.done(g.finalise(r.version)), "the upgrade from %d is finalised", from)
			g.advance(0)
			g.moves(movesPerRun)
		})
	}

	for seed := range mostHistories {
		if seed >= histories && len(missingCommands(t, r.logs, r.version)) == 0 {
			break
		}
		r.generate(t, fmt.Sprint("generated ", seed), uint64(seed), func(g *generator) {
			g.found(r.version)
			g.moves(2 * movesPerRun)
		})
	}
}

// generate applies the log that some moves make. It leaves the invariants to TestGenerator.
func (r *oldRelease) generate(t *testing.T, name string, seed uint64, moves func(g *generator)) {
	g := newGenerator(t, seed)
	g.s.SetBudget(releasedBudget)
	g.lenient = true
	g.noRestore = true

	require.NoError(t, play(func() { moves(g) }), "generating %s", name)
	require.NoError(t, g.s.Close(), "closing the state of %s", name)
	r.apply(t, name, g.log)
}
