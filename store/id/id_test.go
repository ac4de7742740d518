package id_test

import (
	"crypto/rand"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/id"
)

func TestSortsByTime(t *testing.T) {
	var ids []string
	for i := range 3000 {
		ids = append(ids, id.New(id.Session, time.Unix(1_700_000_000, int64(i)*999_000), rand.Reader))
	}
	if !slices.IsSorted(ids) {
		t.Error("ids do not sort by time")
	}
	at, err := id.Time(ids[1500])
	require.NoError(t, err)
	assert.WithinDuration(t, time.Unix(1_700_000_001, 498_000_000), at, 0, "Time")
	_, err = id.Time("ses_x")
	assert.ErrorIs(t, err, id.ErrMalformed)
}

// An id derived from another object's id maps both ways.
func TestOf(t *testing.T) {
	session := id.New(id.Session, time.Now(), rand.Reader)
	other := id.WithKind(id.Case, session)
	require.NoError(t, id.Check(id.Case, other), "%s", other)
	assert.Equal(t, session, id.WithKind(id.Session, other), "WithKind")
}

func TestCheck(t *testing.T) {
	good := id.New(id.Session, time.Now(), rand.Reader)
	if err := id.Check(id.Session, good); err != nil {
		t.Error(err)
	}
	for _, bad := range []string{"", "ses_", good + "0", good[:len(good)-1], strings.ToUpper(good), "sub" + good[3:],
		good[:10] + "/" + good[11:], good[:len(good)-1] + "z", good[:len(good)-1] + "v"} {
		err := id.Check(id.Session, bad)
		if bad != good {
			assert.ErrorIs(t, err, id.ErrMalformed, "%q", bad)
		}
	}
}
