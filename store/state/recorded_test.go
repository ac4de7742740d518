package state_test

import (
	"bufio"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/command"
	"gatehouse/store/state"
	"gatehouse/store/testtier"
)

// stopped takes the place of the hash at an entry that the release could not apply. It ends a log.
const stopped = "fault"

// hashPrefix is how many bytes of each hash are kept. They detect any accident, and whole hashes would not compress.
const hashPrefix = 8

// recordedLog is a log together with what a release's state machine made of it. testdata/logs/README.md has the format.
type recordedLog struct {
	name    string
	entries []state.Entry
	hashes  []string // of the state after each entry, in hexadecimal
}

// A restore replays old logs and compares the hashes, so this build must apply every command of every release as that
// release did.
func TestRecordedLogsGiveTheSameHashes(t *testing.T) {
	testtier.Sequential(t)
	testtier.Full(t)

	for release, version := range map[string]uint32{
		"0.2.0": 3,
		"0.3.0": 4,
		"0.4.0": 5,
		"0.5.0": 6,
		"0.6.0": 7,
		"0.7.0": 8,
	} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			logs := readLogs(t, filepath.Join("testdata", "logs", release+".txt.zst"))
			assert.Empty(t, missingCommands(t, logs, version), "commands that no log holds")

			for _, log := range logs {
				t.Run(log.name, log.replay)
			}
		})
	}
}

// replay applies the log to a new state, and fails at the first entry whose outcome differs from the release's.
func (l recordedLog) replay(t *testing.T) {
	s, err := state.Open(filepath.Join(t.TempDir(), "state.db"), true)
	require.NoError(t, err, "opening the state")
	defer s.Close()

	for i, entry := range l.entries {
		_, err := s.Apply([]state.Entry{entry})
		if l.hashes[i] == stopped {
			require.ErrorAs(t, err, new(*state.Fault), "entry %d, at which the release has stopped", entry.Index)
			return
		}
		require.NoError(t, err, "applying entry %d", entry.Index)

		_, hash := s.Applied()
		require.Equal(t, l.hashes[i], fmt.Sprintf("%x", hash[:hashPrefix]), "hash after entry %d, a %v", entry.Index, typeOfEntry(t, entry))
	}
}

func typeOfEntry(t *testing.T, entry state.Entry) command.Type {
	c, _, err := command.Decode(entry.Data)
	require.NoError(t, err, "decoding entry %d", entry.Index)
	return c.Type
}

// missingCommands returns the commands of a version that none of the logs holds.
func missingCommands(t *testing.T, logs []recordedLog, version uint32) (missing []command.Type) {
	held := map[command.Type]bool{command.Type_NONE: true}
	for _, log := range logs {
		for _, entry := range log.entries {
			held[typeOfEntry(t, entry)] = true
		}
	}

	for n := range command.Type_name {
		if typ := command.Type(n); command.MinVersion(typ) <= version && !held[typ] {
			missing = append(missing, typ)
		}
	}
	return missing
}

func readLogs(t *testing.T, path string) (logs []recordedLog) {
	file, err := os.Open(path)
	require.NoError(t, err, "opening the recording")
	defer file.Close()
	text, err := zstd.NewReader(file)
	require.NoError(t, err, "decompressing the recording")
	defer text.Close()

	lines := bufio.NewScanner(text)
	lines.Buffer(nil, 4*command.MaxSize)
	for lines.Scan() {
		if name, ok := strings.CutPrefix(lines.Text(), "# "); ok {
			logs = append(logs, recordedLog{name: name})
			continue
		}

		var entry state.Entry
		var hash string
		_, err := fmt.Sscanf(lines.Text(), "%d %d %x %s", &entry.Index, &entry.Term, &entry.Data, &hash)
		require.NoError(t, err, "reading an entry")
		log := &logs[len(logs)-1]
		log.entries = append(log.entries, entry)
		log.hashes = append(log.hashes, hash)
	}
	require.NoError(t, lines.Err(), "reading the recording")
	return logs
}

func writeLogs(t *testing.T, path string, logs []recordedLog) {
	var text strings.Builder
	for _, log := range logs {
		fmt.Fprintf(&text, "# %s\n", log.name)
		for i, entry := range log.entries {
			fmt.Fprintf(&text, "%d %d %x %s\n", entry.Index, entry.Term, entry.Data, log.hashes[i])
		}
	}

	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedBestCompression))
	require.NoError(t, err, "creating the encoder")
	defer encoder.Close()
	require.NoError(t, os.WriteFile(path, encoder.EncodeAll([]byte(text.String()), nil), 0o644), "writing the recording")
}
