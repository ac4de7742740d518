package trust

import (
	"encoding/base64"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/store/state"
)

func TestLimitsOfStatusLists(t *testing.T) {
	now := time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)
	list := func(i int) Item {
		return Item{ID: fmt.Sprintf("%04d", i), SHA256: "a", Issued: now, Expires: now.Add(time.Hour)}
	}
	index := &statusIndex{now: now, hasFiles: true}
	for i := range state.MaxStatusLists {
		require.Nil(t, index.put("file", list(i)), "the refusal of list %d", i)
	}
	assert.Contains(t, index.put("file", list(5000)).Advice(), "push only the lists", "the remedy at the limit")

	newer := list(7)
	newer.SHA256 = "b"
	newer.Issued = now.Add(time.Minute)
	assert.Nil(t, index.put("file", newer), "the refusal of a newer list at the limit")
	index.items[3].Expires = now
	assert.Nil(t, index.put("file", list(5000)), "the refusal if a stale list can make room")

	large := list(1)
	large.Token = string(make([]byte, maxInIndex+1))
	assert.Equal(t, finaliseAdvice, (&statusIndex{now: now}).put("file", large).Advice(), "the remedy during an upgrade")
}

func TestListOfTrustedEntitiesIsNamed(t *testing.T) {
	const list = `{"LoTE": {"ListAndSchemeInformation": {}, "TrustedEntitiesList": []}}`
	encoded := base64.RawURLEncoding.EncodeToString([]byte(list))
	for _, text := range []string{list, "eyJhIjoxfQ." + encoded + ".c2ln\n", `{"payload":"` + encoded + `"}`, "<TrustedEntitiesList/>"} {
		assert.ErrorContains(t, new(unpacker).add(File{"list", []byte(text)}, false), "ETSI TS 119 602", "the refusal of %s", text)
	}
}
