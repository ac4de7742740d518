package staff_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/base/access"
)

func TestReadingLastsAnHourAtMost(t *testing.T) {
	w := found(t)
	_, login := w.join("anna", access.Compliance).from()
	activity := ""
	for range 20 {
		w.pass(4 * time.Minute)
		age := w.clock().Sub(login.Strong)
		assert.Equal(t, age < time.Hour, w.MayRead(login, activity), "whether an active user may read %v after the code", age)
		activity = w.NoteActivity(login, activity)
	}
}
