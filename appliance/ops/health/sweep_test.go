package health

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/walk"
	"gatehouse/appliance/kyc/kyctest"
)

func TestSweepRemovesAnOrphanAfterItsGrace(t *testing.T) {
	c := kyctest.New(t)
	content := "the bytes of an upload that no command names"
	name := fmt.Sprintf("%x", sha256.Sum256([]byte(content)))
	require.NoError(t, c.Store.Blobs.Import(t.Context(), name, strings.NewReader(content), int64(len(content))))
	s := NewSweeper(c.Store.State, c.Store.Blobs, func(err error) { t.Error(err) })
	walks := walk.New(walk.Config{Now: c.Now})
	keptAfter := func(d time.Duration) bool {
		c.Advance(d)
		_, err := c.Tick(t.Context())
		require.NoError(t, err)
		jobs, _ := s.Jobs()
		require.Empty(t, jobs, "jobs before a sweep is due")

		s.due.Store(&time.Time{})
		jobs, _ = s.Jobs()
		require.NoError(t, walks.Do(t.Context(), jobs[0]))
		_, here, err := c.Store.Blobs.Exists(name)
		require.NoError(t, err)
		return here
	}

	require.True(t, keptAfter(2*orphanGrace), "kept by the sweep that finds it")
	require.True(t, keptAfter(orphanGrace/2), "kept within the grace")
	require.False(t, keptAfter(orphanGrace/2), "kept after the grace")
}
