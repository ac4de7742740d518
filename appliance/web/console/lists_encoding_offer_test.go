package console

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/store/textfile/charset"
)

func TestOfferedEncodingsCanBeDecoded(t *testing.T) {
	for _, choice := range offeredEncodings() {
		assert.NoError(t, charset.Check(choice.Name), choice.Script)
	}
}
