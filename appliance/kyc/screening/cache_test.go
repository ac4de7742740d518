package screening_test

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/screening"
	"gatehouse/cluster/replica"
	"gatehouse/store/blob"
)

// countedBlobs counts how often files are opened.
type countedBlobs struct {
	screening.ReplicatedBlobs
	opened atomic.Int32
}

func (b *countedBlobs) Open(ctx context.Context, key blob.Key, h blob.Header, name string) (*replica.Reader, error) {
	b.opened.Add(1)
	return b.ReplicatedBlobs.Open(ctx, key, h, name)
}

// After its import, a version's files are not read again for the preview, the activation or the rescreening,
// unless the node was sealed in between.
func TestVersionIsParsedOnce(t *testing.T) {
	w := founded(t)
	blobs := &countedBlobs{ReplicatedBlobs: w.lists.Copies}
	w.lists.Copies = blobs
	q := anna()
	w.customer("1", &q)
	c, content := officer(bank, "a"), "id,type,name\n"
	for _, row := range []string{"1,person,Boris Example\n", "2,person,Greta Holm\n"} {
		content += row
		l, err := w.deliver(c, "own", map[string][]byte{"own.csv": []byte(content)})
		must(t, err)
		blobs.opened.Store(0)
		changes, _, err := w.lists.Changes(t.Context(), c, "own", 10)
		must(t, err)
		_, err = w.lists.Forecast(t.Context(), c, "own")
		must(t, err)
		_, err = w.lists.Activate(t.Context(), c, "own", l.Waiting.Id, nil)
		must(t, err)
		must(t, w.lists.Rescreen(t.Context()))
		if n := blobs.opened.Load(); n > 0 || len(changes) != 1 {
			t.Errorf("%q: files were opened %d times, and there are %d changes", row, n, len(changes))
		}
	}
	w.lists.Drop()
	w.lists.Open()
	if _, err := w.lists.Entry(t.Context(), c, "own", "2"); err != nil || blobs.opened.Load() == 0 {
		t.Errorf("after sealing, files were opened %d times: %v", blobs.opened.Load(), err)
	}
}

func TestUnreadDates(t *testing.T) {
	w := founded(t)
	l, err := w.deliver(officer(bank, "a"), "un", map[string][]byte{"un.xml": file(t, "un.xml")})
	must(t, err)
	all, err := w.service().UnreadDates(t.Context(), l)
	want := `un.xml, line 28: date of birth: "24/06/1402 (Hijri Calendar)"`
	require.NoError(t, err)
	require.Len(t, all, 1, "UnreadDates")
	assert.Equal(t, want, all[0], "UnreadDates[0]")
}
