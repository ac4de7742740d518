package main_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/cmd/chaos/faulttest"
	"gatehouse/cmd/chaos/testbed"
	"gatehouse/store/testtier"
)

// crashSeed chooses another run: its kills and its load.
const crashSeed = "GATEHOUSE_CRASH_SEED"

// When killed at random under load, the node loses no acknowledged write, repeats none, and forks no log.
// 'make chaos' runs more kills.
func TestKilledAtRandomMoments(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	c := faulttest.Config{Binary: binary, Dir: tempDirOnDisk(t), Document: specimenJPEG(t), Selfie: readFile(t, obama2),
		Kills: 10, Seed: uint64(time.Now().UnixNano())}
	if text := os.Getenv(crashSeed); text != "" {
		seed, err := strconv.ParseUint(text, 10, 64)
		require.NoError(t, err)
		c.Seed = seed
	}
	t.Logf("seed %d; %s=%d runs it again", c.Seed, crashSeed, c.Seed)
	r, err := faulttest.Crashes(t.Context(), c)
	assert.NoError(t, err)
	if r == nil {
		t.FailNow()
	}
	for _, b := range r.Broken {
		t.Errorf("broken guarantee: %v", b)
	}
	t.Logf("%d kills; acknowledged: %d sessions, %d pictures, %d decisions, %d found the face under another name, %d erasures; %d pictures read "+
		"back, %d leaves, %d checkpoints, %d bundles; restart %v, at most %v",
		r.Kills, r.Sessions, r.Evidence, r.Decisions, r.Duplicates, r.Erasures, r.Pictures, r.Events, r.Checkpoints, r.Bundles, r.Restart(0.5), r.Restart(1))
	if !t.Failed() && (r.Kills != c.Kills || r.Sessions-r.Kills < c.Kills/2 || r.Evidence < c.Kills/2 || r.Decisions < c.Kills/5 ||
		r.Duplicates == 0 || r.Pictures < r.Evidence || r.Bundles < c.Kills) {
		t.Error("there was too little load for the kills to show anything")
	}
	if t.Failed() {
		printNodeLog(t, c.Dir)
	}
}

// The harness detects a node that is rolled back to an earlier, self-consistent copy.
func TestALossIsSeen(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	dir := tempDirOnDisk(t)
	oldAgain := writeRollbackWrapper(t, dir, 3)
	r, err := faulttest.Crashes(t.Context(), faulttest.Config{Binary: oldAgain, Dir: filepath.Join(dir, "run"), Document: specimenJPEG(t),
		Selfie: readFile(t, obama2), Kills: 3, Seed: 1})
	require.NotNil(t, r, "Crashes: %v", err)
	require.Equal(t, 3, r.Kills, "Kills")
	assert.NotZero(t, r.Broken.Count(faulttest.Lost), "Count: %v", err)
	assert.NotZero(t, r.Broken.Count(faulttest.Fork), "Count")
}

// The same checker detects a cluster whose nodes all come back from a power failure with earlier copies.
func TestALossInAClusterIsSeen(t *testing.T) {
	testtier.Full(t)
	t.Parallel()
	dir := tempDirOnDisk(t)
	mustRun(t, "specimen", "test", "approved", "--out", dir)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	r, err := faulttest.Run(ctx, faulttest.Config{Binary: writeRollbackWrapper(t, dir, 2), Dir: filepath.Join(dir, "run"), Seed: 1,
		Document: specimenJPEG(t), Selfie: readFile(t, obama2), Specimen: readFile(t, filepath.Join(dir, "approved.jpg")),
		Nemesis: "power", Rounds: 2, Time: time.Hour, Tell: func(format string, args ...any) {
			if !strings.HasPrefix(format, "VIOLATION") {
				t.Logf(format, args...)
			}
			if strings.HasPrefix(format, "the nodes are given") { // the final checks take over a minute, and add nothing here
				cancel()
			}
		}})
	if errors.Is(err, testbed.ErrRoot) || errors.Is(err, testbed.ErrAbsent) {
		t.Skip(err)
	}
	require.NoError(t, err)
	require.Len(t, r.Rounds, 2, "Rounds")
	if found := r.Rounds[0].Violations; len(found) > 0 {
		t.Errorf("before the loss: %v", found)
	}
	found := r.Rounds[1].Violations
	assert.NotZero(t, found.Count(faulttest.Lost), "Count")
	assert.NotZero(t, found.Count(faulttest.Fork), "Count")
}

// writeRollbackWrapper returns a program in dir that copies a node's directory at one start, counted from 1, and brings
// the copy back at the next.
func writeRollbackWrapper(t *testing.T, dir string, start int) string {
	t.Helper()
	program := filepath.Join(dir, "gatehouse")
	script := fmt.Sprintf(`#!/bin/sh
set -e
if [ "$1" = run ]; then
	echo start >>"$3.starts"
	case $(wc -l <"$3.starts") in
	%d) cp -a "$3" "$3.copy" ;;
	%d) rm -r "$3"; mv "$3.copy" "$3" ;;
	esac
fi
exec '%s' "$@"
`, start, start+1, binary)
	require.NoError(t, os.WriteFile(program, []byte(script), 0o700))
	return program
}

// tempDirOnDisk returns a directory on the repository's disk, since /tmp may be in memory.
func tempDirOnDisk(t *testing.T) string {
	t.Helper()
	require.NoError(t, os.MkdirAll("../../build", 0o755))
	dir, err := os.MkdirTemp("../../build", "crash-")
	require.NoError(t, err)
	dir, err = filepath.Abs(dir)
	require.NoError(t, err)
	t.Cleanup(func() {
		if !t.Failed() {
			os.RemoveAll(dir)
		}
	})
	return dir
}

// printNodeLog prints the end of the node's log, and where the directory is kept.
func printNodeLog(t *testing.T, dir string) {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(dir, "node.log"))
	if err != nil {
		t.Log(err)
	}
	t.Logf("kept in %s; the node said at the end:\n%s", dir, b[max(0, len(b)-4000):])
}

// drawSpecimenJPEG draws the picture once for all tests.
var drawSpecimenJPEG = sync.OnceValues(func() ([]byte, error) {
	file := filepath.Join(filepath.Dir(passport), "passport.jpg")
	if out, err := exec.Command(binary, "specimen", "--portrait", obama, "--seed", "1", "--out", file).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("%w: %s", err, out)
	}
	return os.ReadFile(file)
})

// specimenJPEG returns a document's picture as a branch would send it.
func specimenJPEG(t *testing.T) []byte {
	t.Helper()
	picture, err := drawSpecimenJPEG()
	require.NoError(t, err, "drawing the specimen")
	return picture
}

func readFile(t *testing.T, name string) []byte {
	t.Helper()
	b, err := os.ReadFile(name)
	require.NoError(t, err)
	return b
}
