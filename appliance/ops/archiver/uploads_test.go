package archiver

import (
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
)

func TestSlowUploadOutlivesItsFlush(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		u := newUploads()
		link := make(chan struct{})
		var begun atomic.Int32
		send := func() {
			release, err := u.claim(t.Context(), "picture")
			if assert.NoError(t, err) {
				begun.Add(1)
				<-link
				release()
			}
		}

		u.flush(t.Context(), send)
		u.flush(t.Context(), func() { t.Error("flushes pile up behind a slow one") })
		go send()
		synctest.Wait()
		assert.EqualValues(t, 1, begun.Load(), "the uploads of one picture at a time")

		close(link)
		u.wait()
		synctest.Wait()
		assert.EqualValues(t, 2, begun.Load(), "the other task gets its turn")

		u.flush(t.Context(), send)
		assert.EqualValues(t, 3, begun.Load(), "a flush waits for a quick upload")
	})
}
