package backup_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/store/backup"
	"gatehouse/store/command"
)

func TestVerifyFindsADamagedRowInTheNewestCopy(t *testing.T) {
	w := newWorld(t)
	w.do(command.Type_FINALISE, &command.Finalise{Version: command.Version}, "cluster.finalise")
	w.do(command.Type_CHECKSUM_ROWS, &command.ChecksumRows{}, "node.start")
	w.copies()
	assert.NoError(t, w.archive.VerifyNewestState(t.Context(), 1, t.TempDir()), "an intact copy")

	w.record(1)
	c, err := w.state.Snapshot()
	must(t, err)
	defer c.Close()
	var file bytes.Buffer
	_, err = c.WriteTo(&file)
	must(t, err)
	flipped := bytes.ReplaceAll(file.Bytes(), []byte("node.start"), []byte("node.stast"))
	must(t, w.archive.PutState(t.Context(), 1, backup.Tip{Index: c.Index, Hash: c.Hash}, backup.File{Reader: bytes.NewReader(flipped), Size: c.Size}))
	assert.ErrorIs(t, w.archive.VerifyNewestState(t.Context(), 1, t.TempDir()), backup.ErrDamaged, "a copy with a flipped bit")
}
